//! Fuzzes the rules of `.helmignore`.

#![no_main]

libfuzzer_sys::fuzz_target!(|input: &[u8]| configurator_fuzz::properties::helmignore::check(input));
