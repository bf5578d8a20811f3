//! Messages from other nodes.
#![no_main]

use libfuzzer_sys::fuzz_target;

fuzz_target!(|input: &[u8]| turnstile_core::peers::decode_from_peer(input));
