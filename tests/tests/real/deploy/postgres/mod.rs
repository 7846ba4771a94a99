//! `examples/postgres` with a real API server, PostgreSQL and SeaweedFS.

mod clients;
mod crashes;
mod scene;

use anyhow::Result;
use configurator_tests::controlplane::{ControlPlane, ControlPlaneOptions};
use configurator_tests::program::Program;
use serde_json::json;

use self::clients::{download, sql, sql_as};
use self::scene::Scene;
use super::cluster::file;

const SUPERUSER: &str = "shop-postgres-login";
const WEB: &str = "shop-web-login";

#[test]
fn the_scenarios_pass() -> Result<()> {
    let output = Program::new("simulate")
        .arg(file("examples/postgres"))
        .output()?;
    assert!(output.status.success(), "{output:?}");
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn users_and_databases_follow_the_spec_and_keep_their_data() -> Result<()> {
    const ODD: &str = r#"a'; "b" \echo :now $$ %s `c` --"#;
    let scene = Scene::start().await?;
    let info = &scene.cluster.info;
    let sample = scene.get("postgres/shop")["spec"].take();
    scene.patch(
        "postgres/shop",
        &json!({"spec": {
            "users": [sample["users"][0], {"name": ODD, "secretName": "odd-login"}],
            "databases": [sample["databases"][0], {"name": ODD, "owner": ODD}],
        }}),
    );
    scene.until_ready("True", "");
    let (odd, web) = (scene.login("odd-login"), scene.login(WEB));
    sql_as(
        info,
        (ODD, &odd.password),
        ODD,
        "CREATE TABLE kept AS SELECT 7",
    )
    .unwrap();
    let foreign = sql_as(info, (ODD, &odd.password), "orders", "");
    assert!(foreign.unwrap_err().contains("permission denied"));

    // A run without work changes nothing.
    let versions = || {
        let rows = "SELECT xmin FROM pg_authid; SELECT xmin FROM pg_database; SELECT xmin FROM pg_shdescription";
        let backup = scene.get("postgres/shop")["status"]["lastBackup"].take();
        (
            sql(info, "postgres", rows),
            scene.get("secrets,services,statefulsets"),
            backup,
        )
    };
    let before = versions();
    scene.run_again();
    scene.until_ready("True", "");
    assert_eq!(versions(), before);

    // The statement with the new password fails.
    sql(
        info,
        "postgres",
        "ALTER ROLE postgres SET default_transaction_read_only = on",
    );
    scene.make_rotation_due(WEB);
    scene.until_ready("False", "cannot execute ALTER ROLE");
    assert!(scene.accepts("web", &scene.login(WEB).password));
    sql(
        info,
        "postgres",
        "BEGIN READ WRITE; ALTER ROLE postgres RESET ALL; COMMIT",
    );
    scene.run_again();
    let web = scene.until_rotated(WEB, &web);

    sql(info, "postgres", "ALTER ROLE web PASSWORD 'by hand'");
    scene.patch("postgres/shop", &json!({"spec": sample}));
    scene.until_ready("True", "");
    assert!(scene.accepts("web", &web.password));
    assert!(!scene.accepts(ODD, &odd.password));
    assert_eq!(sql(info, ODD, "TABLE kept"), "7\n");

    scene.cluster.kubectl(&format!("delete secret {WEB}"), "");
    scene.until("a new Secret works", || {
        let new = scene.login(WEB).password;
        !new.is_empty() && scene.accepts("web", &new)
    });

    scene
        .cluster
        .kubectl("delete postgres shop --timeout=90s", "");
    assert!(scene.get("statefulset/shop-postgres").is_null());
    let claim = scene.get("pvc/data-shop-postgres-0")["metadata"].take();
    assert!(claim.is_object() && claim["deletionTimestamp"].is_null());
    assert!(!scene.has_diverged_at("send#query")? && !scene.has_diverged_at("send#script")?);
    scene.finish()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn backups_are_signed_complete_and_restorable() -> Result<()> {
    let scene = Scene::start().await?;
    let info = &scene.cluster.info;
    let store = info.s3.as_ref().unwrap();
    let last = || scene.get("postgres/shop")["status"]["lastBackup"].take();
    let make_due = || {
        scene.until("a backup is due", || {
            let status = json!({"status": {"lastBackup": {"time": "2020-01-01T00:00:00Z"}}});
            let before = last();
            scene.patch("postgres/shop --subresource=status", &status);
            scene.run_again();
            // A run in progress may have restored the status.
            scene.until_observed();
            last() != before
        });
    };

    // This dump is just below the limit.
    let rows = "SELECT n, repeat(md5(n::text), 32) FROM generate_series(1, 8000) n";
    sql(info, "orders", &format!("CREATE TABLE items AS {rows}"));
    make_due();
    scene.until_ready("True", "");
    let backup = last();
    let key = backup["key"].as_str().unwrap();
    assert!(
        download(info, key, None)
            .unwrap_err()
            .contains("AccessDenied")
    );
    assert!(
        download(info, key, Some("wrong"))
            .unwrap_err()
            .contains("SignatureDoesNotMatch")
    );
    let dump = download(info, key, Some(&store.secret_key)).unwrap();
    assert_eq!(backup["bytes"], dump.len());
    assert!(!dump.contains("SCRAM-SHA-256"));
    let options = ControlPlaneOptions {
        kubernetes: false,
        postgres: true,
        ..ControlPlaneOptions::API
    };
    let other = ControlPlane::start(&options).await?;
    sql(
        other.info(),
        "postgres",
        &dump.replace("CREATE ROLE postgres;", ""),
    );
    let items = |info| sql(info, "orders", "TABLE items ORDER BY n");
    assert!(items(other.info()) == items(info));

    sql(info, "orders", &format!("INSERT INTO items {rows}"));
    make_due();
    scene.until_ready("False", "exceeds 8 MiB");

    // No broken store reports a backup, or stops a rotation.
    let mut keys = scene.get("secret/shop-store");
    keys["metadata"] = json!({"name": "unlisted-store"});
    scene.cluster.kubectl("create -f -", &keys.to_string());
    keys["metadata"] = json!({"name": "wrong-store", "annotations": {"configurator.dev/allowed-urls": backup["url"]}});
    keys["stringData"] = json!({"AWS_SECRET_ACCESS_KEY": "a-key-of-another-store"});
    scene.cluster.kubectl("create -f -", &keys.to_string());
    let choose = |secret: &str| {
        scene.patch(
            "postgres/shop",
            &json!({"spec": {"backup": {"secretName": secret}}}),
        )
    };
    choose("wrong-store");
    scene.until_observed();
    sql(info, "orders", "DROP TABLE items");
    for (secret, message) in [
        ("unlisted-store", "allowed-urls"),
        ("wrong-store", "PUT with 403"),
        ("missing-store", "missing-store"),
        ("beyond-the-policy", "beyond-the-policy"),
    ] {
        choose(secret);
        scene.until_ready("False", message);
        let old = scene.login(WEB);
        scene.make_rotation_due(WEB);
        scene.until_rotated(WEB, &old);
        assert_eq!(last()["key"], key);
    }
    choose("shop-store");
    scene.until_ready("True", "");
    assert_ne!(last()["key"], key);
    // Without the dump, the repeated call uploads nothing.
    assert!(scene.has_diverged_at("send#PUT")?);
    scene.finish()
}
