//! Calls of the emulated platforms, as a worker makes them.

use std::fmt::Display;
use std::time::Duration;

use reqwest::StatusCode;

use super::report::{CountedCall, PlatformAnswer, Report};
use super::routes::{DUE, REQUEST_ID};

/// How long one call may take.
const CALL_TIMEOUT: Duration = Duration::from_secs(5);

/// Why a call has no usable answer.
#[derive(Debug, thiserror::Error)]
pub(crate) enum CallError {
    #[error("cannot build an HTTP client")]
    Client {
        #[source]
        source: reqwest::Error,
    },
    #[error("the platform emulator did not answer a call")]
    Call {
        #[source]
        source: reqwest::Error,
    },
    #[error("the platform emulator answered {status} to {url}")]
    Answer { status: StatusCode, url: String },
}

/// A client of the emulator at one address.
#[derive(Debug, Clone)]
pub(crate) struct PlatformClient {
    http: reqwest::Client,
    /// `HOST:PORT`.
    address: String,
    /// Tells the requests of this process apart from those of others.
    process: Option<u32>,
}

impl PlatformClient {
    /// # Errors
    /// When the system offers no HTTP client.
    pub(crate) fn new(address: impl Display) -> Result<Self, CallError> {
        let http = reqwest::Client::builder().no_proxy().timeout(CALL_TIMEOUT).build();
        let http = http.map_err(|source| CallError::Client { source })?;
        Ok(Self { http, address: address.to_string(), process: None })
    }

    /// For processes that number their requests alike.
    pub(crate) fn one_of_many(self) -> Self {
        Self { process: Some(rand::random()), ..self }
    }

    /// Makes one call. `due` is when it should arrive, by the clock of the machine.
    ///
    /// # Errors
    /// When there is no answer in time, or one that is neither 200 nor 429.
    pub(crate) async fn call(
        &self,
        path: &str,
        request: &str,
        due: Duration,
    ) -> Result<PlatformAnswer, CallError> {
        let failed = |source| CallError::Call { source };
        let url = format!("http://{}/{path}", self.address);
        let id = match self.process {
            Some(process) => format!("{process:08x}-{request}"),
            None => request.to_owned(),
        };
        let call = self.http.get(&url).header(REQUEST_ID, id);
        let response = call.header(DUE, due.as_nanos().to_string()).send().await.map_err(failed)?;
        match response.status() {
            StatusCode::OK | StatusCode::TOO_MANY_REQUESTS => {
                let counted: CountedCall = response.json().await.map_err(failed)?;
                Ok(counted.answer)
            }
            status => Err(CallError::Answer { status, url }),
        }
    }

    /// Gets the counts of all connections.
    ///
    /// # Errors
    /// When there is no answer in time.
    pub(crate) async fn report(&self) -> Result<Report, CallError> {
        let failed = |source| CallError::Call { source };
        let url = format!("http://{}/_report", self.address);
        self.http.get(url).send().await.map_err(failed)?.json().await.map_err(failed)
    }
}
