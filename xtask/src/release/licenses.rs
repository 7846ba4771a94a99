//! The licenses and copyright notices that must accompany the program.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result};
use serde::Deserialize;
use xshell::cmd;

use super::{IS_LINUX, Staging, sbom};
use crate::cargo;
use crate::shared::rust_toolchain::TARGET;

/// How the names of license files begin, in lowercase.
const PREFIXES: [&str; 6] = [
    "copying",
    "copyright",
    "licence",
    "license",
    "notice",
    "unlicense",
];
/// The terms of glibc on Debian and Ubuntu, and their names in a release.
const GLIBC: [(&str, &str); 2] = [
    ("/usr/share/doc/libc6/copyright", "glibc.txt"),
    ("/usr/share/common-licenses/LGPL-2.1", "LGPL-2.1.txt"),
];

#[derive(Deserialize)]
struct Metadata {
    packages: Vec<Crate>,
}

#[derive(Deserialize)]
struct Crate {
    name: String,
    version: String,
    license: Option<String>,
    authors: Vec<String>,
    /// Absent for the members of the workspace.
    source: Option<String>,
    manifest_path: PathBuf,
}

/// Writes the project's license to `documents`, and those of the linked crates to its folder `licenses`.
pub fn install(staging: &Staging, documents: &Path) -> Result<()> {
    let shell = &staging.shell;
    let folder = shell.create_dir(documents.join("licenses"))?;
    shell.copy_file("LICENSE", documents)?;
    shell.write_file(folder.join("crates.txt"), notices(&linked(staging)?)?)?;
    // A rehearsal links glibc dynamically, and also runs with the toolchains of distributions, which keep these files elsewhere.
    if staging.is_rehearsal {
        return Ok(());
    }
    let toolchain = PathBuf::from(cmd!(shell, "rustc --print sysroot").read()?);
    let library = toolchain.join("share/doc/rust/COPYRIGHT-library.html");
    shell
        .copy_file(library, folder.join("rust.html"))
        .context("cannot copy the notices of Rust; use a toolchain from rustup")?;
    if IS_LINUX {
        for (file, name) in GLIBC {
            shell
                .copy_file(file, folder.join(name))
                .context("cannot copy the notices of glibc; build on Debian or Ubuntu")?;
        }
    }
    Ok(())
}

/// Returns the third-party crates of the SBOM.
fn linked(staging: &Staging) -> Result<Vec<Crate>> {
    let listed = sbom::package_urls(staging)?;
    let cargo = cargo::program();
    let json = cmd!(
        staging.shell,
        "{cargo} metadata --locked --format-version=1 --filter-platform=host-tuple --filter-platform={TARGET}"
    )
    .read()?;
    let Metadata { mut packages } =
        serde_json::from_str(&json).context("cannot parse the output of cargo metadata")?;
    packages.retain(|package| {
        package.source.is_some()
            && listed.contains(&sbom::package_url(&package.name, &package.version))
    });
    Ok(packages)
}

/// Lists the crates, and then each distinct license file with the crates that contain it.
fn notices(crates: &[Crate]) -> Result<String> {
    let mut text = "The program and its built-in modules contain these Rust crates.\n\n".to_owned();
    let mut users = BTreeMap::<String, BTreeSet<String>>::new();
    for package in crates {
        let name = format!("{} {}", package.name, package.version);
        let terms = package.license.iter().chain(&package.authors);
        text += &format!("{name}: {}\n", Vec::from_iter(terms.cloned()).join("; "));
        let folder = package.manifest_path.with_file_name("");
        for license in license_texts(&folder).with_context(|| format!("cannot read {name}"))? {
            users.entry(license).or_default().insert(name.clone());
        }
    }
    for (license, names) in users {
        let names = Vec::from_iter(names).join(", ");
        text += &format!("\n===== {names}\n\n{license}\n");
    }
    Ok(text)
}

/// Reads the license files at any depth, because a crate can bundle a library in C.
fn license_texts(folder: &Path) -> Result<Vec<String>> {
    let mut texts = Vec::new();
    for entry in fs::read_dir(folder)? {
        let entry = entry?;
        let name = entry.file_name().to_string_lossy().to_lowercase();
        let path = entry.path();
        if entry.file_type()?.is_dir() {
            texts.extend(license_texts(&path)?);
        } else if PREFIXES.iter().any(|prefix| name.starts_with(prefix))
            && path.extension() != Some("rs".as_ref())
        {
            let bytes = fs::read(path)?;
            texts.push(String::from_utf8_lossy(&bytes).trim_end().to_owned());
        }
    }
    Ok(texts)
}

#[cfg(test)]
mod tests {
    use expect_test::expect;

    use super::*;

    #[test]
    fn each_license_appears_once_with_its_crates() {
        let shell = xshell::Shell::new().unwrap();
        let folder = shell.create_temp_dir().unwrap();
        for (file, text) in [
            ("a/LICENSE-MIT", "shared\n"),
            ("b/license.txt", "shared"),
            ("b/vendor/COPYING", "bundled"),
            ("c/src/license.rs", "code"),
        ] {
            shell.write_file(folder.path().join(file), text).unwrap();
        }
        let crates = ["a", "b", "c"].map(|name| Crate {
            name: name.into(),
            version: "1.0.0".into(),
            license: Some("MIT".into()),
            authors: vec![format!("the authors of {name}")],
            source: None,
            manifest_path: folder.path().join(name).join("Cargo.toml"),
        });
        expect![[r"
            The program and its built-in modules contain these Rust crates.

            a 1.0.0: MIT; the authors of a
            b 1.0.0: MIT; the authors of b
            c 1.0.0: MIT; the authors of c

            ===== b 1.0.0

            bundled

            ===== a 1.0.0, b 1.0.0

            shared
        "]]
        .assert_eq(&notices(&crates).unwrap());
    }
}
