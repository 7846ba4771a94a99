//! Fuzzes the JSON scanners.

#![no_main]

libfuzzer_sys::fuzz_target!(|input: &[u8]| configurator_fuzz::properties::json::check(input));
