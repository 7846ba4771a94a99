//! Fuzzes label and field selectors.

#![no_main]

libfuzzer_sys::fuzz_target!(|input: &[u8]| configurator_fuzz::properties::selectors::check(input));
