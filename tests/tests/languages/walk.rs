//! The first tutorial of each language, followed by the changes in a running host that `docs/languages.md` describes.

use std::fs;
use std::path::PathBuf;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use configurator_tests::program::{Program, Running};
use configurator_tests::{shell, tutorial};

/// The timeout for a build. Python builds take the longest.
const BUILD: Duration = Duration::from_secs(300);

/// The language-specific parts of the walkthrough.
struct Way {
    language: &'static str,
    /// The file with the handler.
    handler: &'static str,
    /// A line that does not compile, and part of the resulting compiler error.
    broken: &'static str,
    complaint: &'static str,
    /// The version of the component, if its manifest declares one.
    version: &'static str,
}

/// A new module in a folder of its own, and a host that runs it.
struct Walk {
    /// The module's folder, in which all commands run.
    folder: PathBuf,
    /// The file with the handler, and its valid content.
    handler: PathBuf,
    text: String,
}

impl Walk {
    /// Runs the tutorial, which creates, tests, commits, builds and simulates the module.
    fn begin(way: &Way) -> Result<Self> {
        let tutorial = format!("first-handler-{}", way.language);
        let folder = tutorial::check(&tutorial)?.join("greeter");
        // Remove the tutorial's own scenario, which requires the old greeting.
        shell::run(&folder, "git clean --force scenarios")?;
        let handler = folder.join(way.handler);
        let text = fs::read_to_string(&handler)?;
        ensure!(text.contains("hello, "), "{text}");
        Ok(Self {
            folder,
            handler,
            text,
        })
    }

    /// Returns the program, set to run in the module's folder.
    fn program(&self, subcommand: &str) -> Program {
        Program::new(subcommand)
            .folder(&self.folder)
            .env("CARGO_TARGET_DIR", shell::cargo_target())
    }

    fn command(&self, arguments: &str) -> Command {
        let mut command = Command::new("kubectl");
        command
            .args(arguments.split_whitespace())
            .env("KUBECONFIG", self.folder.join("data/kubeconfig"))
            .env("HOME", self.folder.join("data"))
            .stdin(Stdio::null());
        command
    }

    fn kubectl(&self, arguments: &str) -> Result<()> {
        let output = self.command(arguments).output();
        let output = output.context("kubectl is needed: `cargo xtask test` installs it")?;
        ensure!(output.status.success(), "kubectl {arguments}: {output:?}");
        Ok(())
    }

    /// Saves the handler as an editor does.
    fn save(&self, text: &str) -> Result<()> {
        Ok(fs::write(&self.handler, text)?)
    }
}

/// Runs the whole walkthrough.
fn check(way: &Way) -> Result<()> {
    let walk = Walk::begin(way)?;
    let inspected = walk.program("inspect").arg("greeter.wasm").succeeds()?;
    for expected in [
        "name    greeter\n",
        &format!("version {}", way.version),
        "source  ",
        &format!("configurator-sdk{} 0.1.0", way.sdk()),
    ] {
        ensure!(inspected.contains(expected), "{expected}: {inspected}");
    }
    ensure!(!inspected.contains("-dirty"), "{inspected}");

    let dev = walk
        .program("dev")
        .args("--listen 127.0.0.1:0 --data-dir data")
        .start()?;
    let is_served = |text: &str| text.contains("the API is served");
    dev.until_stdout_within("the API is served", BUILD, is_served)?;
    walk.program("kubeconfig")
        .args("--data-dir data -o data/kubeconfig")
        .succeeds()?;
    walk.kubectl("create namespace shop")?;
    let greetings = "get configmaps -A --field-selector metadata.name=hello --watch";
    let shown = "-o jsonpath={.data.greeting}{\"\\n\"}";
    let greetings = Running::start(walk.command(&format!("{greetings} {shown}")))?;
    let until_greeted = |greeting: &str| {
        let is_there = |text: &str| text.lines().any(|line| line == greeting);
        let greeted = greetings.until_stdout_within(greeting, BUILD, is_there);
        greeted.with_context(|| format!("{}{}", dev.stdout(), dev.stderr()))
    };
    until_greeted("hello, shop")?;

    walk.save(&format!("{}{}\n", walk.text, way.broken))?;
    let complaints = dev.until_stderr_within("the previous build keeps running", BUILD)?;
    ensure!(complaints.contains(way.complaint), "{complaints}");
    let error_output = walk.program("build").fails()?;
    ensure!(
        error_output.contains(way.complaint) && error_output.contains("` failed ("),
        "{error_output}"
    );
    walk.kubectl("create namespace bakery")?;
    until_greeted("hello, bakery")?;

    let since = Instant::now();
    walk.save(&walk.text.replace("hello, ", "welcome, "))?;
    until_greeted("welcome, shop")?;
    println!(
        "edit to effect, ms, {}: {}",
        way.language,
        since.elapsed().as_millis()
    );
    // The scenario's golden file still has the old greeting.
    let advice = "to accept the new results, run: configurator simulate";
    let until_printed = |part| dev.until_stdout_within(part, BUILD, |text| text.contains(part));
    until_printed(advice)?;
    let accepted = walk.program("simulate").args(". --update").succeeds()?;
    ensure!(accepted.contains("1 passed, 0 failed"), "{accepted}");

    // The objects that the host stores under the folder do not count as sources, but the Configurator does.
    let declaration = walk.folder.join("configurator.yaml");
    let declared = fs::read_to_string(&declaration)?;
    let narrower = declared.replace(
        "kind: Namespace}",
        "kind: Namespace, fieldSelector: metadata.name!=other}",
    );
    ensure!(narrower != declared, "{declared}");
    fs::write(&declaration, narrower)?;
    until_printed("configurator.yaml applied")?;
    let mut watched =
        walk.command("get clusterconfigurator greeter -o jsonpath={.spec.watch.fieldSelector}");
    let watched = watched.output()?;
    ensure!(watched.stdout == b"metadata.name!=other", "{watched:?}");
    let builds = dev.stdout().matches(" kB, ").count();
    ensure!(builds <= 4, "{}", dev.stdout());
    Ok(())
}

impl Way {
    /// Returns the component's name for the language of its SDK.
    fn sdk(&self) -> &'static str {
        match self.language {
            "go" => " (Go)",
            "javascript" => " (JavaScript)",
            "python" => " (Python)",
            "c" => " (C)",
            _ => "",
        }
    }
}

#[test]
fn rust() -> Result<()> {
    check(&Way {
        language: "rust",
        handler: "src/lib.rs",
        broken: "fn broken( {",
        complaint: "error: ",
        version: "0.1.0",
    })
}

#[test]
fn go() -> Result<()> {
    check(&Way {
        language: "go",
        handler: "hello.go",
        broken: "func broken( {",
        complaint: "syntax error",
        version: "0.0.0-2",
    })
}

#[test]
fn javascript() -> Result<()> {
    check(&Way {
        language: "javascript",
        handler: "index.ts",
        broken: "const = 1;",
        complaint: "index.ts",
        version: "0.1.0",
    })
}

#[test]
fn python() -> Result<()> {
    check(&Way {
        language: "python",
        handler: "greeter.py",
        broken: "def broken(:",
        complaint: "SyntaxError",
        version: "0.1.0",
    })
}

#[test]
fn c() -> Result<()> {
    check(&Way {
        language: "c",
        handler: "greeter.c",
        broken: "int broken( {",
        complaint: "error: ",
        version: "0.1.0",
    })
}
