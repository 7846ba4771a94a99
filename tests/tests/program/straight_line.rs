//! Straight-line handlers in the program. The test program `languages` compares the SDKs.

use anyhow::Result;
use configurator_tests::{guests, shell};

/// Runs a host on the Configurator `edges` after a sed script has changed it. Then runs more commands, and returns all output.
fn run(edit: &str, commands: &str) -> Result<String> {
    let (folder, modules) = (tempfile::TempDir::new()?, guests::folder()?);
    let source = guests::workspace().join("tests/modules/conformance/straight");
    let (source, modules) = (source.display(), modules.display());
    let script = format!(
        "sed '{edit}' '{source}/edges.yaml' > edges.yaml
        configurator run -f '{source}/objects.yaml' -f edges.yaml --modules '{modules}' --until-settled --record runs --log info || echo exit code $?
        {commands}"
    );
    shell::run(folder.path(), &script)
}

/// Counts the three log lines of the handler.
fn log_lines(output: &str) -> [usize; 3] {
    ["before the reads", "swallowed", "after the reads"].map(|line| output.matches(line).count())
}

#[test]
fn four_calls_log_once_and_replay_without_the_secret() -> Result<()> {
    let commands = "configurator replay runs
        grep -rq aHVudGVyMjJodW50ZXIy runs || echo no secret
        grep -rqI listed runs && echo the last call has its output";
    let output = run("", commands)?;
    assert_eq!(log_lines(&output), [1, 0, 1], "{output}");
    for part in [
        "1 run with 4 calls, 0 different",
        "no secret",
        "the last call has its output",
    ] {
        assert!(output.contains(part), "{part}: {output}");
    }
    Ok(())
}

#[test]
fn a_refused_round_names_its_cause_and_keeps_the_log() -> Result<()> {
    for (edit, cause) in [
        ("s/rounds: 3/rounds: 2/", "raise limits.rounds"),
        ("s/get, list/get/", "ResourcePermission"),
    ] {
        let output = run(edit, "")?;
        assert!(output.contains(cause), "{output}");
        assert_eq!(log_lines(&output), [1, 0, 0], "{output}");
    }
    Ok(())
}

#[test]
fn a_failed_read_does_not_show_the_secret_in_its_name() -> Result<()> {
    let edit = "s/prefixes: ..../prefixes: [two]/; s/limits: .*/parametersFrom: [{secret: {namespace: default, name: login, key: key}}]/";
    let output = run(edit, "")?;
    assert!(
        output.contains("[redacted]") && !output.contains("aHVudGVyMjJodW50ZXIy"),
        "{output}"
    );
    Ok(())
}

#[test]
fn cached_reads_log_once_and_replay_without_the_secret() -> Result<()> {
    // The first phase opens the watches.
    let edit = "s/limits: .*/cache: {reads: true}/; s/{name: straight-edges}/{name: cold, handler: straight-edges}, &/";
    let commands = "configurator replay runs
        grep -rq aHVudGVyMjJodW50ZXIy runs || echo no secret";
    let output = run(edit, commands)?;
    assert_eq!(log_lines(&output), [2, 0, 2], "{output}");
    assert!(
        output.contains(", 0 different") && output.contains("no secret"),
        "{output}"
    );
    Ok(())
}
