//! The pattern of a route on the first line, and the path of a request after it.
#![no_main]

libfuzzer_sys::fuzz_target!(|input: &[u8]| turnstile_server::gateway::check_route_pattern(input));
