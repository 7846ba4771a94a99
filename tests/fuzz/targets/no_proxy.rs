//! Fuzzes the entries of `NO_PROXY`.

#![no_main]

libfuzzer_sys::fuzz_target!(|input: &[u8]| configurator_fuzz::properties::no_proxy::check(input));
