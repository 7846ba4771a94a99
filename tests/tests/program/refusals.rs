//! Conditions under which the program refuses to start. It must leave everything unchanged.

use std::os::unix::fs::PermissionsExt as _;

use anyhow::Result;
use configurator_tests::program::Program;
use expect_test::{Expect, expect};

use crate::sandbox::{STORES, Sandbox};

/// Checks that the program fails with exit code 1 and this message, and prints nothing else.
#[track_caller]
fn check_refused(program: Program, expected: Expect) {
    check_refused_with(program, |text| text, expected);
}

#[track_caller]
fn check_refused_with(program: Program, normalize: impl Fn(String) -> String, expected: Expect) {
    let output = program.output().unwrap();
    assert_eq!(output.status.code(), Some(1), "{output:?}");
    assert_eq!(String::from_utf8(output.stdout).unwrap(), "");
    expected.assert_eq(&normalize(String::from_utf8(output.stderr).unwrap()));
}

#[test]
fn a_port_in_use_is_reported_and_the_data_is_unchanged() -> Result<()> {
    let sandbox = Sandbox::new()?;
    sandbox.settle()?;
    let before = sandbox.revisions()?;
    let taken = std::net::TcpListener::bind("127.0.0.1:0")?;
    let port = taken.local_addr()?.port().to_string();
    let mask_port = |text: String| text.replace(&port, "PORT");
    check_refused_with(
        sandbox
            .host("-f shop.yaml --listen")
            .arg(format!("127.0.0.1:{port}")),
        mask_port,
        expect![[r#"
            error: port PORT of 127.0.0.1 is in use by another program. Stop it, or choose another port
        "#]],
    );
    check_refused_with(
        sandbox
            .host("-f shop.yaml --metrics-listen")
            .arg(format!("127.0.0.1:{port}")),
        mask_port,
        expect![[r#"
            error: cannot serve metrics and health at 127.0.0.1:PORT: Address already in use (os error 98). Choose another address with --metrics-listen
        "#]],
    );
    assert_eq!(sandbox.revisions()?, before);
    Ok(())
}

#[test]
fn a_non_loopback_address_is_refused() -> Result<()> {
    let sandbox = Sandbox::new()?;
    check_refused(
        sandbox.host("--listen 0.0.0.0:0"),
        expect![[r#"
        error: 0.0.0.0:0 is not a loopback address. This API serves only local clients: use 127.0.0.1 or [::1]
    "#]],
    );
    check_refused(
        sandbox.host("--listen [::]:6480"),
        expect![[r#"
        error: [::]:6480 is not a loopback address. This API serves only local clients: use 127.0.0.1 or [::1]
    "#]],
    );
    let output = sandbox.host("--listen localhost:6480").output()?;
    assert_eq!(output.status.code(), Some(2));
    expect![[r#"
        error: invalid value 'localhost:6480' for '--listen <ADDR>': invalid socket address syntax

        For more information, try '--help'.
    "#]]
    .assert_eq(&String::from_utf8(output.stderr)?);
    Ok(())
}

/// Damages each store in turn and returns the program's errors.
fn errors_after_damage(sandbox: &Sandbox, damage: impl Fn(&mut Vec<u8>)) -> Result<String> {
    let mut error_output = String::new();
    for store in STORES {
        let file = sandbox.path("data").join(store);
        let good = std::fs::read(&file)?;
        let mut bad = good.clone();
        damage(&mut bad);
        std::fs::write(&file, &bad)?;
        let output = sandbox
            .host("-f pod-config.yaml -f shop.yaml --until-settled")
            .output()?;
        assert_eq!(output.status.code(), Some(1), "{output:?}");
        assert!(output.stdout.is_empty(), "{output:?}");
        error_output += &String::from_utf8(output.stderr)?;
        assert!(std::fs::read(&file)? == bad, "{store} was changed");
        std::fs::write(&file, &good)?;
    }
    Ok(without_numbers(&error_output))
}

/// Masks numbers, because a file's size depends on what was stored before.
fn without_numbers(text: &str) -> String {
    let words = text.split_inclusive(['=', ',', ' ', '.']).map(|word| {
        let end = word.trim_start_matches(|letter: char| letter.is_ascii_digit());
        if end.len() < word.len() {
            format!("N{end}")
        } else {
            word.to_owned()
        }
    });
    words.collect()
}

#[test]
fn a_damaged_file_is_reported_with_a_remedy_and_left_unchanged() -> Result<()> {
    let sandbox = Sandbox::new()?;
    sandbox.settle()?;
    let garbage = |bytes: &mut Vec<u8>| *bytes = b"no store at all\n".repeat(4096);
    expect![[r#"
        error: data/cluster.redb is damaged or is not a store file: I/O error: Not a redb database: magic number mismatch. Restore it from a backup, or move it elsewhere to start with an empty store
        error: data/config.redb is damaged or is not a store file: I/O error: Not a redb database: magic number mismatch. Restore it from a backup, or move it elsewhere to start with an empty store
        error: data/secrets.redb is damaged or is not a store file: I/O error: Not a redb database: magic number mismatch. Restore it from a backup, or move it elsewhere to start with an empty store
    "#]].assert_eq(&errors_after_damage(&sandbox, garbage)?);
    let halved = |bytes: &mut Vec<u8>| bytes.truncate(bytes.len() / 2 / 4096 * 4096);
    expect![[r#"
        error: data/cluster.redb is damaged or is not a store file: DB corrupted: File truncated below stored layout: file_len=N, layout_len=N. Restore it from a backup, or move it elsewhere to start with an empty store
        error: data/config.redb is damaged or is not a store file: DB corrupted: File truncated below stored layout: file_len=N, layout_len=N. Restore it from a backup, or move it elsewhere to start with an empty store
        error: data/secrets.redb is damaged or is not a store file: DB corrupted: File truncated below stored layout: file_len=N, layout_len=N. Restore it from a backup, or move it elsewhere to start with an empty store
    "#]].assert_eq(&errors_after_damage(&sandbox, halved)?);
    // Keep the header and corrupt everything after it.
    let flipped = |bytes: &mut Vec<u8>| bytes.iter_mut().skip(4096).for_each(|byte| *byte ^= 0xff);
    expect![[r#"
        error: data/cluster.redb is damaged or is not a store file: internal error: entered unreachable code. Restore it from a backup, or move it elsewhere to start with an empty store
        error: data/config.redb is damaged or is not a store file: internal error: entered unreachable code. Restore it from a backup, or move it elsewhere to start with an empty store
        error: data/secrets.redb is damaged or is not a store file: internal error: entered unreachable code. Restore it from a backup, or move it elsewhere to start with an empty store
    "#]].assert_eq(&errors_after_damage(&sandbox, flipped)?);
    sandbox.settle()?;
    Ok(())
}

#[test]
fn a_data_folder_belongs_to_one_host_at_a_time() -> Result<()> {
    let sandbox = Sandbox::new()?;
    let mut first = sandbox.host("-f pod-config.yaml -f shop.yaml").start()?;
    first.until_printed("processed all ")?;
    check_refused(
        sandbox.host(""),
        expect![[r#"
        error: data/config.redb is in use by another process. Stop it, or choose another data folder
    "#]],
    );
    first.signal("TERM")?;
    assert!(first.wait_for_exit()?.success());
    sandbox.settle()?;
    Ok(())
}

#[test]
fn a_data_folder_that_cannot_be_created_or_written_is_reported() -> Result<()> {
    let sandbox = Sandbox::new()?;
    sandbox.write("file", "")?;
    let run = |folder: &str| {
        sandbox
            .program("run", "--until-settled --data-dir")
            .arg(folder)
    };
    check_refused(
        run("file"),
        expect![[r#"
        error: cannot create the data folder file: File exists (os error 17)
    "#]],
    );
    check_refused(
        run("file/data"),
        expect![[r#"
        error: cannot create the data folder file/data: Not a directory (os error 20)
    "#]],
    );
    std::fs::create_dir_all(sandbox.path("odd/config.redb"))?;
    check_refused(
        run("odd"),
        expect![[r#"
        error: cannot open odd/config.redb: Is a directory (os error 21). Check that its folder exists, is writable and has space left
    "#]],
    );
    let closed = sandbox.path("closed");
    std::fs::create_dir(&closed)?;
    std::fs::set_permissions(&closed, std::fs::Permissions::from_mode(0o500))?;
    // Root can write to any folder, unless it gives up that capability.
    let setup =
        r#"[ $EUID != 0 ] || exec setpriv --bounding-set=-dac_override --inh-caps=-all "$0" "$@""#;
    let unprivileged = Program::with_shell_setup(setup, "run").folder(&sandbox.path(""));
    check_refused(
        unprivileged.args("--until-settled --data-dir closed"),
        expect![[r#"
        error: cannot write closed/format-version: Permission denied (os error 13). Check that its folder is writable and has space left
    "#]],
    );
    Ok(())
}

#[test]
fn the_data_folder_is_accessible_only_to_its_owner() -> Result<()> {
    let sandbox = Sandbox::new()?;
    sandbox
        .host("--listen 127.0.0.1:0 --until-settled")
        .succeeds()?;
    let mode = |name: &str| -> Result<u32> {
        Ok(std::fs::metadata(sandbox.path(name))?.permissions().mode() & 0o777)
    };
    assert_eq!(format!("{:o}", mode("data")?), "700");
    assert_eq!(format!("{:o}", mode("data/kubeconfig")?), "600");
    Ok(())
}

#[test]
fn a_wrong_secret_store_key_is_refused() -> Result<()> {
    let sandbox = Sandbox::new()?;
    sandbox.settle()?;
    let before = sandbox.revisions()?;
    let other = "//////////////////////////////////////////8=";
    check_refused(
        sandbox.host("").env("CONFIGURATOR_SECRET_KEY", other),
        expect![[r#"
            error: data/secrets.redb was encrypted with another key; provide the original key
        "#]],
    );
    check_refused(
        sandbox.host("").env("CONFIGURATOR_SECRET_KEY", "hello"),
        expect![[r#"
            error: the key of the secret store from the setting secret_key is not 32 bytes in Base64; generate one with `head -c 32 /dev/urandom | base64`
        "#]],
    );
    sandbox.write("open.key", other)?;
    check_refused(
        sandbox
            .host("--secret-key-file open.key")
            .without_env("CONFIGURATOR_SECRET_KEY"),
        expect![[r#"
            error: open.key is readable by other users; restrict it with `chmod 600 open.key`
        "#]],
    );
    assert_eq!(sandbox.revisions()?, before);
    Ok(())
}

#[test]
fn a_missing_secret_store_key_is_generated_and_reused() -> Result<()> {
    let sandbox = Sandbox::new()?;
    let run = || {
        sandbox
            .host("-f pod-config.yaml -f shop.yaml --secret-key-file new.key --until-settled")
            .without_env("CONFIGURATOR_SECRET_KEY")
    };
    run().succeeds()?;
    let key = sandbox.read("new.key")?;
    run().succeeds()?;
    assert_eq!(sandbox.read("new.key")?, key);
    std::fs::remove_file(sandbox.path("new.key"))?;
    check_refused(
        run(),
        expect![[r#"
            error: data/secrets.redb is encrypted with the key from new.key, which is missing; restore the key, or move the store elsewhere to start with an empty one
        "#]],
    );
    Ok(())
}

#[test]
fn a_manifest_that_is_refused_is_named_with_its_file() -> Result<()> {
    let sandbox = Sandbox::new()?;
    let manifests = [
        (
            "gone.yaml",
            None,
            expect![[r#"
            error: cannot read gone.yaml: No such file or directory (os error 2)
        "#]],
        ),
        (
            "broken.yaml",
            Some("kind: [\n"),
            expect![[r#"
                error: broken.yaml: line 1, column 7: invalid YAML: unclosed bracket '['
            "#]],
        ),
        (
            "text.yaml",
            Some("hello\n"),
            expect![[r#"
                error: text.yaml: line 1: the document is not a Kubernetes object; give each object an apiVersion and a kind
            "#]],
        ),
        (
            "typo.yaml",
            Some("{apiVersion: v1, kind: ConfigMap, metadata: {name: typo}, date: {}}"),
            expect![[r#"
                error: cannot apply ConfigMap "typo" of typo.yaml: failed to create typed patch object (/typo; /v1, Kind=ConfigMap): .date: field not declared in schema
            "#]],
        ),
        (
            "unknown.yaml",
            Some("{apiVersion: example.com/v1, kind: Widget, metadata: {name: one}}"),
            expect![[r#"
                error: cannot apply Widget "one" of unknown.yaml: the API has no kind Widget in example.com/v1
            "#]],
        ),
    ];
    for (name, text, expected) in manifests {
        if let Some(text) = text {
            sandbox.write(name, text)?;
        }
        check_refused(sandbox.host("--until-settled -f").arg(name), expected);
    }
    Ok(())
}

#[test]
fn a_limited_scope_requires_a_group_of_hosts() -> Result<()> {
    let sandbox = Sandbox::new()?;
    for flags in [
        "--namespaces a,b",
        "--selector tier=gold",
        "--selector tier=gold --shards 2 --in-cluster",
    ] {
        check_refused(
            sandbox.program("run", flags),
            expect![[r#"
                error: namespaces, selector: these settings require sharding, because hosts claim their Configurators with Leases; set sharding.shards, and set sharding.name to a name for the hosts with this scope
            "#]],
        );
    }
    check_refused(
        sandbox.program("run", "--selector").arg("tier in gold"),
        expect![[r#"
            error: selector "tier in gold": unable to parse requirement: found 'gold' expected: '('
        "#]],
    );
    Ok(())
}

#[test]
fn invalid_settings_of_the_cluster_store_are_refused() -> Result<()> {
    let sandbox = Sandbox::new()?;
    for (flags, message) in [
        ("--cluster-store", "the cluster store requires a cluster"),
        (
            "--in-cluster --cluster-store-namespace a/b",
            "\"a/b\" is invalid",
        ),
        (
            "--in-cluster --cluster-store --shards 2 --data-dir data",
            "requires a shared config store",
        ),
    ] {
        let printed = sandbox.program("run", flags).fails()?;
        assert!(printed.contains(message), "{printed}");
    }
    Ok(())
}

#[test]
fn sharding_requires_a_cluster_and_shared_stores() -> Result<()> {
    let sandbox = Sandbox::new()?;
    check_refused(
        sandbox.program("run", "--shards 2"),
        expect![[r#"
            error: sharding.shards: sharding requires a cluster; pass --kubeconfig or --in-cluster
        "#]],
    );
    check_refused(
        sandbox.program("run", "--shards 2 --in-cluster --cluster-store=false"),
        expect![[r#"
            error: sharding.shards: sharding requires a shared config store; pass --etcd-endpoint, or --cluster-store without --data-dir
        "#]],
    );
    let with_etcd = || {
        sandbox.program(
            "run",
            "--shards 2 --in-cluster --etcd-endpoint https://127.0.0.1:1",
        )
    };
    check_refused(
        with_etcd(),
        expect![[r#"
            error: sharding.shards: sharding requires a shared secret store, but the embedded store belongs to one host. Each host would generate its own secrets and reject the states that other hosts sealed; set vault.addresses and vault.auth, or pass --cluster-store
        "#]],
    );
    let error_output = with_etcd()
        .env("CONFIGURATOR_VAULT__ADDRESSES", "https://127.0.0.1:1")
        .env("CONFIGURATOR_VAULT__AUTH__METHOD", "token")
        .env("CONFIGURATOR_VAULT__AUTH__TOKEN", "t")
        .fails()?;
    assert!(
        error_output.contains("not running in a Pod with a service account"),
        "{error_output}"
    );
    Ok(())
}
