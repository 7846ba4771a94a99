//! Downloads and builds Chainsaw, a Kubernetes test tool. A test uses its examples, and a benchmark runs the program.

use std::path::PathBuf;
use std::process::{Command, Stdio};

use anyhow::{Context as _, Result, ensure};
use serde::Deserialize;

use crate::cache;
use crate::go::{self, Optimize};

const MODULE: &str = "github.com/kyverno/chainsaw@v0.2.12";
/// The checksum of the module, as in a `go.sum`.
const SUM: &str = "h1:FOPqQ2KqkOm7Ue119ee9zXiI2riR0ipm5ZU+qSAzkPU=";
/// The path and content of a file that adds a missing method. Chainsaw implements a private interface of Go's `testing` package, and Go
/// 1.26 added this method to the interface.
const SHIM: (&str, &str) = (
    "pkg/runner/internal/module_path.go",
    "package internal\n\nfunc (*TestDeps) ModulePath() string { return \"\" }\n",
);

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Download {
    dir: PathBuf,
    sum: String,
}

/// Downloads the Go module unless Go has cached it, and returns the link `chainsaw/source` in the cache folder.
pub fn source() -> Result<PathBuf> {
    let folder = cache::dir()?.join("chainsaw");
    std::fs::create_dir_all(&folder)?;
    let mut go = Command::new("go");
    let output = go
        .args(["mod", "download", "-json", MODULE])
        .current_dir(&folder)
        .stderr(Stdio::inherit())
        .output();
    let output = output.context("cannot run `go`: install Go and put it on the PATH")?;
    ensure!(
        output.status.success(),
        "cannot download {MODULE}: {}",
        String::from_utf8_lossy(&output.stdout)
    );
    let Download { dir, sum } = serde_json::from_slice(&output.stdout)?;
    ensure!(
        sum == SUM,
        "{MODULE} has the checksum {sum} instead of {SUM}; check GOPROXY and the Go module cache"
    );
    let link = folder.join("source");
    // The link does not exist on the first run.
    let _ = std::fs::remove_file(&link);
    std::os::unix::fs::symlink(dir, &link)?;
    Ok(link)
}

/// Builds the program, and returns its path.
pub fn program() -> Result<PathBuf> {
    let source = source()?;
    let program = source.with_file_name("chainsaw");
    // Go keeps its modules read-only.
    let copy = source.with_file_name("build");
    let mut cp = Command::new("cp");
    cp.args(["-RLT", "--no-preserve=mode"])
        .arg(&source)
        .arg(&copy);
    ensure!(cp.status()?.success(), "cannot copy {}", source.display());
    std::fs::write(copy.join(SHIM.0), SHIM.1)?;
    eprintln!("chainsaw: building with Go; the first build takes a few minutes");
    let mut go = go::command("build", Optimize::Everything)?;
    go.args(["-buildvcs=false", "-ldflags=-s -w", "-o"])
        .arg(&program)
        .current_dir(copy);
    ensure!(
        go.status()?.success(),
        "cannot build chainsaw: see the output of Go above"
    );
    Ok(program)
}
