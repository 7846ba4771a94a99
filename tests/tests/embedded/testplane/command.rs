//! `configurator test`.

use std::sync::atomic::{AtomicUsize, Ordering};

use anyhow::Result;
use configurator_tests::world::read;
use configurator_tests::{endpoint, guests, tutorial};
use expect_test::expect;

use crate::testplane::program::{Folder, SUBJECT, check, masked_output};
use crate::testplane::scene::parse;

/// Test specs by name. Together they produce every verdict.
const SUITE: &str = r#"
passes: {steps: [{name: a, resource: {manifest: {$Map, metadata: {name: a}}}}]}
fails:
  steps:
    - name: a
      resource: {manifest: {$Map, metadata: {name: a}, data: {level: info}}}
      expectations: {timeoutSeconds: 5, allOf: [{function: Partial, params: {object: {data: {level: debug, size: "3"}}}}]}
is-skipped: {skip: needs a GPU, steps: [{name: a, waitSeconds: 1}]}
has-a-typo: {steps: [{name: a, waitSecnods: 1}]}
calls-http: {steps: [{name: a, http: {url: "http://127.0.0.1:1/"}, timeoutSeconds: 1}]}
takes-long: {steps: [{name: a, waitSeconds: 500}]}
"#;

fn suite() -> Folder {
    Folder::new().with_tests("IntegrationTest", SUITE)
}

