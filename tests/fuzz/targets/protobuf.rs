//! Fuzzes the protobuf codec.

#![no_main]

libfuzzer_sys::fuzz_target!(|input: &[u8]| configurator_fuzz::properties::protobuf::check(input));
