//! The program `configurator` from the outside: its output, its shutdown and the files that it leaves behind.

#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    clippy::indexing_slicing,
    reason = "tests"
)]

#[path = "../../../host/guest/tests/fixture/mod.rs"]
mod fixture;

mod cache;
mod chart_modules;
mod compile_limits;
mod conformance;
mod console;
mod crash;
mod debugging;
mod demo;
mod diagnoses;
mod disk;
mod embedding;
mod flows;
mod inputs;
mod installed;
mod kubectl;
mod logs;
mod manifest_files;
mod memory;
mod modules;
mod offline;
mod operating;
mod output;
mod plan;
mod pod_logs;
mod probes;
mod recordings;
mod reference;
mod refusals;
mod rollback;
mod sandbox;
mod schemas;
mod sets;
mod settings;
mod simulating;
mod source_code;
mod spinners;
mod stopping;
mod straight_line;
mod traces;
mod verdicts;
mod web;
mod workloads;
