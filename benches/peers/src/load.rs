//! The same callers for every limiter: each asks again as soon as it has an answer.

use std::sync::Arc;
use std::time::{Duration, Instant};

use tokio::task::JoinSet;

use crate::Error;
use crate::limiter::{Client, MOST_KEYS};

/// Callers, and the limits that they meet.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Load {
    pub name: &'static str,
    pub callers: u64,
    /// How many connections of platforms they use.
    keys: usize,
    /// The calls that each of these allows in a second.
    pub limit: u32,
    /// Whether the callers are in Node.js, and have priorities.
    pub in_node: bool,
}

/// More than any load reaches, so that all calls are granted.
const HIGH: u32 = 100_000;

pub const LOADS: [Load; 5] = [
    Load { name: "1 caller, 1 key", callers: 1, keys: 1, limit: HIGH, in_node: false },
    Load { name: "256 callers", callers: 256, keys: MOST_KEYS, limit: HIGH, in_node: false },
    Load { name: "1024 callers", callers: 1_024, keys: MOST_KEYS, limit: HIGH, in_node: false },
    Load {
        name: "256 callers, mostly denied",
        callers: 256,
        keys: MOST_KEYS,
        limit: 5,
        in_node: false,
    },
    Load {
        name: "256 callers with priorities, in Node.js",
        callers: 256,
        keys: 1,
        // They all use one key.
        limit: 10 * HIGH,
        in_node: true,
    },
];

/// What one run has measured.
#[derive(Debug, Clone, Copy)]
pub struct Sample {
    pub per_second: f64,
    pub median: Duration,
    /// Of all servers, for all decisions.
    pub processor_time: Duration,
    pub decisions: usize,
}

impl Load {
    /// Whether the limit has room for all calls. Turnstile may then wait for it.
    pub const fn is_granted(&self) -> bool {
        self.limit >= HIGH
    }

    /// Has all callers ask until the time is over. Each uses one key after the other.
    pub async fn run(&self, clients: &Arc<[Client]>, lasts: Duration) -> Result<Sample, Error> {
        let began = Instant::now();
        let load = *self;
        let mut callers = JoinSet::new();
        for caller in 0..self.callers {
            let clients = Arc::clone(clients);
            callers.spawn(async move {
                let client = &clients[caller as usize % clients.len()];
                let mut waits = Vec::new();
                // Distinct for all callers.
                for number in (caller << 32).. {
                    let asked = Instant::now();
                    if asked - began >= lasts {
                        break;
                    }
                    let key =
                        (number.wrapping_mul(0x9e37_79b9_7f4a_7c15) >> 32) as usize % load.keys;
                    if !client.ask(key, number, &load).await? && load.is_granted() {
                        return Err("a call was denied although its limit has room".into());
                    }
                    waits.push(asked.elapsed());
                }
                Ok::<_, Error>(waits)
            });
        }
        let mut waits = Vec::new();
        while let Some(caller) = callers.join_next().await {
            waits.append(&mut caller??);
        }
        waits.sort_unstable();
        Ok(Sample {
            per_second: waits.len() as f64 / began.elapsed().as_secs_f64(),
            median: waits.get(waits.len() / 2).copied().unwrap_or_default(),
            processor_time: Duration::ZERO,
            decisions: waits.len(),
        })
    }
}
