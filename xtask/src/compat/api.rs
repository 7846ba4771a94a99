//! Compares the public Rust API with each release.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context as _, Result, ensure};

use super::rustdoc::{self, document, json_file, read};
use super::{RELEASES, Release, remove_builds, signatures, with_release};
use crate::{cache, cargo, languages};

const CHECKER: &str = "cargo-semver-checks";
const CHECKER_VERSION: &str = "0.51.0";
/// The exit code of the checker if it has run and a lint has failed.
const LINT_FAILURE: i32 = 100;
/// The lints that report new fields and variants. The checker reads no lint settings when it compares JSON files.
const ALLOWED: [&str; 4] = [
    "constructible_struct_adds_field",
    "enum_no_repr_variant_discriminant_changed",
    "enum_struct_variant_field_added",
    "enum_variant_added",
];

/// Checks that no public item of a release is removed, renamed or retyped.
///
/// # Errors
/// Fails with a list of the incompatible changes, or if a build fails.
pub fn check_api() -> Result<()> {
    let checker = checker()?;
    let documented = rustdoc::of_workspace()?;
    let mut problems = Vec::new();
    let mut crates = Vec::new();
    for release in &RELEASES {
        crates.extend_from_slice(release.new_crates);
        let (version, baseline) = (release.version, baseline(release, &crates)?);
        for name in &crates {
            eprintln!("xtask: comparing configurator-{name} with {version}");
            let (released, current) = (json_file(&baseline, name), json_file(&documented, name));
            let mut found = run_checker(&checker, &released, &current)?;
            found.extend(signatures::changes(&read(&released)?, &read(&current)?));
            problems.extend(
                found
                    .iter()
                    .map(|problem| format!("configurator-{name} of {version}: {problem}")),
            );
        }
    }
    remove_builds()?;
    ensure!(
        problems.is_empty(),
        "{}\nthese changes break programs written for a release; keep the released items, and add new ones beside them",
        problems.join("\n")
    );
    Ok(())
}

/// Returns the folder with the rustdoc JSON of the release. The format of the JSON depends on the version of rustdoc.
fn baseline(release: &Release, crates: &[&str]) -> Result<PathBuf> {
    cache::install(
        &format!("released-{}-api", release.commit),
        &[],
        &["rustdoc", "--version"],
        |folder| {
            with_release(release, |cargo, target| {
                let packages = crates
                    .iter()
                    .map(|name| format!("--package=configurator-{name}"));
                languages::run(
                    document(cargo)?
                        .args(packages)
                        .args(["--release", "--features=configurator-store/testing"]),
                )?;
                for name in crates {
                    fs::copy(
                        json_file(&target.join("doc"), name),
                        json_file(folder, name),
                    )?;
                }
                Ok(())
            })
        },
    )
}

fn checker() -> Result<PathBuf> {
    let folder = cache::install(
        &format!("{CHECKER}-{CHECKER_VERSION}"),
        &[],
        &[],
        |folder| {
            // The checker's manifest optimizes its dependencies even in a debug build.
            let unoptimized = r#"--config=profile.dev.package."*".opt-level=0"#;
            cargo::install_tool(CHECKER, CHECKER_VERSION, &[unoptimized], folder)
        },
    )?;
    Ok(folder.join("bin").join(CHECKER))
}

/// Returns the report of each lint that fails and is not [allowed](ALLOWED).
fn run_checker(checker: &Path, released: &Path, current: &Path) -> Result<Vec<String>> {
    let output = Command::new(checker)
        .args(["semver-checks", "--release-type=minor", "--color=never"])
        .arg("--baseline-rustdoc")
        .arg(released)
        .arg("--current-rustdoc")
        .arg(current)
        .output()
        .with_context(|| format!("cannot run {}", checker.display()))?;
    let report = String::from_utf8_lossy(&output.stdout);
    let mut failures = Vec::from_iter(report.split("--- failure ").skip(1).map(str::to_owned));
    ensure!(
        output.status.success()
            || output.status.code() == Some(LINT_FAILURE) && !failures.is_empty(),
        "{CHECKER} failed on {}:\n{report}{}",
        current.display(),
        String::from_utf8_lossy(&output.stderr)
    );
    failures.retain(|failure| {
        !failure
            .split_once(':')
            .is_some_and(|(lint, _)| ALLOWED.contains(&lint))
    });
    Ok(failures)
}
