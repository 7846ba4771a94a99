//! Development tasks: `cargo xtask …`.

mod bench;
mod book;
mod controlplane;
mod demo;
mod guests;
mod install;
mod java;
mod kopf;
mod kubectl;
mod release;
mod test;

mod cache;
mod cargo;
mod chainsaw;
mod conda;
mod debian;
mod go;
mod helm;
mod languages;
mod metadata;
mod packages;
mod stamp;
mod toolchain;

use std::process::ExitCode;

use clap::{Parser, Subcommand};

/// Development tasks of this workspace.
#[derive(Parser)]
#[command(name = "cargo xtask", bin_name = "cargo xtask")]
struct Cli {
    #[command(subcommand)]
    task: Task,
}

#[derive(Subcommand)]
enum Task {
    /// Run an end-to-end demo: build the modules, then create, configure, change and delete objects.
    Demo(demo::Demo),
    /// Build the program, and install it in cargo's `bin` folder.
    Install(install::Install),
    /// Set up what tests need, and run every test.
    Test(test::Test),
    /// Check everything: format, lints, documentation, tests.
    Ci(test::Ci),
    /// Build the documentation site, and print where it is.
    Book(book::Book),
    /// Build and verify the artifacts of a release, and print where they are.
    Release(release::Release),
    /// Run benchmarks.
    Bench(bench::Bench),
    /// Start real servers: etcd, a Kubernetes control plane, Vault.
    Controlplane(controlplane::Controlplane),
    /// Build handler modules to components, and print where they are.
    Guests(guests::Guests),
}

fn main() -> ExitCode {
    let result = match Cli::parse().task {
        Task::Demo(demo) => demo.run(),
        Task::Install(install) => install.run(),
        Task::Test(test) => test.run(),
        Task::Ci(ci) => ci.run(),
        Task::Book(book) => book.run(),
        Task::Release(release) => release.run(),
        Task::Bench(bench) => bench.run(),
        Task::Controlplane(controlplane) => controlplane.run(),
        Task::Guests(guests) => guests.run(),
    };
    match result {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("error: {error:#}");
            ExitCode::FAILURE
        }
    }
}
