//! Checks of the workflows and the action in `.github`.

use std::path::{Path, PathBuf};

use anyhow::Result;
use xshell::cmd;

use super::{Staging, VERSION};
use crate::conda::Package;
use crate::go::{self, Optimize};
use crate::languages;

/// The linter for workflows (MIT).
const ACTIONLINT: Package = Package {
    name: "actionlint",
    version: "1.7.12",
    program: "actionlint",
};
const ACTION: &str = ".github/actions/module";
/// Runs a script, but appends `--help` to each `configurator` command and removes the separator `--`. The program then rejects unknown
/// arguments, but does no work.
const DRY_RUN: &str =
    r#"configurator() { "$PROGRAM" $(printf "%s\n" "$@" | grep -vxe --) --help; }; source "$0""#;

/// Lints the workflows and the action, installs the release with the action, and checks the action's commands against the installed
/// program.
pub fn check(staging: &Staging, actionlint: &Path) -> Result<()> {
    let Staging {
        shell,
        scratch,
        output,
        ..
    } = staging;
    // actionlint also checks the metadata of the action, because a workflow uses it.
    let workflows = shell.read_dir(".github/workflows")?;
    cmd!(shell, "{actionlint} {workflows...}").run()?;
    let [install, test, push] =
        ["install", "test", "push"].map(|name| format!("{ACTION}/{name}.sh"));
    cmd!(shell, "shellcheck {install} {test} {push}").run()?;

    let path_file = scratch.join("github-path");
    let url = format!("file://{}", output.display()).replace(' ', "%20");
    cmd!(shell, "{install}")
        .envs([("VERSION", VERSION), ("RELEASE_URL", &url)])
        .envs([("RUNNER_TEMP", scratch), ("GITHUB_PATH", &path_file)])
        .run()?;
    let program = Path::new(shell.read_file(path_file)?.trim_end()).join("configurator");
    for script in [test, push] {
        cmd!(shell, "bash -c {DRY_RUN} {script}")
            .env("PROGRAM", &program)
            .envs([
                ("MODULE", "budget.wasm"),
                ("EXPLORE", "true"),
                ("SIGN", "true"),
            ])
            .envs([("SCENARIOS", "scenarios"), ("RECORDINGS", "recordings")])
            .envs([("REFERENCE", "example.com/budget:1"), ("SIGN_KEY", "key")])
            .ignore_stdout()
            .run()?;
    }
    Ok(())
}

/// Installs actionlint in the cache folder if needed, and returns its path.
pub fn install_actionlint() -> Result<PathBuf> {
    ACTIONLINT.install(|prefix| {
        let version = ACTIONLINT.version;
        let package = format!("github.com/rhysd/actionlint/cmd/actionlint@v{version}");
        let mut go = go::command("install", Optimize::HotPackages)?;
        languages::run(
            go.args(["-ldflags=-s", &package])
                .env("GOBIN", prefix.join("bin")),
        )
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    /// GitHub expands expressions before the shell parses a command, so an inline command could run an input as code.
    #[test]
    fn the_action_runs_only_its_linted_scripts() {
        let file = crate::cargo::workspace().join(ACTION).join("action.yml");
        let action = std::fs::read_to_string(file).unwrap();
        let commands = action
            .lines()
            .filter_map(|line| Some(line.split_once(" run:")?.1.trim()));
        let scripts =
            ["install", "test", "push"].map(|name| format!(r#"'"$GITHUB_ACTION_PATH/{name}.sh"'"#));
        assert_eq!(Vec::from_iter(commands), scripts);
    }
}
