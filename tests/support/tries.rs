//! Tries on a busy machine. A try fails if the cluster has not answered within a second.

use std::time::Instant;

use tonic::transport::Channel;
use turnstile::client::Request;
use turnstile::{AcquireError, Permit};
use turnstile_core::engine::scheduling::attempts::TRY_TIMEOUT;
use turnstile_core::wire::v1;
use turnstile_core::wire::v1::throttle_service_client::ThrottleServiceClient;

use super::deadline::soon;
use super::requests::try_request;

/// Enough to outlast a failover on a busy machine.
const ATTEMPTS: usize = 10;

/// Repeats an attempt that `has_failed` after the whole time of a try. Returns the last result.
pub(crate) async fn repeat_if_stalled<T, F: Future<Output = T>>(
    has_failed: impl Fn(&T) -> bool,
    mut attempt: impl FnMut() -> F,
) -> T {
    for _ in 1..ATTEMPTS {
        let began = Instant::now();
        let result = attempt().await;
        if !has_failed(&result) || began.elapsed() < TRY_TIMEOUT {
            return result;
        }
    }
    attempt().await
}

pub(crate) trait TryPatiently {
    /// `try_acquire`, repeated if it has timed out.
    async fn try_patiently(self) -> Result<Option<Permit>, AcquireError>;
}

impl TryPatiently for Request<'_> {
    async fn try_patiently(self) -> Result<Option<Permit>, AcquireError> {
        repeat_if_stalled(Result::is_err, || self.clone().try_acquire()).await
    }
}

/// `TryAcquire`, repeated if it has timed out.
pub(crate) async fn try_over_grpc(
    client: &ThrottleServiceClient<Channel>,
    acquire: v1::Acquire,
) -> v1::TryAcquireResponse {
    let attempt = || {
        let mut client = client.clone();
        let request = try_request(acquire.clone());
        soon(async move { client.try_acquire(request).await })
    };
    repeat_if_stalled(Result::is_err, attempt).await.unwrap().into_inner()
}
