//! The walkthrough of `docs/languages.md` in each language, from `configurator new` to a change in a running host.

use std::fs;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use configurator_tests::guests;
use configurator_tests::program::{Program, Running};

/// The timeout for a build. Python builds take the longest.
const BUILD: Duration = Duration::from_secs(300);

/// The language-specific parts of the walkthrough.
struct Way {
    language: &'static str,
    /// The file with the handler.
    handler: &'static str,
    /// The test command from the documentation.
    test: &'static str,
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
    fn begin(way: &Way) -> Result<Self> {
        // Reuse the same folder, because cargo never cleans up the data that it keeps per folder.
        let above = guests::cache()?.join("walks").join(way.language);
        if above.exists() {
            fs::remove_dir_all(&above)?;
        }
        fs::create_dir_all(&above)?;
        let new = Program::new("new").args(way.language).arg("greeter");
        let stdout = new.folder(&above).succeeds()?;
        ensure!(stdout.contains("cd greeter"), "{stdout}");
        let folder = above.join("greeter");
        let handler = folder.join(way.handler);
        let text = fs::read_to_string(&handler)?;
        ensure!(text.contains("hello, "), "{text}");
        let walk = Self {
            folder,
            handler,
            text,
        };
        walk.install(way.language)?;
        Ok(walk)
    }

    /// Links the packages that `cargo xtask test` installed, in place of `npm install` and `pip install`.
    fn install(&self, language: &str) -> Result<()> {
        let tools = guests::cache()?.join("languages");
        let link = |from: &Path, to: &str| symlink(from, self.folder.join(to));
        match language {
            "javascript" => {
                let modules = self.folder.join("node_modules");
                fs::create_dir(&modules)?;
                link(&self.folder.join("sdk"), "node_modules/configurator-sdk")?;
                for entry in tools.join("npm/node_modules").read_dir()? {
                    let entry = entry?;
                    let name = entry.file_name();
                    if name != "configurator-sdk" && name != ".cache" {
                        symlink(entry.path(), modules.join(name))?;
                    }
                }
            }
            "python" | "c" => link(&tools.join("venv"), ".venv")?,
            _ => {}
        }
        Ok(())
    }

    /// Returns the program, set to run in the module's folder.
    fn program(&self, subcommand: &str) -> Program {
        Program::new(subcommand)
            .folder(&self.folder)
            .env("CARGO_TARGET_DIR", self.crates())
    }

    fn crates(&self) -> PathBuf {
        guests::cache().unwrap_or_default().join("walks/target")
    }

    /// Runs a command from the documentation in the module's folder.
    fn shell(&self, line: &str) -> Result<()> {
        let mut shell = Command::new("sh");
        shell
            .args(["-c", line])
            .current_dir(&self.folder)
            .env("CARGO_TARGET_DIR", self.crates())
            .env("GOFLAGS", "")
            .stdin(Stdio::null());
        let output = shell.output()?;
        ensure!(output.status.success(), "{line}: {output:?}");
        Ok(())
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
    walk.shell(way.test)?;
    let identity = "-c user.name=a -c user.email=a@b.c";
    walk.shell(&format!(
        "git init --quiet && git add . && git {identity} commit --quiet --message new"
    ))?;
    let built = walk.program("build").succeeds()?;
    ensure!(built.contains("✓ greeter"), "{built}");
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
    let played = walk.program("simulate").arg(".").succeeds()?;
    ensure!(played.contains("1 passed, 0 failed"), "{played}");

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
        test: "cargo test --quiet",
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
        test: "go test ./...",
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
        test: "npm test",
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
        test: "PYTHONPATH=sdk python3 -m unittest",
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
        test: "CC=\".venv/bin/python-zig cc\" sh sdk/test.sh .",
        broken: "int broken( {",
        complaint: "error: ",
        version: "0.1.0",
    })
}
