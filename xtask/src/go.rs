//! Builds the Go programs of tests and benchmarks.

use std::fs;
use std::io::{BufRead as _, BufReader};
use std::path::PathBuf;
use std::process::{Command, Stdio};
use std::time::Instant;

use anyhow::{Context as _, Result, ensure};

use crate::stamp::Stamp;
use crate::{cache, cargo, prerequisites};

/// The folder of the Go modules, relative to the workspace.
const SOURCES: &str = "tests/servers";
/// The number of compiled packages between two progress messages.
const PROGRESS_INTERVAL: usize = 200;
/// The packages in which the servers spend their time.
const HOT_PACKAGES: [&str; 14] = [
    "std",
    "github.com/antlr4-go/...",
    "github.com/google/cel-go/...",
    "github.com/json-iterator/...",
    "github.com/modern-go/...",
    "go.etcd.io/...",
    "go.yaml.in/...",
    "golang.org/x/net/...",
    "k8s.io/apiextensions-apiserver/pkg/apiserver/...",
    "k8s.io/apimachinery/...",
    "k8s.io/apiserver/...",
    "k8s.io/kube-openapi/...",
    "sigs.k8s.io/json/...",
    "sigs.k8s.io/structured-merge-diff/...",
];

/// The packages that the compiler optimizes.
#[derive(Clone, Copy, Debug)]
pub enum Optimize {
    /// Only [`HOT_PACKAGES`]. The build is faster, and the programs are fast enough for tests.
    HotPackages,
    /// All packages. Benchmarks need this for a fair comparison.
    Everything,
}

/// Returns a `go` command that compiles with the shared cache and flags, so that all programs reuse each other's packages.
pub fn command(subcommand: &str, optimize: Optimize) -> Result<Command> {
    let mut go = Command::new("go");
    go.args([subcommand, "-trimpath"])
        .env("CGO_ENABLED", "0")
        .env("GOCACHE", cache::dir()?.join("go-build"))
        .env("GOFLAGS", "")
        .env("GOWORK", "off")
        // Collecting garbage less often saves the compiler about a fifth of its time.
        .env("GOGC", "400")
        .env("GOMEMLIMIT", "3GiB")
        .stdin(Stdio::null());
    // Omit debug information, because the linker would discard it. For each package, the last matching flag applies.
    let optimized = |packages| format!("-gcflags={packages}=-dwarf=false");
    match optimize {
        Optimize::HotPackages => go
            .arg("-gcflags=all=-dwarf=false -N -l")
            .args(HOT_PACKAGES.map(optimized)),
        Optimize::Everything => go.arg(optimized("all")),
    };
    Ok(go)
}

/// A program below `tests/servers`.
pub struct Program {
    /// The folder of its package, relative to `tests/servers`. The program is named after this folder.
    pub package: &'static str,
    /// Additional flags for the linker.
    pub link_flags: &'static str,
    /// True if the program runs the tests of its package.
    pub is_test: bool,
}

impl Program {
    /// Returns the program of a `main` package.
    pub const fn main(package: &'static str) -> Self {
        Self {
            package,
            link_flags: "",
            is_test: false,
        }
    }

    /// Builds the program in the cache folder unless it is up to date, and returns its path.
    ///
    /// # Errors
    /// Fails if Go is not installed, or the build fails.
    pub fn build(&self, optimize: Optimize) -> Result<PathBuf> {
        let name = self.package.rsplit('/').next().unwrap_or_default();
        let folder = cache::dir()?.join("controlplane");
        fs::create_dir_all(&folder)
            .with_context(|| format!("cannot create {}", folder.display()))?;
        let mut go = command(if self.is_test { "test" } else { "build" }, optimize)?;
        if self.is_test {
            go.args(["-c", "-vet=off"]);
        }
        go.args(["-v", "-buildvcs=false", "-mod=readonly"])
            .arg(format!("-ldflags=-s -w {}", self.link_flags));

        let (path, stamp) = (folder.join(name), folder.join(format!("{name}.digest")));
        let settings = format!("{:?}", go.get_args());
        go.current_dir(cargo::workspace().join(SOURCES).join(self.package));
        Stamp::new(stamp, &settings, &self.sources())?.build(&path, || {
            prerequisites::require(&[prerequisites::GO])?;
            let temporary = folder.join(format!(".{name}.{}", std::process::id()));
            run_with_progress(go.arg("-o").arg(&temporary), name)?;
            fs::rename(&temporary, &path)
                .with_context(|| format!("cannot write {}", path.display()))
        })?;
        Ok(path)
    }

    /// Returns the folder of the package, and the files that pin its dependencies. No program imports a package from another folder.
    fn sources(&self) -> Vec<PathBuf> {
        let root = cargo::workspace().join(SOURCES);
        let mut sources = vec![root.join(self.package)];
        if let Some((module, _)) = self.package.split_once('/') {
            sources.extend(["go.mod", "go.sum"].map(|file| root.join(module).join(file)));
        }
        sources
    }
}

fn run_with_progress(go: &mut Command, name: &str) -> Result<()> {
    let started_at = Instant::now();
    eprintln!("controlplane: building {name} with Go; the first build takes a few minutes");
    let mut go = go.stderr(Stdio::piped()).spawn().context(
        "cannot run `go`, which builds the test servers: install Go 1.27 or later and put it on the PATH",
    )?;
    let output = BufReader::new(go.stderr.take().context("cannot read the output of go")?);
    let mut compiled = 0;
    for line in output.lines() {
        let line = line?;
        // Count the lines with package names as progress. Show all other lines to the user.
        if line.contains(' ') {
            eprintln!("controlplane: {line}");
            continue;
        }
        compiled += 1;
        if compiled % PROGRESS_INTERVAL == 0 {
            eprintln!(
                "controlplane: {name}: {compiled} packages compiled ({:.0?})",
                started_at.elapsed()
            );
        }
    }
    ensure!(
        go.wait()?.success(),
        "go could not build {name}: see the output above"
    );
    eprintln!("controlplane: built {name} ({:.0?})", started_at.elapsed());
    Ok(())
}
