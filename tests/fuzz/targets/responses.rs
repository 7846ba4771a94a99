//! Fuzzes container logs and the header `Retry-After`.

#![no_main]

libfuzzer_sys::fuzz_target!(|input: &[u8]| configurator_fuzz::properties::responses::check(input));
