//! Development tasks: `cargo xtask …`.
//!
//! The tasks need only cargo. They install tools into a cache, list those that you must install, and call apt only with `--apt`.

mod bench;
mod book;
mod cluster;
mod controlplane;
mod demo;
mod generate;
mod guests;
mod install;
mod interpreters;

mod chart_module;
mod java;
mod kopf;
mod kubectl;
mod registry_tools;
mod release;
mod test;

mod cache;
mod cargo;
mod chainsaw;
mod conda;
mod cross;
mod debian;
mod fuzz;
mod go;
mod helm;
mod languages;
mod last_release;
mod lint;
mod metadata;
mod node;
mod oci;
mod packages;
mod prerequisites;
mod shared;
mod stages;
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
    /// Install missing system tools with apt. Needs root privileges.
    #[arg(long, global = true)]
    apt: bool,
}

#[derive(Subcommand)]
enum Task {
    /// Run an end-to-end demo: build the modules, then create, configure, change and delete objects.
    Demo(demo::Demo),
    /// Build the program, and install it in cargo's `bin` folder.
    Install(install::Install),
    /// Run the tests that need only Rust, or with `--full` every test.
    Test(test::Test),
    /// Run what a change must pass: lints, the quick tests, and the tests on real servers and in other languages.
    Ci(test::Ci),
    /// Rewrite the generated files: CRDs, manifests and reference pages.
    Generate(generate::Generate),
    /// Build the documentation site, and print where it is.
    Book(book::Book),
    /// Build and verify the artifacts of a release, and print where they are.
    Release(release::Release),
    /// Run benchmarks.
    Bench(bench::Bench),
    /// Start real servers: etcd, a Kubernetes control plane, Vault.
    Controlplane(controlplane::Controlplane),
    /// Start a cluster with real Pods, and install the hosts in it.
    Cluster(cluster::Cluster),
    /// Build handler modules to components, and print where they are.
    Guests(guests::Guests),
    #[command(hide = true)]
    Measure(test::Measure),
}

fn main() -> ExitCode {
    let cli = Cli::parse();
    if cli.apt {
        debian::allow();
    }
    let result = match cli.task {
        Task::Demo(demo) => demo.run(),
        Task::Install(install) => install.run(),
        Task::Test(test) => test.run(),
        Task::Ci(ci) => ci.run(),
        Task::Generate(generate) => generate.run(),
        Task::Book(book) => book.run(),
        Task::Release(release) => release.run(),
        Task::Bench(bench) => bench.run(),
        Task::Controlplane(controlplane) => controlplane.run(),
        Task::Cluster(cluster) => cluster.run(),
        Task::Guests(guests) => guests.run(),
        Task::Measure(measure) => measure.run(),
    };
    match result {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("error: {error:#}");
            ExitCode::FAILURE
        }
    }
}
