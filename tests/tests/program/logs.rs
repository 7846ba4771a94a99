//! Logging: one line per run, in a human-readable or machine-readable format.

use anyhow::Result;
use configurator_tests::program::SECRET_KEY;
use configurator_tests::shell;
use expect_test::expect;
use serde_json::Value;

use crate::sandbox::{Sandbox, mask_digests, mask_durations};

#[test]
fn text_logs_have_one_line_for_each_run() -> Result<()> {
    let sandbox = Sandbox::new()?;
    let output = sandbox
        .host("-f pod-config.yaml -f shop.yaml --until-settled")
        .output()?;
    assert_eq!(String::from_utf8(output.stderr)?, "");
    let text = mask_digests(&mask_durations(&String::from_utf8(output.stdout)?));
    // The module may load before the host applies the last object, and two runs are concurrent.
    let mut lines: Vec<&str> = text.lines().collect();
    lines.sort_unstable();
    expect![[r#"
        4 objects applied
        … pod-config loads pod_config.wasm
        ▶ pod-config runs DIGEST
        ● pod-config processed all 2 objects
        ✓ pod-config shop/web-1 Added root: 2 requests → write: 3 requests TIME
        ✓ pod-config shop/web-2 Added root: 2 requests → write: 3 requests TIME"#]]
    .assert_eq(&lines.join("\n"));
    Ok(())
}

#[test]
fn json_logs_have_exactly_one_object_on_each_line() -> Result<()> {
    let sandbox = Sandbox::new()?;
    let output = sandbox
        .host("-f pod-config.yaml -f shop.yaml --listen 127.0.0.1:0 --metrics-listen 127.0.0.1:0 --until-settled --log-format json")
        .output()?;
    assert_eq!(String::from_utf8(output.stderr)?, "");
    let lines: Vec<Value> = String::from_utf8(output.stdout)?
        .lines()
        .map(serde_json::from_str)
        .collect::<Result<_, _>>()?;
    let text = |line: &Value, field: &str| line[field].as_str().unwrap_or_default().to_owned();
    let mut runs: Vec<String> = lines
        .iter()
        .filter(|line| line["message"] == "a run ended")
        .map(|line| {
            assert_eq!(text(line, "run").len(), 32, "{line}");
            ["level", "configurator", "object", "outcome", "cause"]
                .map(|field| text(line, field))
                .join(" ")
        })
        .collect();
    runs.sort_unstable();
    expect![[r#"
        INFO pod-config shop/web-1 succeeded added
        INFO pod-config shop/web-2 succeeded added"#]]
    .assert_eq(&runs.join("\n"));
    let mut messages: Vec<String> = lines.iter().map(|line| text(line, "message")).collect();
    messages.sort_unstable();
    messages.dedup();
    expect![[r#"
        a run ended
        every object has been processed
        started
        the embedded API is served"#]]
    .assert_eq(&messages.join("\n"));
    assert!(lines.iter().all(|line| line["timestamp"].is_string()));
    Ok(())
}

#[test]
fn handlers_cannot_forge_lines() -> Result<()> {
    let sandbox = Sandbox::new()?;
    sandbox.write(
        "forger.yaml",
        r#"
apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: forger}
spec:
  watch: {apiVersion: v1, kind: Namespace, fieldSelector: metadata.name=default}
  module: {file: scripted.wasm}
  chain: {phases: [{name: root}]}
  parameters:
    root:
      log: "well\n2026-01-31T08:00:00Z ERROR configurator_host: forged\e[2J"
      fail: {message: "bad\n✓ forger default succeeded\r\e[2J", isFatal: true}
"#,
    )?;
    let output = sandbox.host("-f forger.yaml --until-settled").output()?;
    let printed = mask_durations(&mask_digests(&String::from_utf8(output.stdout)?));
    let logged = String::from_utf8(output.stderr)?;
    let mut lines: Vec<&str> = printed.lines().collect();
    lines.sort_unstable();
    expect![[r#"
        1 object applied
        … forger loads scripted.wasm
        ▶ forger runs DIGEST
        ● forger processed 1 object
        ✗ forger default Added root ResourceGeneric: bad\n✓ forger default succeeded\r\u{1b}[2J TIME"#]]
    .assert_eq(&lines.join("\n"));
    // Drop the leading timestamp and mask the run ID, which differs each time.
    let line = |line: &str| {
        let words = line.split_whitespace().skip(1);
        let words = words.map(|word| match word.starts_with("run=") {
            true => "run=RUN",
            false => word,
        });
        words.collect::<Vec<_>>().join(" ")
    };
    let lines: Vec<String> = logged.lines().map(line).collect();
    expect![[r#"
        WARN configurator::guest: well\n2026-01-31T08:00:00Z ERROR configurator_host: forged\x1b[2J configurator="forger" object="default" phase="root" run=RUN fields=""
        WARN configurator_host::worker::failures: the object has failed; the host processes it again at its next change or resync configurator=forger object=default fault=ResourceGeneric: bad\n✓ forger default succeeded\r\u{1b}[2J failures=1
        some objects are not done: forger (1 failed, 0 waiting); `configurator status` and `configurator sets list -A` say why"#]]
    .assert_eq(&lines.join("\n"));
    Ok(())
}

#[test]
fn logs_contain_no_secrets() -> Result<()> {
    let sandbox = Sandbox::new()?;
    let printed = sandbox
        .host("-f pod-config.yaml -f shop.yaml --until-settled --log-format json --log trace,wasmtime=warn,cranelift=warn,regalloc2=warn")
        .succeeds()?;
    assert!(printed.contains("\"level\":\"DEBUG\""));
    let secrets = secret_values(&sandbox)?;
    assert_eq!(secrets.len(), 2);
    for secret in secrets {
        assert!(!printed.contains(&secret), "a secret was logged");
    }
    assert!(!printed.contains(SECRET_KEY), "the key was logged");
    Ok(())
}

/// Returns the values of all secrets in a sandbox.
pub fn secret_values(sandbox: &Sandbox) -> Result<Vec<String>> {
    use configurator_sinks::secretstore::{EmbeddedSecretStore, SealingKey, SecretStore as _};
    let key = SealingKey::from_text(SECRET_KEY, "the test")?;
    let runtime = tokio::runtime::Runtime::new()?;
    runtime.block_on(async {
        let file = sandbox.path("data/secrets.redb");
        let store = EmbeddedSecretStore::open(&file, &key).await?;
        let mut values = Vec::new();
        for name in store.names().await? {
            let secret = store.get(&name).await?.unwrap();
            values.push(secret.value.as_str().trim_matches('"').to_owned());
        }
        Ok(values)
    })
}

#[test]
fn no_color_turns_off_the_colors_of_the_log_on_a_terminal() -> Result<()> {
    let sandbox = Sandbox::new()?;
    let has_colors = |environment: &str| {
        let host =
            "configurator run --modules modules -f pod-config.yaml --until-settled --log info";
        let script = format!("env {environment} TERM=xterm script -qec '{host}' /dev/null");
        let printed = shell::run(sandbox.folder(), &script)?;
        assert!(printed.contains("INFO"), "{printed}");
        anyhow::Ok(printed.contains("\x1b[32m"))
    };
    assert!(has_colors("-u NO_COLOR")?);
    assert!(!has_colors("NO_COLOR=1")?);
    Ok(())
}
