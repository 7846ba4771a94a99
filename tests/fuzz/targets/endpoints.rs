//! Fuzzes the URLs of endpoints.

#![no_main]

libfuzzer_sys::fuzz_target!(|input: &[u8]| configurator_fuzz::properties::endpoints::check(input));
