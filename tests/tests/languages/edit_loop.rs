//! The module that `dev` and `simulate` run after an edit.

use std::fs;
use std::path::PathBuf;
use std::time::Duration;

use anyhow::Result;
use configurator_guest::source::Source;
use configurator_tests::program::{Program, Running};
use configurator_tests::{guests, shell};
use serde_json::{Value, json};

const BUILD_TIMEOUT: Duration = Duration::from_secs(400);
const PASSED: &str = "✓ 1 scenario";
const FAILED: &str = "1 of 1 scenarios failed";

struct Project(PathBuf);

impl Project {
    fn new(test: &str, language: &str) -> Result<Self> {
        Self::from_template(test, language, "set")
    }

    /// Creates a project in JavaScript that behaves like `rust_hello.wasm`.
    fn hello(test: &str) -> Result<Self> {
        Self::from_template(test, "javascript", "chain")
    }

    fn from_template(test: &str, language: &str, template: &str) -> Result<Self> {
        let folder = shell::empty_folder(&format!("edit-loop-{test}"))?;
        let setup = if language == "python" {
            ""
        } else {
            "npm install"
        };
        shell::run(
            &folder,
            &format!(
                "configurator new {language} greeter --template {template}; cd greeter; {setup}"
            ),
        )?;
        Ok(Self(folder.join("greeter")))
    }

    fn program(&self, subcommand: &str) -> Program {
        Program::new(subcommand).folder(&self.0).arg(".")
    }

    fn edit(&self, file: &str, old: &str, new: &str) -> Result<()> {
        let text = fs::read_to_string(self.0.join(file))?;
        assert!(text.contains(old), "{text}");
        fs::write(self.0.join(".new"), text.replace(old, new))?;
        Ok(fs::rename(self.0.join(".new"), self.0.join(file))?)
    }
}

#[track_caller]
fn assert_has(text: &str, part: &str) {
    assert!(text.contains(part), "{part:?} is missing from:\n{text}");
}

fn until_printed(dev: &Running, part: &str, times: usize) -> Result<String> {
    dev.until_stdout_within(part, BUILD_TIMEOUT, |text| {
        text.matches(part).count() >= times
    })
}

#[test]
fn simulate_tests_the_sources_unless_the_module_is_current_or_explicit() -> Result<()> {
    let project = Project::hello("simulate")?;
    let module = project.0.join("greeter.wasm");
    let simulate = || project.program("simulate");
    assert_has(&simulate().succeeds()?, "greeter.wasm is missing, so");
    assert!(!module.exists());

    let built = fs::read(guests::folder()?.join("rust_hello.wasm"))?;
    fs::write(&module, &built)?;
    project.edit("configurator.yaml", "spec:", "spec: # Edited.")?;
    let printed = simulate().succeeds()?;
    assert!(!printed.contains("greeter.wasm is"), "{printed}");

    project.edit("index.js", "hello, ", "welcome, ")?;
    let printed = simulate().fails()?;
    assert_has(&printed, "greeter.wasm is outdated, so");
    assert_has(&printed, "welcome, ");
    simulate().args("--modules .").succeeds()?;
    assert_has(&simulate().env("PATH", "").succeeds()?, "test it anyway");
    assert!(fs::read(&module)? == built);
    Ok(())
}

#[test]
fn dev_interprets_edits_and_warns_about_the_unbuilt_module() -> Result<()> {
    let project = Project::new("unbuilt", "python")?;
    fs::write(project.0.join("greeter.wasm"), "old")?;
    let mut dev = project.program("dev").env("PATH", "").start()?;
    assert_has(&until_printed(&dev, "kube-public", 1)?, PASSED);
    project.edit("greeter.py", "    hello = {", "    hello = 1 + {")?;
    let printed = until_printed(&dev, FAILED, 1)?;
    assert_has(&printed, "TypeError");
    assert!(!printed.contains("--update"), "{printed}");
    dev.signal("TERM")?;
    assert!(dev.wait_for_exit()?.success());
    let last = dev.stderr().lines().last().unwrap().to_owned();
    assert_has(&last, "greeter.wasm is not built from the current sources");
    assert_eq!(fs::read(project.0.join("greeter.wasm"))?, b"old");
    Ok(())
}

