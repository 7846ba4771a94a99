//! Fuzzes field paths.

#![no_main]

libfuzzer_sys::fuzz_target!(
    |input: &[u8]| configurator_fuzz::properties::field_paths::check(input)
);
