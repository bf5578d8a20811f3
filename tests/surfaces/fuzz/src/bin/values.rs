//! Values as people type them, and files as they save them.
#![no_main]

libfuzzer_sys::fuzz_target!(|input: &[u8]| turnstile_core::spelling::parse_all(input));