#[test]
fn dev_serves_several_configurators_without_a_project() -> Result<()> {
    let project = Project::hello("text")?;
    let read = |file| fs::read_to_string(project.0.join(file));
    let mut first: Value = configurator_yaml::from_str(&read("configurator.yaml")?)?;
    let mut second = first.clone();
    first["spec"]["module"] =
        json!({"source": {"language": "javascript", "inline": read("index.js")?}});
    second["metadata"]["name"] = "second".into();
    second["spec"]["watch"]["kind"] = "Node".into();
    second["spec"]["module"] = json!({"file": "rust_hello.wasm"});
    fs::write(
        project.0.join("configurator.yaml"),
        format!("{first}\n---\n{second}"),
    )?;
    fs::remove_file(project.0.join("package.json"))?;
    let modules = guests::folder()?;
    let program = |name| project.program(name).env("CONFIGURATOR_MODULES", &modules);
    program("simulate").arg("--update").succeeds()?;
    let dev = program("dev").start()?;
    assert_has(&until_printed(&dev, "kube-public", 1)?, PASSED);
    project.edit("configurator.yaml", "hello, ", "welcome, ")?;
    assert_has(&until_printed(&dev, FAILED, 1)?, "welcome, ");
    until_printed(&dev, "configurator.yaml applied", 1)?;
    project.edit("configurator.yaml", "export default", "export (")?;
    until_printed(&dev, "greeter ModuleInvalid", 1)?;
    project.edit("configurator.yaml", r#""second""#, r#""third""#)?;
    let printed = dev.until_stderr("kubectl delete clusterconfigurator second`")?;
    assert_eq!(printed.matches("keeps running").count(), 1, "{printed}");
    assert!(!printed.contains("ModuleInvalid"), "{printed}");
    Ok(())
}

#[test]
fn a_scenario_without_stages_needs_only_the_workloads() -> Result<()> {
    let folder = tempfile::tempdir()?;
    let project = Project::hello("workloads")?;
    for (from, to) in [
        ("workloads.wasm", "workloads.wasm"),
        ("rust_hello.wasm", "greeter.wasm"),
    ] {
        fs::copy(guests::folder()?.join(from), folder.path().join(to))?;
    }
    // Share only the machine code with the user's cache.
    let cache = folder.path().join("configurator/modules");
    shell::run(
        folder.path(),
        &format!(
            "mkdir -p -m 700 {cache:?}; for module in *.wasm; do cp {:?}/$(sha256sum $module | cut -c-64)-* {cache:?} || true; done",
            guests::cache()?.join("modules")
        ),
    )?;
    project.edit(
        "scenarios/a-namespace-appears.yaml",
        "\nexpect:",
        "\nworkloads: true\nexpect:",
    )?;
    let simulate = project
        .program("simulate")
        .args("--update --modules")
        .arg(folder.path());
    let printed = simulate
        .env("XDG_CACHE_HOME", folder.path())
        .env("PATH", "")
        .succeeds()?;
    assert!(!printed.contains("stages.wasm"), "{printed}");
    Ok(())
}

mod building {
    use super::*;

    #[test]
    fn a_pause_builds_the_module_and_yaml_builds_nothing() -> Result<()> {
        let project = Project::new("pause", "typescript")?;
        let dev = project.program("dev").start()?;
        let agreement = "behaves like the interpreted sources in 1 scenario";
        until_printed(&dev, agreement, 1)?;
        assert!(Source::decode(&fs::read(project.0.join("greeter.wasm"))?).is_none());
        let printed = project.program("simulate").succeeds()?;
        assert!(!printed.contains("greeter.wasm is"), "{printed}");

        project.edit("configurator.yaml", "spec:", "spec: # Edited.")?;
        let printed = until_printed(&dev, agreement, 2)?;
        assert_eq!(printed.matches(" kB, ").count(), 1, "{printed}");

        project.edit("index.ts", "const hello =", "const hello: number =")?;
        until_printed(&dev, PASSED, 3)?;
        assert_has(
            &dev.until_stderr_within("the type check failed", BUILD_TIMEOUT)?,
            "TS2322",
        );
        Ok(())
    }

    #[test]
    fn a_difference_of_the_built_module_is_reported() -> Result<()> {
        let project = Project::new("difference", "javascript")?;
        // Top-level code sees the clock of the build, or that of the call.
        project.edit(
            "index.js",
            "export default",
            "const start = Date.now();\nexport default",
        )?;
        project.edit("index.js", "hello, ", "${start}, ")?;
        let dev = project.program("dev").start()?;
        let printed = dev.until_stderr_within("differs from the interpreted", BUILD_TIMEOUT)?;
        assert_has(&printed, "greeting: ");
        Ok(())
    }

    #[test]
    fn an_unusable_interpreter_leads_to_a_build() -> Result<()> {
        let project = Project::new("fallback", "javascript")?;
        let modules = tempfile::tempdir()?;
        fs::write(modules.path().join("javascript_interpreter.wasm"), "")?;
        let program = |name| project.program(name).arg("--modules").arg(modules.path());
        assert_has(
            &program("simulate").succeeds()?,
            "building a temporary module",
        );
        assert!(!project.0.join("greeter.wasm").exists());
        let dev = program("dev").start()?;
        until_printed(&dev, PASSED, 1)?;
        assert_has(&dev.stderr(), "building greeter.wasm, because");
        assert!(project.0.join("greeter.wasm").exists());
        Ok(())
    }
}
