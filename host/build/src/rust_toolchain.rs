//! The Rust toolchain that builds modules.
//!
//! `xtask` compiles this file too, with the three that it imports. They must not import any other.

use std::env;
use std::ffi::OsString;
use std::path::Path;
use std::process::Command;

use super::error::BuildError;
use super::language::Language;
use super::output::stdout_of;

/// The target of all modules.
pub const TARGET: &str = "wasm32-unknown-unknown";
/// The size of the module's stack, in bytes. Rust's default of 1 MiB would waste memory in every fresh instance.
const STACK: usize = 256 * 1024;
/// The compiler flags that select the custom backend of `getrandom`, and leave it undefined until the build links it.
const GETRANDOM_FLAGS: &str = r#"--cfg=getrandom_backend="custom" -Clink-arg=--allow-undefined"#;

/// A toolchain that has the target of modules.
#[derive(Debug)]
pub struct Toolchain {
    version: String,
}

impl Toolchain {
    /// Finds the toolchain for this folder, which may have a `rust-toolchain.toml`.
    ///
    /// # Errors
    /// Fails if the toolchain lacks the target. The error includes the commands that install it.
    pub fn find(folder: &Path) -> Result<Self, BuildError> {
        let rustc = rustc();
        let output = stdout_of(&rustc, &["--version"], folder);
        match output.as_deref().and_then(version_of) {
            Some(version) if has_target(folder) => Ok(Self {
                version: version.to_owned(),
            }),
            _ => Err(missing(&rustc.to_string_lossy(), output.is_some())),
        }
    }

    /// Returns the version, such as `1.100.0`.
    #[must_use]
    pub fn version(&self) -> &str {
        &self.version
    }

    /// Returns a `cargo build` command for the target in this folder. The caller adds the arguments that select what to build.
    #[must_use]
    pub fn command(&self, folder: &Path) -> Command {
        let mut command = Command::new(cargo());
        command
            .args(["build", "--target", TARGET])
            .current_dir(folder)
            .env(
                "CARGO_TARGET_WASM32_UNKNOWN_UNKNOWN_RUSTFLAGS",
                format!("-Clink-arg=-zstack-size={STACK} {GETRANDOM_FLAGS}"),
            )
            // The flags of a native build do not apply here, and would replace the flags above.
            .env_remove("RUSTFLAGS")
            .env_remove("CARGO_ENCODED_RUSTFLAGS");
        command
    }
}

impl std::fmt::Display for Toolchain {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "rustc {} with the target {TARGET}", self.version)
    }
}

fn missing(rustc: &str, has_rustc: bool) -> BuildError {
    let (reason, rustup) = match has_rustc {
        true => (format!("{rustc} does not have this target installed"), ""),
        false => (
            format!("cannot run {rustc}"),
            "see https://rustup.rs, and then: ",
        ),
    };
    BuildError::MissingTool {
        language: Language::Rust,
        subject: format!("rustc and the target {TARGET}"),
        reason,
        install: format!("{rustup}rustup target add {TARGET}"),
    }
}

/// Extracts `1.100.0` from `rustc 1.100.0 (COMMIT DATE)`.
fn version_of(output: &str) -> Option<&str> {
    output
        .split_whitespace()
        .nth(1)
        .filter(|version| version.starts_with(|c: char| c.is_ascii_digit()))
}

fn cargo() -> OsString {
    env::var_os("CARGO").unwrap_or_else(|| "cargo".into())
}

fn rustc() -> OsString {
    env::var_os("RUSTC").unwrap_or_else(|| "rustc".into())
}

/// Returns whether the toolchain of this folder has the standard library for the target.
fn has_target(folder: &Path) -> bool {
    let arguments = ["--print", "target-libdir", "--target", TARGET];
    let folder = stdout_of(rustc(), &arguments, folder);
    folder.is_some_and(|folder| contains_std(Path::new(&folder)))
}

fn contains_std(folder: &Path) -> bool {
    let Ok(files) = folder.read_dir() else {
        return false;
    };
    files
        .flatten()
        .any(|file| file.file_name().to_string_lossy().starts_with("libstd-"))
}

#[cfg(test)]
mod tests {
    use std::fs;

    use expect_test::expect;

    use super::*;

    #[test]
    fn a_missing_toolchain_is_reported_with_its_install_commands() {
        expect![[r#"
            cannot build a module in Rust without rustc and the target wasm32-unknown-unknown: rustc does not have this target installed
            rustup target add wasm32-unknown-unknown"#]]
        .assert_eq(&missing("rustc", true).to_string());
        expect![[r#"
            cannot build a module in Rust without rustc and the target wasm32-unknown-unknown: cannot run rustc
            see https://rustup.rs, and then: rustup target add wasm32-unknown-unknown"#]]
        .assert_eq(&missing("rustc", false).to_string());
    }

    #[test]
    fn the_version_is_the_second_word() {
        let debian = "rustc 1.96.0 (ac68faa20 2026-05-25) (built from a source tarball)";
        assert_eq!(version_of(debian), Some("1.96.0"));
        assert_eq!(version_of("rustc 1.97.0-nightly"), Some("1.97.0-nightly"));
        assert_eq!(version_of("rustc: command not found"), None);
        assert_eq!(version_of(""), None);
    }

    #[test]
    fn a_target_is_installed_if_its_standard_library_exists() {
        let folder = tempfile::tempdir().unwrap();
        assert!(!contains_std(&folder.path().join("absent")));
        assert!(!contains_std(folder.path()));
        fs::write(folder.path().join("libstd-0a1b.rlib"), "").unwrap();
        assert!(contains_std(folder.path()));
    }
}
