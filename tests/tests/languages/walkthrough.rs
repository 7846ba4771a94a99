//! The project tutorial in each language, followed by the changes in a running host that `docs/how-to/languages.md` describes.

use std::fs;
use std::path::PathBuf;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use configurator_tests::program::{Program, Running};
use configurator_tests::{shell, tutorial};

/// The timeout for a build. Python builds take the longest.
const BUILD_TIMEOUT: Duration = Duration::from_secs(300);

/// The language-specific parts of the walkthrough.
struct LanguageSetup {
    /// The name of the language in the tutorial.
    language: &'static str,
    /// The file with the handler.
    handler: &'static str,
    /// A line that does not compile, and part of the resulting compiler error.
    broken_line: &'static str,
    compiler_error: &'static str,
    /// The version of the component, if its manifest declares one.
    version: &'static str,
}

/// A new module in a folder of its own.
struct Walkthrough {
    /// The module's folder, in which all commands run.
    folder: PathBuf,
    /// The file with the handler, and its valid content.
    handler: PathBuf,
    text: String,
}

impl Walkthrough {
    /// Runs the tutorial, which creates, tests, commits, builds and simulates the module.
    fn start(setup: &LanguageSetup) -> Result<Self> {
        let page = match setup.language {
            "C" => tutorial::section(
                &tutorial::page("guest-sdk/c/README.md")?,
                "Your first handler",
            )?,
            language => tutorial::variant(
                &tutorial::page("docs/tutorials/first-project.md")?,
                language,
            )?,
        };
        let name = format!("first-operator-{}", setup.language.to_lowercase());
        let folder = tutorial::check_text("", &name, &page)?.join("greeter");
        // Remove the tutorial's own scenario, which requires the old greeting.
        shell::run(&folder, "git clean --force scenarios")?;
        let handler = folder.join(setup.handler);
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
        let output = output.context("kubectl is needed: `cargo xtask ci` installs it")?;
        ensure!(output.status.success(), "kubectl {arguments}: {output:?}");
        Ok(())
    }

    /// Saves the handler as an editor does.
    fn save(&self, text: &str) -> Result<()> {
        Ok(fs::write(&self.handler, text)?)
    }
}

