//! The messages and services of `turnstile.v1`, which `make generate` generates from
//! `proto/turnstile/v1`. They grow with the protocol, so `turnstile::api::v1` does not export them.

#![allow(
    missing_docs,
    missing_debug_implementations,
    unreachable_pub,
    unused_qualifications,
    rustdoc::all,
    clippy::all,
    clippy::pedantic,
    clippy::wildcard_enum_match_arm,
    clippy::allow_attributes_without_reason,
    clippy::disallowed_methods,
    dead_code,
    reason = "generated code keeps its own style"
)]

include!("generated.rs");

/// The serialized protobuf definitions of the client services, for gRPC reflection.
#[cfg(feature = "server")]
pub const FILE_DESCRIPTOR_SET: &[u8] = include_bytes!("descriptors.bin");
