//! Fuzzes the removal of secrets from messages and responses.

#![no_main]

libfuzzer_sys::fuzz_target!(|input: &[u8]| configurator_fuzz::properties::redaction::check(input));
