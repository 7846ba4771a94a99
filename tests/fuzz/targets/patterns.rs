//! Fuzzes the translation of Go's regular expressions.

#![no_main]

libfuzzer_sys::fuzz_target!(|input: &[u8]| configurator_fuzz::properties::patterns::check(input));
