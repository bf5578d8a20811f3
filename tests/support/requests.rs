//! The unary requests that take a slot.

use turnstile_core::wire::v1;

pub(crate) fn acquire_request(acquire: v1::Acquire) -> v1::AcquireRequest {
    v1::AcquireRequest { acquire: Some(acquire) }
}

pub(crate) fn try_request(acquire: v1::Acquire) -> v1::TryAcquireRequest {
    v1::TryAcquireRequest { acquire: Some(acquire) }
}