/// Runs the whole walkthrough.
fn check(setup: &LanguageSetup) -> Result<()> {
    let walkthrough = Walkthrough::start(setup)?;
    let inspected = walkthrough
        .program("inspect")
        .arg("greeter.wasm")
        .succeeds()?;
    for expected in [
        "name    greeter\n",
        &format!("version {}", setup.version),
        "source  ",
        &format!(
            "configurator-sdk{} {}",
            setup.sdk(),
            env!("CARGO_PKG_VERSION")
        ),
    ] {
        ensure!(inspected.contains(expected), "{expected}: {inspected}");
    }
    ensure!(!inspected.contains("-dirty"), "{inspected}");

    let page = tutorial::page("docs/how-to/languages.md")?;
    let commands = tutorial::blocks(&tutorial::section(&page, "Change it while it runs")?, "sh");
    let (dev, other_terminal) = commands.split_once('\n').context("no commands")?;
    let flags = dev.strip_prefix("configurator dev").context("no `dev`")?;
    let dev = walkthrough.program("dev");
    let dev = dev.args(&flags.replace(":6480", ":0")).start()?;
    let is_served = |text: &str| text.contains("the API is served");
    dev.until_stdout_within("the API is served", BUILD_TIMEOUT, is_served)?;
    shell::run(&walkthrough.folder, other_terminal)?;
    let greetings = "get configmaps -A --field-selector metadata.name=hello --watch";
    let output_flag = "-o jsonpath={.data.greeting}{\"\\n\"}";
    let greetings = Running::start(walkthrough.command(&format!("{greetings} {output_flag}")))?;
    let until_greeted = |greeting: &str| {
        let has_greeting = |text: &str| text.lines().any(|line| line == greeting);
        let greeted = greetings.until_stdout_within(greeting, BUILD_TIMEOUT, has_greeting);
        greeted.with_context(|| format!("{}{}", dev.stdout(), dev.stderr()))
    };
    until_greeted("hello, shop")?;
    let console = configurator_tests::console::ConsoleClient::of(&dev)?;
    tokio::runtime::Runtime::new()?
        .block_on(console.until("", &["Embedded API", ">Namespace</td>"]))?;

    walkthrough.save(&format!("{}{}\n", walkthrough.text, setup.broken_line))?;
    let stderr = dev.until_stderr_within("the previous build keeps running", BUILD_TIMEOUT)?;
    ensure!(stderr.contains(setup.compiler_error), "{stderr}");
    let error_output = walkthrough.program("build").fails()?;
    ensure!(
        error_output.contains(setup.compiler_error) && error_output.contains("` failed ("),
        "{error_output}"
    );
    walkthrough.kubectl("create namespace bakery")?;
    until_greeted("hello, bakery")?;

    let started_at = Instant::now();
    // The first match is the greeting. A later one may be a variable.
    walkthrough.save(&walkthrough.text.replacen("hello, ", "welcome, ", 1))?;
    until_greeted("welcome, shop")?;
    println!(
        "edit to effect, ms, {}: {}",
        setup.language,
        started_at.elapsed().as_millis()
    );
    // The scenario's golden file still has the old greeting.
    let advice = "to accept the new results, run: configurator simulate";
    let until_printed =
        |part| dev.until_stdout_within(part, BUILD_TIMEOUT, |text| text.contains(part));
    until_printed(advice)?;
    let accepted = walkthrough
        .program("simulate")
        .args(". --update")
        .succeeds()?;
    ensure!(accepted.contains("1 passed, 0 failed"), "{accepted}");

    // `dev` watches the Configurator's manifest for changes, and ignores the host's data files in the same folder.
    let declaration = walkthrough.folder.join("configurator.yaml");
    let declared = fs::read_to_string(&declaration)?;
    let narrower = declared.replace(
        "kind: Namespace}",
        "kind: Namespace, fieldSelector: metadata.name!=other}",
    );
    ensure!(narrower != declared, "{declared}");
    fs::write(&declaration, narrower)?;
    until_printed("configurator.yaml applied")?;
    let mut watched = walkthrough
        .command("get clusterconfigurator greeter -o jsonpath={.spec.watch.fieldSelector}");
    let watched = watched.output()?;
    ensure!(watched.stdout == b"metadata.name!=other", "{watched:?}");
    let builds = dev.stdout().matches(" kB, ").count();
    ensure!(builds <= 4, "{}", dev.stdout());
    Ok(())
}

impl LanguageSetup {
    /// Returns the language suffix of the SDK's name in the component's metadata.
    fn sdk(&self) -> &'static str {
        match self.language {
            "Go" => " (Go)",
            "JavaScript" | "TypeScript" => " (JavaScript)",
            "Python" => " (Python)",
            "C" => " (C)",
            _ => "",
        }
    }
}

#[test]
fn rust() -> Result<()> {
    let _target = shell::lock_cargo_target().unwrap();
    check(&LanguageSetup {
        language: "Rust",
        handler: "src/lib.rs",
        broken_line: "fn broken( {",
        compiler_error: "error: ",
        version: "0.1.0",
    })
}

#[test]
fn go() -> Result<()> {
    check(&LanguageSetup {
        language: "Go",
        handler: "handlers.go",
        broken_line: "func broken( {",
        compiler_error: "syntax error",
        version: "0.0.0-2",
    })
}

#[test]
fn javascript() -> Result<()> {
    check(&LanguageSetup {
        language: "JavaScript",
        handler: "index.js",
        broken_line: "const = 1;",
        compiler_error: "index.js",
        version: "0.1.0",
    })
}

#[test]
fn typescript() -> Result<()> {
    check(&LanguageSetup {
        language: "TypeScript",
        handler: "index.ts",
        broken_line: "const = 1;",
        compiler_error: "index.ts",
        version: "0.1.0",
    })
}

#[test]
fn python() -> Result<()> {
    check(&LanguageSetup {
        language: "Python",
        handler: "greeter.py",
        broken_line: "def broken(:",
        compiler_error: "SyntaxError",
        version: "0.1.0",
    })
}

#[test]
fn c() -> Result<()> {
    check(&LanguageSetup {
        language: "C",
        handler: "greeter.c",
        broken_line: "int broken( {",
        compiler_error: "error: ",
        version: "0.1.0",
    })
}
