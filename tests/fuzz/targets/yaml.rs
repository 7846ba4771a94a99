//! Fuzzes the YAML reader and writer.

#![no_main]

libfuzzer_sys::fuzz_target!(|input: &[u8]| configurator_fuzz::properties::yaml::check(input));
