//! The program prints foreign text harmlessly, and survives streams and folders that refuse writes.

use anyhow::Result;
use configurator_tests::program::Program;

use crate::sandbox::Sandbox;

/// Shell commands after which no file can grow.
const FULL_DISK: &str = "trap '' XFSZ; ulimit -f 0";

/// Runs the program after a shell command. Returns its exit code and its standard error.
fn run(sandbox: &Sandbox, setup: &str, command: &str) -> Result<(Option<i32>, String)> {
    let (subcommand, arguments) = command.split_once(' ').unwrap_or((command, ""));
    let program = Program::with_shell_setup(setup, subcommand).args(arguments);
    let output = program.folder(sandbox.folder()).output()?;
    Ok((output.status.code(), String::from_utf8(output.stderr)?))
}

#[test]
fn a_full_output_is_an_error_and_a_closed_pipe_is_not() -> Result<()> {
    let sandbox = Sandbox::new()?;
    for command in [
        "--help",
        "completion bash",
        "rbac -f pod-config.yaml",
        "validate --modules modules pod-config.yaml",
        "run -f shop.yaml --until-settled",
        "run -f shop.yaml --until-settled --log-format json --log debug",
    ] {
        let (code, stderr) = run(&sandbox, &format!("{FULL_DISK}; exec >out"), command)?;
        let errors = stderr
            .matches("error: cannot write to standard output")
            .count();
        assert_eq!((code, errors), (Some(1), 1), "{command}: {stderr}");
        let closed = "rm -f pipe; mkfifo pipe; exec 3<>pipe >pipe 2>&1 3<&-";
        assert_eq!(run(&sandbox, closed, command)?.0, Some(0), "{command}");
    }
    for command in [
        "validate missing.yaml",
        "run -f shop.yaml --until-settled --log debug",
    ] {
        let (code, _) = run(&sandbox, &format!("{FULL_DISK}; exec 2>out"), command)?;
        assert_eq!(code, Some(1), "{command}");
    }
    Ok(())
}

#[test]
fn a_full_disk_leaves_old_files_whole() -> Result<()> {
    let sandbox = Sandbox::new()?;
    let files = ["idle.golden.yaml", "report.xml", "configurator-new.1"];
    for file in files {
        sandbox.write(file, "old")?;
    }
    // The limit also applies to the memory image of a module, so only the files may exceed it.
    let value = "x".repeat(60_000);
    let keys = Vec::from_iter((0..40).map(|key| format!("basic/{key}: {value}")));
    sandbox.write(
        "idle.yaml",
        &format!(
            "configurator: pod-config.yaml\nconfig: {{{}}}",
            keys.join(", ")
        ),
    )?;
    let entries = sandbox.folder().read_dir()?.count();
    let small = "trap '' XFSZ; ulimit -f 2000";
    for (setup, command) in [
        (small, "simulate idle.yaml --modules modules --update"),
        (FULL_DISK, "simulate shop.yaml --junit report.xml"),
        (FULL_DISK, "man ."),
    ] {
        let (code, printed) = run(&sandbox, &format!("{setup}; exec >&2"), command)?;
        assert!(
            code == Some(1) && printed.contains("too large"),
            "{command}: {printed}"
        );
    }
    for file in files {
        assert!(sandbox.read(file)? == "old", "{file} has changed");
    }
    assert_eq!(sandbox.folder().read_dir()?.count(), entries);
    Ok(())
}

#[test]
fn a_cache_that_cannot_be_created_only_causes_a_warning() -> Result<()> {
    let sandbox = Sandbox::new()?;
    for command in [
        "inspect modules/nothing.wasm",
        "run -f shop.yaml --until-settled",
    ] {
        let (code, stderr) = run(&sandbox, "export XDG_CACHE_HOME=$PWD/shop.yaml", command)?;
        assert_eq!(code, Some(0), "{command}: {stderr}");
        assert!(stderr.contains("set XDG_CACHE_HOME"), "{command}: {stderr}");
    }
    Ok(())
}

#[test]
fn text_from_files_cannot_control_the_terminal() -> Result<()> {
    let sandbox = Sandbox::new()?;
    let manifest = sandbox.read("pod-config.yaml")? + "\"\\e[32mgreen\": 1\n";
    sandbox.write("bad.yaml", &manifest)?;
    sandbox.write("scenario.yaml", r#"configurator: "\e[32mgreen""#)?;
    let colors = "unset NO_COLOR; export CLICOLOR_FORCE=1; exec >&2";
    for command in [
        "validate bad.yaml",
        "run -f bad.yaml --until-settled",
        "simulate scenario.yaml",
        "inspect \x1b[32mgreen",
    ] {
        let (_, printed) = run(&sandbox, colors, command)?;
        assert!(
            printed.contains("\x1b[31m") && printed.contains("[32mgreen"),
            "{printed:?}"
        );
        assert!(!printed.contains("\x1b[32mgreen"), "{printed:?}");
    }
    Ok(())
}