#[test]
fn each_verdict_has_a_symbol_and_appears_in_the_reports() {
    let folder = suite();
    check(
        folder.test("suite.yaml --no-workloads --timeout 60 --junit junit.xml --json report.json --html report.html"),
        expect![[r#"
            ! calls-http TIME
              Error: a: 127.0.0.1:1: not permitted by the operator (setting http_internal_hosts); the host's log has the reason
              repeat it with --seed 1
              replay it with: configurator replay CACHE/recordings/shop_calls-http
            ✗ fails TIME
              Failed: a: Partial: ConfigMap a: .data.level is "info", expected "debug"; other differences: 1
                .data.level is "info", expected "debug"
                .data.size is absent, expected "3"
              repeat it with --seed 1
              replay it with: configurator replay CACHE/recordings/shop_fails
            ! has-a-typo TIME
              Error: IntegrationTest in version "v1alpha1" cannot be handled as a IntegrationTest: strict decoding error: unknown field "spec.steps[0].waitSecnods"
            - is-skipped TIME
              Skipped: needs a GPU
            ✓ passes TIME
            ? takes-long TIME
              Inconclusive: aborted at the --timeout of 60 s (in a); raise it, or let the test end sooner
              repeat it with --seed 1
              replay it with: configurator replay CACHE/recordings/shop_takes-long
            1 passed, 1 skipped, 1 inconclusive, 2 errors, 1 failed
            exit status: 1
        "#]],
    );
    let junit = folder.read("junit.xml");
    assert!(
        junit.contains(r#"tests="6""#) && junit.contains(r#"failures="1" errors="3""#),
        "{junit}"
    );
    let report = folder.json("report.json");
    assert_eq!(report[1]["name"], "fails");
    assert_eq!(report[1]["status"]["steps"][0]["state"], "Failed");
    let page = folder.read("report.html");
    for part in [
        "class=\"track\"",
        ".data.size is absent, expected &quot;3&quot;",
        "<summary>ConfigMap a</summary>",
    ] {
        assert!(page.contains(part), "{part} is not in {page}");
    }
    assert!(!page.contains("<script") && !page.contains("src=") && !page.contains("href="));
}

#[test]
fn until_failure_repeats_a_test_until_it_fails() {
    static REQUESTS: AtomicUsize = AtomicUsize::new(0);
    let url = endpoint::serve_raw(|_| {
        let passed = REQUESTS.fetch_add(1, Ordering::Relaxed) < 2;
        let head = "HTTP/1.1 200 OK\r\nconnection: close\r\ncontent-length: 16";
        Some(format!("{head}\r\n\r\n{{\"passed\":{passed:5}}}").into_bytes())
    });
    let spec = format!(
        "asks: {{expectations: {{timeoutSeconds: 1, allOf: [{{function: Ask, webhook: '{url}'}}]}}}}"
    );
    let folder = Folder::new().with_tests("IntegrationTest", &spec);
    let program =
        folder.test("suite.yaml --no-workloads --on embedded --record runs --until-failure");
    let printed = masked_output(
        program
            .arg("--internal-host")
            .arg(url.trim_start_matches("http://")),
    );
    assert!(
        printed.ends_with("2 passed, 1 failed\nexit status: 1\n"),
        "{printed}"
    );
}

#[test]
fn the_worst_verdict_decides_the_exit_code() -> Result<()> {
    let folder = suite();
    let mut table = String::new();
    for arguments in [
        "--filter passes --repeat 3",
        "--selector size=5 --until-failure",
        "--fail-fast",
        "--filter long --timeout 1",
        "--filter nothing",
        "--on mars",
        "--on cluster",
        "--on embedded --explore",
    ] {
        let output = folder
            .test("suite.yaml --no-workloads --record runs")
            .args(arguments)
            .output()?;
        let printed = String::from_utf8(output.stdout)?;
        table += &format!(
            "{arguments}: {:?} {}\n",
            printed.lines().last(),
            output.status
        );
    }
    expect![[r#"
        --filter passes --repeat 3: Some("3 passed") exit status: 0
        --selector size=5 --until-failure: Some("0 passed, 1 failed") exit status: 1
        --fail-fast: Some("0 passed, 1 error") exit status: 3
        --filter long --timeout 1: Some("0 passed, 1 inconclusive") exit status: 4
        --filter nothing: None exit status: 2
        --on mars: None exit status: 2
        --on cluster: None exit status: 2
        --on embedded --explore: None exit status: 2
    "#]]
    .assert_eq(&table);
    Ok(())
}

fn first_example(page: &str, heading: &str) -> String {
    let page = read(&guests::workspace().join("docs").join(page)).unwrap();
    let section = tutorial::section(&page, heading).unwrap();
    let (_, example) = section.split_once("```yaml\n").unwrap();
    example.split("```").next().unwrap().to_owned()
}

#[test]
fn the_documented_fault_and_load_examples_pass() {
    let folder = Folder::new();
    folder.write(
        "lost.yaml",
        &first_example("how-to/testing.md", "Inject a fault"),
    );
    folder.write(
        "rollouts.yaml",
        &first_example("how-to/load-testing.md", "Write a load"),
    );
    let configurator =
        guests::workspace().join("configurators/disruption-budget/configurator.yaml");
    check(
        folder
            .test("lost.yaml rollouts.yaml --allow-faults")
            .arg(configurator),
        expect![[r#"
            ✓ lost-answer TIME
            ✓ rollouts TIME
              70 samples, latency p50 60 ms, p99 90 ms, max 90 ms
            2 passed
            exit status: 0
        "#]],
    );
}

#[test]
fn the_first_example_of_the_documentation_tests_a_configurator() -> Result<()> {
    let example = first_example("how-to/testing.md", "Write a first test");
    let folder = Folder::new();
    std::fs::write(folder.path().join("budget.yaml"), example)?;
    let configurator =
        read(&guests::workspace().join("configurators/disruption-budget/configurator.yaml"))?;
    let run = || folder.test("budget.yaml configurator.yaml");
    std::fs::write(folder.path().join("configurator.yaml"), &configurator)?;
    check(
        run(),
        expect![[r#"
            ✓ budget TIME
            1 passed
            exit status: 0
        "#]],
    );
    std::fs::write(
        folder.path().join("configurator.yaml"),
        configurator.replace("{name: root}", "{name: other}"),
    )?;
    check(
        run(),
        expect![[r#"
            ! budget TIME
              Error: the Configurator team-a/disruption-budget cannot run: phase "other" names the handler "other", which the module lacks; it has: root
            0 passed, 1 error
            exit status: 3
        "#]],
    );
    Ok(())
}

#[test]
fn validate_finds_errors_in_fields_and_in_steps() {
    let specs = r#"
fine: {steps: [{name: a, waitSeconds: 1}]}
field: {steps: [{name: a, waitSecnods: 1}]}
function: {expectations: {allOf: [{function: Redy}]}}
expression: {expectations: {allOf: [{function: CEL, params: {expression: "1 +"}}]}}
fault: {steps: [{name: a, fault: {configurators: [c], target: http, do: watch-cut}}]}
"#;
    let folder = Folder::new().with_tests("IntegrationTest", specs);
    check(
        folder.program("validate suite.yaml"),
        expect![[r#"
            ✗ suite.yaml expression
              expectations: invalid params of CEL: ERROR: <input>:1:4: Syntax error: mismatched input '<EOF>' expecting {'[', '{', '(', '.', '-', '!', 'true', 'false', 'null', NUM_FLOAT, NUM_INT, NUM_UINT, STRING, BYTES, IDENTIFIER}
              | 1 +
              | ...^
            ✗ suite.yaml fault
              spec.steps[0].fault: Invalid value: watch-cut and stale-read need the target kubernetes
            ✗ suite.yaml field
              spec.steps[0].waitSecnods: unknown field
            ✓ suite.yaml fine
            ✗ suite.yaml function
              expectations: unknown function "Redy"; docs/how-to/testing.md lists the functions
            exit status: 1
        "#]],
    );
}

#[test]
fn validate_finds_errors_in_a_load_test() {
    let specs = r#"
fine: {TARGET, durationSeconds: 1}
field: {TARGET, durationSecnods: 1}
extractor: {TARGET, workload: {envInjection: [{name: HOST, extract: {function: FeldPath, params: {path: spec.host}}}]}}
metric: {TARGET, load: {manifest: {$Map, metadata: {name: m}}, stages: [{qps: 1, seconds: 1}], thresholds: [{metric: latency, max: 1}]}}
"#;
    let target = "target: {resource: {manifest: {$Map, metadata: {name: a}}}}";
    let folder = Folder::new().with_tests("LoadTest", &specs.replace("TARGET", target));
    check(
        folder.program("validate suite.yaml"),
        expect![[r#"
            ✗ suite.yaml extractor
              unknown variant `FeldPath`, expected one of `FieldPath`, `ClusterID`, `ClusterVIP`, `ClusterClientPort`, `ClusterNodeIP`, `ClusterNodeURL`
            ✗ suite.yaml field
              spec.durationSecnods: unknown field
            ✓ suite.yaml fine
            ✗ suite.yaml metric
              load: unknown metric "latency"; docs/how-to/load-testing.md lists the metrics
            exit status: 1
        "#]],
    );
}

#[test]
fn a_terminal_shows_the_running_step() {
    let specs = "slow: {steps: [{name: the-long-wait, waitSeconds: 1}]}";
    let folder = Folder::new().with_tests("IntegrationTest", specs);
    let arguments = "suite.yaml --on embedded --no-workloads";
    assert!(!masked_output(folder.test(arguments)).contains("the-long-wait"));
    // `script` runs the program on a pseudo-terminal.
    let program = configurator_tests::program::target_path("configurator");
    let line = format!(
        "stty cols 100 rows 24; {} test {arguments}",
        program.display()
    );
    let mut script = std::process::Command::new("script");
    let script = script
        .args(["-qec", &line, "/dev/null"])
        .env("TERM", "xterm")
        .current_dir(folder.path());
    let printed = String::from_utf8(script.output().unwrap().stdout).unwrap();
    assert!(
        printed.contains("the-long-wait") && printed.contains("1 passed"),
        "{printed}"
    );
}

#[test]
fn mutations_that_no_expectation_notices_are_listed() {
    let specs = r#"
copies:
  steps:
    - name: a
      resource: {manifest: {$Widget, metadata: {name: w}}}
      timeoutSeconds: 5
      expectations:
        allOf:
          - {function: FieldEquals, params: {path: data.copied, value: "yes"}, resource: {$Map, name: w}}
          - {function: RequestsMade, params: {configurator: subject, target: kubernetes, value: 2}}
          - {function: ResourceExists, resource: {apiVersion: infra.testplane.io/v1alpha1, kind: ConfigEntry, name: basic/w}}
"#;
    let folder = Folder::with_subject(&parse(SUBJECT)).with_tests("IntegrationTest", specs);
    check(
        folder.test(". --no-workloads --mutate 12"),
        expect![[r#"
            ✓ copies TIME
            survived: subject root put: doubled
            survived: subject root secret: altered at /operation/secret/name
            survived: subject root secret: doubled
            survived: subject root secret: doubled
            survived: subject root secret: altered at /operation/secret/name
            survived: subject root put: altered at /operation/config/operations/0/basic/value
            survived: subject root secret: doubled
            5 of 12 mutations of 4 requests were detected: 41 % (seed 1)
            exit status: 4
        "#]],
    );
}

#[test]
fn a_signal_cancels_the_running_test_and_starts_no_other() -> anyhow::Result<()> {
    let specs = r#"
a: {steps: [{name: a, resource: {manifest: {$Map, metadata: {name: a}}}}]}
b: {steps: [{name: wait, waitSeconds: 500}], finally: [{name: last, resource: {manifest: {$Map, metadata: {name: a}}}}]}
c: {steps: [{name: wait, waitSeconds: 500}]}
"#;
    let folder = Folder::new().with_tests("IntegrationTest", specs);
    let mut program = folder
        .test("suite.yaml --on embedded --no-workloads --record runs --json report.json")
        .start()?;
    program.until_printed("✓ a")?;
    program.signal("INT")?;
    assert_eq!(program.wait_for_exit()?.code(), Some(4));
    // The signal may arrive before the second test starts.
    for test in folder
        .json("report.json")
        .as_array()
        .unwrap()
        .iter()
        .skip(1)
    {
        assert_eq!(test["name"], "b");
        assert_eq!(test["status"]["finally"][0]["state"], "Succeeded");
    }
    Ok(())
}

#[test]
fn a_virtual_test_sees_the_events_of_the_same_instant() {
    let specs = r#"
same-instant:
  steps:
    - {name: first, resource: {manifest: {$Map, metadata: {name: a}}}}
    - name: second
      resource: {selector: {apiVersion: infra.testplane.io/v1alpha1, kind: IntegrationTest, name: same-instant}}
      expectations: {never: [{function: EventSeen, params: {reason: StepStarted, message: first}}]}
"#;
    let folder = Folder::new().with_tests("IntegrationTest", specs);
    let program = folder.test("suite.yaml --no-workloads --json report.json");
    program.fails().unwrap();
    let status = &folder.json("report.json")[0]["status"];
    assert_eq!(status["verdict"], "Failed", "{status:#}");
    assert!(status["artifacts"].to_string().contains("StepStarted"));
}
