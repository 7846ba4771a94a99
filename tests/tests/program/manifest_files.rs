//! How the commands find and read files.

mod oracle;

use anyhow::Result;
use configurator_tests::program::Program;
use expect_test::expect;

use crate::sandbox::{Sandbox, mask_durations};

const IDLE: &str = "
apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: idle}
spec:
  watch: {apiVersion: v1, kind: Secret}
  module: {file: scripted.wasm}
  chain: {phases: [{name: root}]}
";

const PODS: &str = "
apiVersion: v1
kind: PodList
items:
- metadata: {name: first, name: a, namespace: default}
  spec: {containers: [{name: a, image: a}], terminationGracePeriodSeconds: 0400}
";

fn sandbox_with(files: &[(&str, &str)]) -> Result<Sandbox> {
    let sandbox = Sandbox::new()?;
    for (name, text) in files {
        std::fs::create_dir_all(sandbox.path(name).parent().unwrap())?;
        sandbox.write(name, text)?;
    }
    Ok(sandbox)
}

#[test]
fn every_command_reads_the_standard_input() -> Result<()> {
    let sandbox = sandbox_with(&[("pods", PODS), ("broken", "\nkind: [")])?;
    let piped = |file: &str, command: &str| {
        Program::with_shell_setup(&format!("exec <{file}"), command).folder(sandbox.folder())
    };
    let output = piped("pods", "run")
        .args("-f - --until-settled")
        .succeeds()?;
    assert!(output.contains(" applied"), "{output}");
    assert!(output.contains("warning: STDIN: line 5"), "{output}");
    for (command, arguments) in [
        ("plan", "-f -"),
        ("rbac", "-f -"),
        ("validate", "-"),
        ("test", "-"),
    ] {
        let output = piped("broken", command).args(arguments).output()?;
        let message = String::from_utf8_lossy(&output.stderr);
        assert!(
            !output.status.success() && message.contains("STDIN: line 2, column 7"),
            "{command}: {message}"
        );
    }
    Ok(())
}

#[test]
fn skipped_and_empty_paths_are_reported() -> Result<()> {
    let sandbox = sandbox_with(&[
        ("app/base/idle.yml", IDLE),
        ("app/A.YAML", IDLE),
        ("app/empty.yaml", "# Nothing"),
        ("app/src/package.json", "{}"),
    ])?;
    expect![[r#"
        warning: skipped app/A.YAML: a folder provides only its own .yaml, .yml and .json files; name the path to read it
        warning: skipped app/base: a folder provides only its own .yaml, .yml and .json files; name the path to read it
        error: found no objects in app; pass files or folders with manifests
    "#]].assert_eq(&sandbox.program("run", "-f app --until-settled").fails()?);
    expect![[r#"
        ✓ app/base/idle.yml idle
        warning: skipped app/A.YAML: a folder provides only its own .yaml, .yml and .json files; name the path to read it
        warning: app/empty.yaml has no objects
    "#]].assert_eq(
        &sandbox
            .program("validate", "app app/base --modules modules")
            .succeeds()?,
    );
    Ok(())
}

#[test]
fn a_scenario_reads_folders_and_lists_and_reports_what_it_skips() -> Result<()> {
    let scenario = "
configurator: idle.yml
manifests: [objects]
expect:
  objects: [{apiVersion: v1, kind: Pod, metadata: {name: a, namespace: default}, spec: {terminationGracePeriodSeconds: 256}}]
";
    let sandbox = sandbox_with(&[
        ("scenarios/a.yml", scenario),
        ("scenarios/idle.yml", IDLE),
        ("scenarios/objects/pods.yaml", PODS),
        ("scenarios/more/b.yaml", scenario),
    ])?;
    let simulate = || sandbox.program("simulate", "scenarios --modules modules --update");
    expect![[r#"
        ✓ a accepted TIME
        1 passed, 0 failed
        warning: skipped scenarios/more/b.yaml: scenarios are the .yaml and .yml files directly in a folder `scenarios`; name the file to run it
        warning: scenarios/objects/pods.yaml: line 5, column 27: the key "name" is repeated, and its last value wins; remove one of them
    "#]].assert_eq(&mask_durations(&simulate().succeeds()?));
    sandbox.write("scenarios/a.yaml", scenario)?;
    assert!(simulate().fails()?.contains("the same golden file"));
    Ok(())
}

#[test]
fn a_golden_file_from_windows_matches_and_stays_unchanged() -> Result<()> {
    let sandbox = sandbox_with(&[("a.yaml", "configurator: idle.yaml"), ("idle.yaml", IDLE)])?;
    let simulate = || sandbox.program("simulate", "a.yaml --modules modules");
    simulate().arg("--update").succeeds()?;
    let golden = format!("\u{feff}{}", sandbox.read("a.golden.yaml")?).replace('\n', "\r\n");
    sandbox.write("a.golden.yaml", &golden)?;
    simulate().succeeds()?;
    simulate().arg("--update").succeeds()?;
    assert_eq!(sandbox.read("a.golden.yaml")?, golden);
    Ok(())
}

#[test]
fn a_settings_file_can_be_utf_16() -> Result<()> {
    let sandbox = Sandbox::new()?;
    let units = "\u{feff}grace_seconds = 5\r\n".encode_utf16();
    std::fs::write(
        sandbox.path("a.toml"),
        Vec::from_iter(units.flat_map(u16::to_le_bytes)),
    )?;
    sandbox
        .program("validate", "--config a.toml")
        .succeeds()
        .map(drop)
}

#[test]
fn commands_read_the_folder_of_a_new_operator() -> Result<()> {
    let sandbox = Sandbox::new()?;
    let printed = sandbox
        .program("new", "typescript db --group acme.io --kind Proxy")
        .succeeds()?;
    for part in ["in TypeScript", "npm test", "dev -f crds"] {
        assert!(printed.contains(part), "{printed}");
    }
    let printed = sandbox.program("rbac", "-f db").succeeds()?;
    assert!(
        printed.contains("proxies/status") && !printed.contains("warning"),
        "{printed}"
    );
    Ok(())
}

#[test]
fn validate_and_rbac_explain_mistakes_in_a_configurator() -> Result<()> {
    let rule = "  capabilities: {kubernetes: [{apiGroups: [''], resources: [nodes], namespaces: [a], verbs: [get]}]}";
    let list = IDLE.replace(
        "{apiVersion: v1, kind: Secret}",
        "[{apiVersion: v1, kind: Pod}]",
    );
    let sandbox = sandbox_with(&[("rule", &format!("{IDLE}{rule}")), ("list", &list)])?;
    for (command, flags) in [("validate", "--modules modules"), ("rbac", "-f")] {
        let printed = sandbox.program(command, flags).arg("rule").succeeds()?;
        assert!(
            printed.contains("a cluster-scoped resource needs"),
            "{printed}"
        );
        assert_eq!(printed.contains("every Secret"), command == "rbac");
        let printed = sandbox.program(command, flags).arg("list").fails()?;
        assert!(
            printed.contains("one Configurator for each kind"),
            "{printed}"
        );
    }
    Ok(())
}
