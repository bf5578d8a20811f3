//! How a worker of a fleet waits for its turn.

use std::time::Duration;

use redis::Script;
use redis::aio::MultiplexedConnection;
use turnstile::{Connection, Niceness, RateLimit, Throttler};

use super::MINUTE;
use crate::Error;
use crate::callers::client::SLIDING_LOG;
use crate::limiter::Limiter;

/// The average pause of a caller that Redis has denied.
const POLL_EVERY: Duration = Duration::from_millis(100);

pub enum Client {
    /// It knows no priorities.
    Redis {
        connection: MultiplexedConnection,
        script: Script,
    },
    Turnstile(Throttler),
}

/// One call to a platform.
#[derive(Debug, Clone, Copy)]
pub struct Call {
    pub key: usize,
    pub limit: u32,
    pub is_urgent: bool,
}

impl Client {
    pub async fn connect(limiter: Limiter, address: &str) -> Result<Self, Error> {
        if limiter.is_turnstile() {
            return Ok(Self::Turnstile(Throttler::connect([format!("http://{address}")]).await?));
        }
        let client = redis::Client::open(format!("redis://{address}"))?;
        let connection = client.get_multiplexed_async_connection().await?;
        Ok(Self::Redis { connection, script: Script::new(SLIDING_LOG) })
    }

    /// Runs `work` when the call is allowed.
    pub async fn throttle(&self, call: Call, work: impl Future<Output = ()>) -> Result<(), Error> {
        match self {
            Self::Redis { connection, script } => {
                let mut script = script.key(call.key);
                script.arg(call.limit).arg(MINUTE.as_micros() as u64).arg(fastrand::u64(..));
                while !script.invoke_async::<bool>(&mut connection.clone()).await? {
                    tokio::time::sleep(POLL_EVERY.mul_f64(0.5 + fastrand::f64())).await;
                }
                work.await;
            }
            Self::Turnstile(throttler) => {
                let limit = RateLimit::new(call.limit, MINUTE)?;
                let connection = Connection::new("bench", &call.key.to_string(), limit)?;
                let niceness = Niceness::new(if call.is_urgent { 0 } else { 5 });
                throttler.request(&connection).niceness(niceness).throttle(|| work).await?;
            }
        }
        Ok(())
    }
}
