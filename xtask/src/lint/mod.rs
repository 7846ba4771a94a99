//! The checks of format, lints, dependencies and documentation.

mod sources;

use std::path::Path;

use anyhow::Result;

use crate::book::Book;
use crate::conda::Package;
use crate::stages::Stages;
use crate::{cargo, languages};

const DENY: Package = Package {
    name: "cargo-deny",
    version: "0.19.0",
    program: "cargo-deny",
};

/// Runs all checks, the quickest first.
pub fn run(stages: &mut Stages) -> Result<()> {
    stages.run("format", || cargo::run(&["fmt", "--all", "--check"]))?;
    stages.run("dependencies", check_dependencies)?;
    stages.run("lints of other languages", sources::check_workspace)?;
    stages.run("clippy", || {
        cargo::run(&[
            "clippy",
            "--workspace",
            "--all-targets",
            "--",
            "-D",
            "warnings",
        ])
    })?;
    stages.run("documentation", || {
        // With the examples, the dependencies have the same features as for clippy, so cargo does not check them again.
        cargo::run_with(
            &[
                "doc",
                "--workspace",
                "--no-deps",
                "--lib",
                "--bins",
                "--examples",
            ],
            &[("RUSTDOCFLAGS", "-D warnings")],
        )?;
        Book::default().run()
    })
}

fn check_dependencies() -> Result<()> {
    let compile = |prefix: &Path| cargo::install_tool(DENY.name, DENY.version, &[], prefix);
    let mut deny = cargo::tool_in_workspace(DENY.install(compile)?)?;
    languages::run(deny.args(["--log-level=error", "check", "bans", "licenses", "sources"]))
}
