//! `configurator simulate` on the scenarios of a real module.

use anyhow::{Context as _, Result};
use configurator_tests::guests;
use expect_test::expect;

use crate::sandbox::{Sandbox, mask_durations};

/// Returns a sandbox with the Configurator and the scenarios of pod-config, arranged as in the module's folder.
fn sandbox() -> Result<Sandbox> {
    let sandbox = Sandbox::new()?;
    let scenarios = guests::workspace().join("configurators/pod-config/scenarios");
    std::fs::create_dir(sandbox.path("scenarios"))?;
    std::fs::rename(
        sandbox.path("pod-config.yaml"),
        sandbox.path("configurator.yaml"),
    )?;
    for entry in std::fs::read_dir(scenarios)? {
        let entry = entry?;
        std::fs::copy(
            entry.path(),
            sandbox.path("scenarios").join(entry.file_name()),
        )?;
    }
    Ok(sandbox)
}

const ARGUMENTS: &str = "scenarios --modules modules";
const GOLDEN: &str = "scenarios/a-pod-appears.golden.yaml";

#[test]
fn every_scenario_passes() -> Result<()> {
    let sandbox = sandbox()?;
    expect![[r#"
        ✓ a-pod-appears TIME A Pod takes its configuration from Node, Namespace, workload and itself
        ✓ a-pod-is-deleted TIME Deleting a Pod removes its ConfigMap and its keys, even across a host restart
        ✓ a-run-is-repeated TIME A restart of the host runs every Pod again and changes nothing
        ✓ runs-restart-after-a-conflict TIME A conflict restarts the run from the root phase
        ✓ the-config-store-is-unavailable TIME An outage parks the run until the store is available again, and consumes no attempt
        5 passed, 0 failed
    "#]].assert_eq(&mask_durations(&sandbox.program("simulate", ARGUMENTS).succeeds()?));
    expect![[r#"
        ✓ a-pod-is-deleted TIME Deleting a Pod removes its ConfigMap and its keys, even across a host restart
        1 passed, 0 failed
    "#]]
    .assert_eq(&mask_durations(
        &sandbox
            .program("simulate", ARGUMENTS)
            .args("--filter deleted")
            .succeeds()?,
    ));
    expect![[r#"
        error: no scenario here has "nothing" in its name
    "#]]
    .assert_eq(
        &sandbox
            .program("simulate", ARGUMENTS)
            .args("--filter nothing")
            .fails()?,
    );
    Ok(())
}

#[test]
fn a_changed_outcome_is_shown_as_a_diff_and_accepted_with_update() -> Result<()> {
    let sandbox = sandbox()?;
    let golden = sandbox.read(GOLDEN)?;
    sandbox.write(GOLDEN, &golden.replacen("disk: fast", "disk: slow", 1))?;
    let run = |flags: &str| {
        sandbox
            .program("simulate", ARGUMENTS)
            .args("--filter a-pod-appears")
            .args(flags)
    };
    let output = run("").output()?;
    assert_eq!(output.status.code(), Some(1), "{output:?}");
    // Drop the context lines of the diff, which come from the golden file. They are indented by one more space.
    let printed = mask_durations(&String::from_utf8(output.stdout)?);
    let lines: Vec<&str> = printed
        .lines()
        .filter(|line| !line.starts_with("   "))
        .collect();
    expect![[r#"
        ✗ a-pod-appears TIME A Pod takes its configuration from Node, Namespace, workload and itself
          the first difference: end.config.appconf/shop/db-0/disk is "fast", not "slow"
          the result differs from the golden file:
          --- scenarios/a-pod-appears.golden.yaml
          +++ what happened
          @@ -1,7 +1,7 @@
          -    appconf/shop/db-0/disk: slow
          +    appconf/shop/db-0/disk: fast
        0 passed, 1 failed"#]]
    .assert_eq(&lines.join("\n"));
    expect![[r#"
        ✓ a-pod-appears accepted TIME A Pod takes its configuration from Node, Namespace, workload and itself
        1 passed, 0 failed
    "#]].assert_eq(&mask_durations(&run("--update").succeeds()?));
    assert_eq!(sandbox.read(GOLDEN)?, golden);
    run("").succeeds()?;
    Ok(())
}

#[test]
fn update_does_not_fix_a_failed_expectation() -> Result<()> {
    let sandbox = sandbox()?;
    let name = "scenarios/a-pod-appears.yaml";
    let scenario = sandbox.read(name)?;
    let (before, after) = scenario.split_once("expect:").context("no expectations")?;
    let after = after.replace("disk: fast", "disk: slow");
    sandbox.write(name, &format!("{before}expect:{after}"))?;
    let output = sandbox
        .program("simulate", ARGUMENTS)
        .args("--filter a-pod-appears --update")
        .output()?;
    assert_eq!(output.status.code(), Some(1), "{output:?}");
    expect![[r#"
        ✗ a-pod-appears TIME A Pod takes its configuration from Node, Namespace, workload and itself
          ConfigMap shop/db-0-config: .data.disk is "fast", not "slow"
        0 passed, 1 failed
    "#]]
    .assert_eq(&mask_durations(&String::from_utf8(output.stdout)?));
    Ok(())
}

#[test]
fn an_unreadable_or_unplayable_scenario_does_not_block_others() -> Result<()> {
    let sandbox = sandbox()?;
    for name in [
        "a-pod-is-deleted",
        "a-run-is-repeated",
        "the-config-store-is-unavailable",
    ] {
        std::fs::remove_file(sandbox.path(&format!("scenarios/{name}.yaml")))?;
    }
    sandbox.write("scenarios/b-is-no-scenario.yaml", "surprise: 1")?;
    let scenario = sandbox.read("scenarios/a-pod-appears.yaml")?;
    let unknown_kind = scenario.replace("kind: Namespace", "kind: Nomespace");
    sandbox.write("scenarios/c-has-no-world.yaml", &unknown_kind)?;
    let outputs = ["", "--explore --seed 1 --calls 40"].map(|flags| {
        let output = sandbox
            .program("simulate", ARGUMENTS)
            .args(flags)
            .output()
            .unwrap();
        assert_eq!(output.status.code(), Some(1), "{output:?}");
        let text = mask_durations(&String::from_utf8(output.stdout).unwrap());
        // The exploration tests cover the details of the search.
        let lines: Vec<&str> = text
            .lines()
            .filter(|line| !line.contains("--seed") && !line.contains("worlds with"))
            .collect();
        lines.join("\n")
    });
    assert_eq!(outputs[0], outputs[1]);
    expect![[r#"
        ✓ a-pod-appears TIME A Pod takes its configuration from Node, Namespace, workload and itself
        ✗ b-is-no-scenario TIME
          scenarios/b-is-no-scenario.yaml: line 1, column 1: unknown field `surprise`, expected one of `description`, `configurator`, `modules`, `workloads`, `recovery`, `maxCallsPerInstant`, `seed`, `start`, `limit`, `manifests`, `objects`, `config`, `secrets`, `http`, `extensions`, `exec`, `logs`, `reviews`, `serverVersion`, `faults`, `steps`, `expect`
        ✗ c-has-no-world TIME A Pod takes its configuration from Node, Namespace, workload and itself
          scenarios/c-has-no-world.yaml: cannot apply Nomespace "shop": the API has no kind Nomespace in v1
        ✓ runs-restart-after-a-conflict TIME A conflict restarts the run from the root phase
        2 passed, 2 failed"#]]
    .assert_eq(&outputs[0]);
    Ok(())
}

#[test]
fn a_scenario_cannot_turn_recovery_off() -> Result<()> {
    let sandbox = sandbox()?;
    let file = "scenarios/a-pod-appears.yaml";
    let text = sandbox.read(file)?;
    let simulate = || {
        sandbox
            .program("simulate", ARGUMENTS)
            .args("--filter a-pod")
    };
    sandbox.write(file, &format!("recovery: true\n{text}"))?;
    assert!(!simulate().succeeds()?.contains("warning"));
    sandbox.write(file, &format!("recovery: false\n{text}"))?;
    let printed = simulate().fails()?;
    assert!(
        printed.contains("a-pod-appears.yaml: recovery: the host always recovers"),
        "{printed}"
    );
    Ok(())
}

#[test]
fn a_scenario_with_workloads_prints_its_seed() -> Result<()> {
    let sandbox = Sandbox::new()?;
    let file = guests::workspace().join("tests/scenarios/a-set-waits-for-simulated-workloads.yaml");
    sandbox.write(
        "seeded.yaml",
        &(std::fs::read_to_string(file)? + "seed: 42\n"),
    )?;
    let printed = sandbox
        .program("simulate", "seeded.yaml --modules modules --update")
        .succeeds()?;
    assert!(printed.contains(" (seed 42)\n"), "{printed}");
    Ok(())
}

#[test]
fn a_junit_report_has_the_same_results() -> Result<()> {
    let sandbox = sandbox()?;
    let golden = sandbox.read(GOLDEN)?;
    sandbox.write(GOLDEN, &golden.replacen("disk: fast", "disk: slow", 1))?;
    sandbox
        .program("simulate", ARGUMENTS)
        .args("--filter a-pod --junit report.xml")
        .fails()?;
    let report = sandbox.read("report.xml")?;
    assert_eq!(open_elements(&report)?, Vec::<String>::new());
    // Durations, the timestamp and the UUID differ between runs.
    let stable = ["time", "timestamp", "uuid"]
        .iter()
        .fold(report, |report, name| without_attribute(&report, name));
    let is_diff_context = |line: &str| line.starts_with(' ') && !line.trim_start().starts_with('<');
    let lines: Vec<&str> = stable
        .lines()
        .filter(|line| !is_diff_context(line))
        .collect();
    expect![[r#"
        <?xml version="1.0" encoding="UTF-8"?>
        <testsuites name="configurator simulate" tests="2" skipped="0" failures="1" errors="0">
            <testsuite name="scenarios" tests="2" skipped="0" errors="0" failures="1">
                <testcase name="a-pod-appears">
                    <failure message="the first difference: end.config.appconf/shop/db-0/disk is &quot;fast&quot;, not &quot;slow&quot;">the first difference: end.config.appconf/shop/db-0/disk is &quot;fast&quot;, not &quot;slow&quot;
        the result differs from the golden file:
        --- scenarios/a-pod-appears.golden.yaml
        +++ what happened
        @@ -1,7 +1,7 @@
        -    appconf/shop/db-0/disk: slow
        +    appconf/shop/db-0/disk: fast
                </testcase>
                <testcase name="a-pod-is-deleted"/>
            </testsuite>
        </testsuites>"#]].assert_eq(&lines.join("\n"));
    Ok(())
}

/// Parses XML without comments and returns the unclosed elements. CI systems cannot read a report with unclosed elements.
fn open_elements(xml: &str) -> Result<Vec<String>> {
    let mut open: Vec<String> = Vec::new();
    for piece in xml.split('<').skip(1) {
        let (tag, text) = piece.split_once('>').context("a tag has no end")?;
        assert!(!text.contains('>') || text.contains("&gt;"), "{text}");
        let entities = text.matches('&').count();
        let known = ["&lt;", "&gt;", "&amp;", "&quot;", "&apos;", "&#"];
        let named: usize = known
            .iter()
            .map(|entity| text.matches(entity).count())
            .sum();
        assert_eq!(entities, named, "{text}");
        if tag.starts_with('?') || tag.ends_with('/') {
            continue;
        }
        match tag.strip_prefix('/') {
            Some(name) => assert_eq!(open.pop().as_deref(), Some(name)),
            None => open.push(tag.split_whitespace().next().unwrap_or_default().to_owned()),
        }
    }
    Ok(open)
}

fn without_attribute(xml: &str, name: &str) -> String {
    let start = format!(" {name}=\"");
    let mut pieces = xml.split(&start);
    let first = pieces.next().unwrap_or_default().to_owned();
    let rest = pieces.map(|piece| piece.split_once('"').map_or("", |(_, rest)| rest));
    rest.fold(first, |text, rest| text + rest)
}
