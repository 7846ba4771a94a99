//! The same behavior in five languages. See `tests/modules/conformance`.
#![allow(
    clippy::unwrap_used,
    clippy::panic,
    clippy::indexing_slicing,
    reason = "tests"
)]

mod awkward;
mod canonical;
mod case;
mod defaults;
mod ecosystem;
mod edit_loop;
mod errors;
mod guides;
mod javascript_source;
mod paused_calls;
mod public_charts;
mod python_source;
mod scenarios;
mod secure_random;
mod short_form;
mod source_files;
mod templates;
mod transcript;
mod tutorials;
mod walkthrough;

use std::path::{Path, PathBuf};
use std::sync::Arc;

use anyhow::Result;
use configurator_guest::module::Module;
use configurator_guest::options::GuestOptions;
use configurator_guest::runtime::GuestRuntime;
use configurator_guest::source::Interpreters;
use configurator_tests::guests;
use expect_test::expect_file;

use crate::case::Case;

/// Returns the options of a runtime with the shared module cache and the interpreters.
fn options() -> GuestOptions {
    GuestOptions {
        parallel_calls: 1,
        module_cache: Some(guests::cache().unwrap().join("modules")),
        interpreters: Interpreters::new(|language| {
            let path = guests::folder().unwrap().join(language.interpreter_file());
            std::fs::read(path).map_err(|error| format!("{error}: run `cargo xtask guests`"))
        }),
        ..GuestOptions::default()
    }
}

/// Loads the conformance module of a language.
fn load(language: &str) -> (GuestRuntime, Arc<Module>) {
    load_from(language, &modules(language))
}

fn load_from(language: &str, folder: &Path) -> (GuestRuntime, Arc<Module>) {
    let path = folder.join("conformance.wasm");
    let bytes = std::fs::read(&path)
        .unwrap_or_else(|error| panic!("{}: {error}: run `cargo xtask guests`", path.display()));
    let runtime = GuestRuntime::new(options()).unwrap();
    let module = runtime.load_blocking(&bytes, language).unwrap();
    (runtime, module)
}

/// Checks the modules of a language against the golden files that all five languages share.
fn check(language: &str) {
    check_folder(language, &modules(language));
}

fn check_folder(language: &str, folder: &Path) {
    let (runtime, module) = load_from(language, folder);
    let cases = cases();
    let mut text = transcript::render_description(module.description());
    for case in &cases {
        let actual = transcript::render_call(&runtime, &module, case);
        assert_eq!(
            actual,
            transcript::render_call(&runtime, &module, case),
            "{}: the same input produced different outputs",
            case.name
        );
        text.push_str(&actual);
    }
    expect_file![guests::workspace().join("tests/modules/conformance/golden.txt")].assert_eq(&text);
    transcript::check_seeded_rng(&runtime, &module);
    if language != "c" {
        paused_calls::check(&runtime, &module);
    }
    scenarios::check(language, folder.to_owned());
}

/// Returns the folder with the modules of a language.
fn modules(language: &str) -> PathBuf {
    let folder = guests::folder().unwrap();
    match language {
        "rust" => folder,
        other => folder.join(other),
    }
}

fn cases() -> Vec<Case> {
    let path = guests::workspace().join("tests/modules/conformance/cases.yaml");
    read(&path)
}

fn read(path: &Path) -> Vec<Case> {
    let text = std::fs::read_to_string(path).unwrap();
    configurator_yaml::from_str(&text).unwrap()
}

#[test]
fn there_are_enough_cases() {
    assert!(cases().len() >= 25);
}

#[test]
fn rust() {
    check("rust");
}

#[test]
fn go() {
    check("go");
}

#[test]
fn javascript() {
    check("javascript");
}

#[test]
fn python() {
    check("python");
}

#[test]
fn c() {
    check("c");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn all_languages_configure_a_real_application_identically() -> Result<()> {
    let application = scenarios::application()?;
    let expected = scenarios::configured_keys("rust", &application).await?;
    assert_eq!(expected.len(), 12, "{expected:?}");
    for language in ["go", "javascript", "python", "c"] {
        let keys = scenarios::configured_keys(language, &application).await?;
        assert_eq!(keys, expected, "{language}");
    }
    Ok(())
}
