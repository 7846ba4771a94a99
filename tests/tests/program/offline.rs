//! Subcommands that need no host: `inspect` and `validate`.

use anyhow::Result;
use expect_test::expect;

use crate::sandbox::Sandbox;

#[test]
fn inspect_shows_what_a_module_offers() -> Result<()> {
    let sandbox = Sandbox::new()?;
    let printed = sandbox
        .program("inspect", "modules/pod_config.wasm")
        .succeeds()?;
    // The producer version, digest and size depend on the build.
    let lines: Vec<&str> = printed.lines().skip(3).collect();
    assert!(
        printed.starts_with("made by wit-component ") && printed.contains("\ndigest  sha256:"),
        "{printed}"
    );
    expect![[r#"
        world   configurator:handler@0.1.0
        imports configurator:handler/log@0.1.0, configurator:handler/types@0.1.0, configurator:handler/requests@0.1.0, configurator:handler/desired@0.1.0
        random  Fresh: new secure numbers in each run of a chain, unless spec.secureRandom overrides it
        handlers
          root (one object) Requests the Pod's Node, Namespace, workload and stored configuration.
          write-config (one object) Writes the Pod's effective configuration, its secret and its ConfigMap.
          cleanup (one object) Requests the stored configuration of a deleted Pod.
          delete-config (one object) Deletes the stored configuration of a deleted Pod."#]].assert_eq(&lines.join("\n"));
    Ok(())
}

#[test]
fn inspect_explains_why_a_file_is_an_invalid_module() -> Result<()> {
    let sandbox = Sandbox::new()?;
    std::fs::write(sandbox.path("core.wasm"), b"\0asm\x01\0\0\0")?;
    sandbox.write("script.wasm", "#!/bin/sh\n")?;
    sandbox.write("empty.wasm", "")?;
    sandbox.write("text.wat", "(component)\n")?;
    let module = std::fs::read(sandbox.path("modules/rust_hello.wasm"))?;
    std::fs::write(sandbox.path("half.wasm"), &module[..module.len() / 2])?;
    let mut error_output = String::new();
    for name in [
        "core.wasm",
        "script.wasm",
        "empty.wasm",
        "text.wat",
        "gone.wasm",
    ] {
        error_output += &sandbox.program("inspect", name).fails()?;
    }
    expect![[r#"
        error: core.wasm is a core WebAssembly module, not a component. Convert it with `wasm-tools component new`
        error: script.wasm is not a WebAssembly file: it does not begin with \0asm. A module is a component of the world configurator:handler/configurator@0.1.0
        error: empty.wasm is not a WebAssembly file: it is empty. A module is a component of the world configurator:handler/configurator@0.1.0
        error: text.wat is not a WebAssembly file: it seems to be WebAssembly text; convert it with `wasm-tools parse`. A module is a component of the world configurator:handler/configurator@0.1.0
        error: cannot read gone.wasm: No such file or directory (os error 2)
    "#]].assert_eq(&error_output);
    let half = sandbox.program("inspect", "half.wasm").fails()?;
    assert!(
        half.starts_with("error: half.wasm is not a valid component: "),
        "{half}"
    );
    Ok(())
}

#[test]
fn validate_accepts_what_the_host_would_run() -> Result<()> {
    let sandbox = Sandbox::new()?;
    let hello =
        configurator_tests::guests::workspace().join("examples/rust-hello/configurator.yaml");
    std::fs::copy(hello, sandbox.path("rust-hello.yaml"))?;
    expect![[r#"
        ✓ pod-config.yaml pod-config
        ✓ rust-hello.yaml rust-hello
    "#]]
    .assert_eq(
        &sandbox
            .program(
                "validate",
                "pod-config.yaml rust-hello.yaml --modules modules",
            )
            .succeeds()?,
    );
    Ok(())
}

#[test]
fn validate_reports_every_error_with_its_location() -> Result<()> {
    let sandbox = Sandbox::new()?;
    let good = sandbox.read("pod-config.yaml")?;
    let cases = [
        (
            "phases:",
            "pases:",
            expect![[r#"
                ✗ wrong.yaml pod-config
                  spec.chain.pases: unknown field
                  spec.deletion.pases: unknown field
                  spec.chain.phases: Required value
            "#]],
        ),
        (
            "verbs: [apply]",
            "verbs: [aply]",
            expect![[r#"
                ✗ wrong.yaml pod-config
                  spec.capabilities.kubernetes[3].verbs[0]: Unsupported value: "aply": supported values: "get", "list", "patch", "delete", "create", "replace", "apply", "watch"
            "#]],
        ),
        (
            "handler: write-config",
            "handler: rite-config",
            expect![[r#"
                ✗ wrong.yaml pod-config
                  phase "write" names the handler "rite-config", which the module lacks; it has: root, write-config, cleanup, delete-config
            "#]],
        ),
        (
            "{file: pod_config.wasm}",
            "{file: gone.wasm}",
            expect![[r#"
                ✗ wrong.yaml pod-config
                  spec.module: the module gone.wasm cannot be read: No such file or directory (os error 2)
            "#]],
        ),
        (
            "{file: pod_config.wasm}",
            "{file: ../pod_config.wasm}",
            expect![[r#"
                ✗ wrong.yaml pod-config
                  spec.module: module.file "../pod_config.wasm" must be a plain relative path inside the module folder
            "#]],
        ),
        (
            "by: Ledger",
            "by: Finalizer",
            expect![[r#"
                ✗ wrong.yaml pod-config
                  spec.deletion.by: Invalid value: the host never places a finalizer on Pods, Nodes or Namespaces: use deletion.by: Ledger
            "#]],
        ),
    ];
    for (right, wrong, expected) in cases {
        sandbox.write("wrong.yaml", &good.replace(right, wrong))?;
        let program = sandbox.program("validate", "wrong.yaml --modules modules");
        let output = program.output()?;
        assert_eq!(output.status.code(), Some(1), "{output:?}");
        assert!(output.stderr.is_empty(), "{output:?}");
        expected.assert_eq(&String::from_utf8(output.stdout)?);
    }
    // Only a host checks a remote module.
    let remote = good.replace(
        "{file: pod_config.wasm}",
        "{oci: {reference: '127.0.0.1:0/team/pod-config:1'}}",
    );
    sandbox.write("elsewhere.yaml", &remote)?;
    expect![[r#"
        ✓ elsewhere.yaml pod-config without its module, which is not a local file
    "#]]
    .assert_eq(&sandbox.program("validate", "elsewhere.yaml").succeeds()?);
    sandbox.write("configurator.yaml", &remote)?;
    let folder = sandbox.folder().canonicalize()?.display().to_string();
    let error_output = sandbox
        .program("dev", ".")
        .fails()?
        .replace(&folder, "FOLDER");
    expect![[r#"
        error: FOLDER/configurator.yaml: spec.module must be `{file: …}` or `{source: …}` without a digest, because `dev` runs the module that you edit. Use a separate manifest for other module sources
    "#]]
    .assert_eq(&error_output);
    // Validate an invalid manifest together with a valid one.
    let both = sandbox.program("validate", "pod-config.yaml wrong.yaml --modules modules");
    expect![[r#"
        ✓ pod-config.yaml pod-config
        ✗ wrong.yaml pod-config
          spec.deletion.by: Invalid value: the host never places a finalizer on Pods, Nodes or Namespaces: use deletion.by: Ledger
    "#]].assert_eq(&both.fails()?);
    expect![[r#"
        error: these files contain no Configurator, Flow, Command, ConfiguratorPolicy or test
    "#]]
    .assert_eq(&sandbox.program("validate", "shop.yaml").fails()?);
    Ok(())
}

#[test]
fn validate_checks_a_configurator_policy() -> Result<()> {
    let sandbox = Sandbox::new()?;
    let valid = "apiVersion: configurator.dev/v1alpha1
kind: ConfiguratorPolicy
metadata: {name: teams}
spec: {weight: 2, namespaceSelector: {matchExpressions: [{key: team, operator: Exists}]}}
";
    sandbox.write("valid.yaml", valid)?;
    sandbox.write("field.yaml", &valid.replace("weight", "share"))?;
    sandbox.write("operator.yaml", &valid.replace("Exists", "Has"))?;
    let mut printed = sandbox.program("validate", "valid.yaml").succeeds()?;
    printed += &sandbox
        .program("validate", "field.yaml operator.yaml")
        .fails()?;
    expect![[r#"
        ✓ valid.yaml teams
        ✗ field.yaml teams
          spec.share: unknown field
        ✗ operator.yaml teams
          spec.namespaceSelector: "Has" is not an operator: use In, NotIn, Exists or DoesNotExist
    "#]]
    .assert_eq(&printed);
    Ok(())
}

#[test]
fn validate_checks_settings() -> Result<()> {
    let sandbox = Sandbox::new()?;
    let shared =
        "in_cluster = true\netcd.endpoints = [\"https://127.0.0.1:0\"]\nsharding.shards = 2\n";
    sandbox.write("settings.toml", shared)?;
    let validate = |arguments: &str| sandbox.program("validate", arguments);
    expect![[r#"
        ✗ settings.toml
          sharding.shards: sharding requires a shared secret store, but the embedded store belongs to one host. Each host would generate its own secrets and reject the states that other hosts sealed; set vault.addresses and vault.auth, or pass --cluster-store
    "#]].assert_eq(&validate("--config settings.toml").fails()?);
    expect![[r#"
        ✗ settings.toml
          sharding.shards: sharding requires a shared secret store, but the embedded store belongs to one host. Each host would generate its own secrets and reject the states that other hosts sealed; set vault.addresses and vault.auth, or pass --cluster-store
        ✓ pod-config.yaml pod-config
    "#]].assert_eq(&validate("--config settings.toml -f pod-config.yaml --modules modules").fails()?);
    let vault = "[vault]\naddresses = [\"https://127.0.0.1:0\"]\nauth = {method = \"kubernetes\", role = \"configurator\"}\n";
    sandbox.write("settings.toml", &format!("{shared}{vault}"))?;
    expect![[r#"
        ✓ settings.toml
    "#]]
    .assert_eq(&validate("--config settings.toml").succeeds()?);
    sandbox.write("settings.toml", "guest_memory = \"32Mi\"\n")?;
    expect![[r#"
        ✓ settings.toml
        ✗ pod-config.yaml pod-config
          spec.limits.memory is 64Mi, and the modules of this host have 32Mi of memory in total; lower spec.limits.memory, or raise the setting guest_memory of the host
    "#]].assert_eq(&validate("--config settings.toml pod-config.yaml --modules modules").fails()?);
    sandbox.write("settings.toml", "polcy = \"policy.yaml\"\n")?;
    let folder = sandbox.folder().canonicalize()?.display().to_string();
    let error_output = validate("--config settings.toml").fails()?;
    expect![[r#"
        ✗ settings.toml
          FOLDER/settings.toml: polcy: unknown setting; did you mean policy?
    "#]]
    .assert_eq(&error_output.replace(&folder, "FOLDER"));
    Ok(())
}

#[test]
fn validate_warns_about_endpoint_fields_that_a_ledger_loses() -> Result<()> {
    let sandbox = Sandbox::new()?;
    let manifest = "apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: dbs}
spec:
  watch: {apiVersion: v1, kind: ConfigMap}
  module:
    configMap: {namespace: default, name: dbs, key: dbs.wasm}
    digest: sha256:0000000000000000000000000000000000000000000000000000000000000000
  chain: {phases: [{name: root}]}
  deletion: {by: BY, phases: [{name: clean}]}
  endpoints: [{name: db, fromObject: {url: .data.url}}]
  capabilities: {http: [{hosts: [db.example], methods: [DELETE]}]}
";
    for by in ["Ledger", "Finalizer"] {
        sandbox.write("dbs.yaml", &manifest.replace("BY", by))?;
        let printed = sandbox.program("validate", "dbs.yaml").succeeds()?;
        let warns = printed.contains("spec.endpoints[0].fromObject: a ledger keeps no fields");
        assert_eq!(warns, by == "Ledger", "{printed}");
    }
    let plain = (manifest.split("  endpoints:").next().unwrap()).replace("BY", "Ledger");
    for (kind, allows_finalizer) in [("ConfigMap}", true), ("Pod}", false)] {
        sandbox.write("dbs.yaml", &plain.replace("ConfigMap}", kind))?;
        let printed = sandbox.program("validate", "dbs.yaml").succeeds()?;
        let warns = printed.contains("gets only its name and uid");
        assert_eq!(warns, allows_finalizer, "{printed}");
    }
    Ok(())
}
