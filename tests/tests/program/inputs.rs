//! Text as editors save it, files beyond the limits, and misspelled documents.

use std::fs::{self, File};

use anyhow::Result;
use configurator_tests::program::Program;

#[test]
fn a_variable_may_start_with_a_byte_order_mark() -> Result<()> {
    let settings = tempfile::NamedTempFile::new()?;
    let validate = Program::new("validate").env("CONFIGURATOR_GRACE_SECONDS", "\u{feff}7\r\n");
    validate.arg("--config").arg(settings.path()).succeeds()?;
    Ok(())
}

#[test]
fn a_large_file_is_refused_for_its_size() -> Result<()> {
    let folder = tempfile::tempdir()?;
    File::create(folder.path().join("kubeconfig"))?.set_len(65 << 20)?;
    for (command, flags) in [
        ("kubeconfig", "--data-dir . --output copy"),
        ("get", "--kubeconfig kubeconfig"),
        ("validate", "kubeconfig"),
    ] {
        let program = Program::new(command).args(flags).folder(folder.path());
        let printed = program.fails()?;
        assert!(printed.contains("has more than 64 MiB"), "{printed}");
    }
    Ok(())
}

#[test]
fn a_truncated_kubeconfig_in_utf_16_is_refused() -> Result<()> {
    let file = tempfile::NamedTempFile::new()?;
    fs::write(&file, b"\xff\xfea\0b")?;
    let get = Program::new("get").arg("--kubeconfig").arg(file.path());
    let printed = get.fails()?;
    assert!(printed.contains("not UTF-8 text"), "{printed}");
    Ok(())
}

#[test]
fn migrate_warns_about_each_document_that_it_does_not_know() -> Result<()> {
    let file = tempfile::NamedTempFile::new()?;
    for (document, is_known) in [
        (
            "{kubernetes: [{groups: [''], resources: [pods], verbs: [get]}]}",
            true,
        ),
        ("{modules: {registries: [a]}}", true),
        ("{apiVersion: v1, kind: ConfigMap}", true),
        ("{kubernets: []}", false),
        (
            "{kubernetes: [{groups: [''], resources: [pods], verbs: [get], nmes: [a]}]}",
            false,
        ),
        (
            "{apiVersion: configurator.io/v1alpha1, kind: ClusterFlow}",
            false,
        ),
        ("{kind: Command}", false),
        ("[a]", false),
    ] {
        fs::write(&file, document)?;
        let migrate = Program::new("migrate").arg("-f").arg(file.path());
        let printed = migrate.succeeds()?;
        assert_eq!(!printed.contains("warning:"), is_known, "{printed}");
    }
    Ok(())
}
