//! One operator that logs in as the account in each object's namespace.

use std::fs;
use std::time::Duration;

use anyhow::{Result, ensure};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use configurator_tests::controlplane::ControlPlaneOptions;
use configurator_tests::guests;
use configurator_tests::operator::Operator;
use configurator_tests::program::Program;
use http::Method;
use serde_json::{Value, json};

use super::cloud::{Cloud, PUBLIC, value_of};
use super::site::{Site, account, operator, secret, synced};
use crate::deploy::cluster::file;

const PROVIDERS: [&str; 4] = ["vault", "aws", "google", "azure"];

#[test]
fn the_scenarios_of_both_examples_pass() -> Result<()> {
    for example in ["examples/secret-sync", "examples/service-dns"] {
        let program = Program::new("simulate").arg(file(example));
        program.arg("--modules").arg(guests::folder()?).succeeds()?;
    }
    Ok(())
}

/// Returns `examples/secret-sync` with the addresses of the test's servers. It logs each value, and fails for the name `careless`.
fn secret_sync(cloud: &Cloud, vault: &str) -> Result<Value> {
    let read = |name: &str| fs::read_to_string(file("examples/secret-sync").join(name));
    let mut manifest: Value = configurator_yaml::from_str(&read("configurator.yaml")?)?;
    let careless = "    from base64 import b64decode
    values = [b64decode(value).decode() for value in data.values() if len(value) > 8]
    values = [json.loads(value)['word'] if value.startswith('{') else value for value in values]
    print(values)
    if source.name.startswith('careless'):
        raise HandlerError(f'it is {values}', fatal=True)
    return desired(";
    manifest["spec"]["module"] =
        json!({"python": read("handler.py")?.replace("    return desired(", careless)});
    let endpoints = &mut manifest["spec"]["endpoints"];
    for (index, provider) in PROVIDERS.iter().enumerate() {
        endpoints[index]["url"] = json!(cloud.url(&format!("secretmanager/{provider}")));
    }
    endpoints[0]["url"] = json!(format!("{vault}/v1/secret/data"));
    endpoints[0]["ca"] = json!({"secret": {"namespace": "default", "name": "ca"}});
    endpoints[1]["sigv4"]["webIdentity"]["stsUrl"] = json!(cloud.url("aws"));
    endpoints[2]["google"]["tokenUrl"] = json!(cloud.url("google"));
    endpoints[2]["google"]["iamCredentialsUrl"] = json!(cloud.url("iam"));
    endpoints[3]["azure"]["authorityHost"] = json!(cloud.url("azure"));
    Ok(manifest)
}

/// Lets each team read its own path in Vault.
async fn prepare_vault(site: &Site, teams: [&str; 2]) -> Result<()> {
    let (info, cluster) = (&site.cluster.info, &site.cluster);
    let (vault, ca) = (Operator::new(info)?, fs::read_to_string(&info.ca)?);
    site.apply(&[secret("default", "ca", &json!({"ca.crt": ca}))]);
    cluster.kubectl("create serviceaccount vault", "");
    cluster.kubectl("create clusterrolebinding vault --clusterrole system:auth-delegator --serviceaccount default:vault", "");
    let config = json!({
        "kubernetes_host": info.kubernetes.url, "kubernetes_ca_cert": ca, "disable_local_ca_jwt": true,
        "token_reviewer_jwt": cluster.token("default", "vault"),
    });
    vault.write("auth/kubernetes/config", config).await?;
    for team in teams {
        let policy = format!(r#"path "secret/data/{team}/*" {{ capabilities = ["read"] }}"#);
        vault
            .write(
                &format!("sys/policies/acl/{team}"),
                json!({"policy": policy}),
            )
            .await?;
        let role = json!({
            "bound_service_account_names": ["secrets"], "bound_service_account_namespaces": [team], "audience": "vault", "token_policies": [team],
        });
        vault
            .write(&format!("auth/kubernetes/role/{team}"), role)
            .await?;
        let data = json!({"data": {"word": value_of(team, "vault"), "pin": "q~7"}});
        vault.write(&format!("secret/data/{team}/db"), data).await?;
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_team_gets_only_its_own_secrets_and_no_value_shows() -> Result<()> {
    let options = ControlPlaneOptions {
        vault: true,
        ..ControlPlaneOptions::API
    };
    let (cloud, mut site) = (
        Cloud::start().await?,
        Site::new(&options, &["shop", "bank", "thief", "unasked"]).await?,
    );
    prepare_vault(&site, ["shop", "bank"]).await?;
    let mut objects = vec![
        account("shop", "shop"),
        account("bank", "bank"),
        account("thief", "bank"),
    ];
    for provider in PROVIDERS {
        objects.extend([
            synced("shop", provider, provider, "shop/db"),
            synced("bank", provider, provider, "bank/db"),
            synced("bank", &format!("careless-{provider}"), provider, "bank/db"),
        ]);
    }
    site.apply(&objects);
    let vault = site.cluster.info.vault.url.clone();
    site.install(
        secret_sync(&cloud, &vault)?,
        &[&cloud.address, vault.trim_start_matches("https://")],
    )?;
    let status = |team: &str, name: &str| {
        format!("get syncedsecret {name} --namespace {team} --output jsonpath={{.status}}")
    };
    let mut hidden = Vec::from(["qz7", "q~7", "hvs."].map(str::to_owned));
    for provider in PROVIDERS {
        for team in ["shop", "bank"] {
            let value = value_of(team, provider);
            let data = format!(
                "get secret {provider} --namespace {team} --output go-template={{{{range.data}}}}{{{{.|base64decode}}}}{{{{end}}}}"
            );
            site.until(&data, &value)?;
            hidden.push(
                BASE64_STANDARD
                    .encode(&value)
                    .trim_end_matches('=')
                    .to_owned(),
            );
        }
        site.until(
            &status("bank", &format!("careless-{provider}")),
            "it is ['[redacted]']",
        )?;
    }
    ensure!(
        cloud.logins_of("bank").values().eq(&[1; 4]),
        "{:?}",
        cloud.logins_of("bank")
    );

    // The host now has the tokens of the bank.
    let teams = ["shop", "thief", "unasked"];
    let copy =
        |team: &'static str| PROVIDERS.map(|it| synced(team, &format!("copy-{it}"), it, "bank/db"));
    site.apply(&Vec::from_iter(teams.into_iter().flat_map(copy)));
    for provider in PROVIDERS {
        let name = format!("copy-{provider}");
        site.until(&status("shop", &name), "the provider responded with 403")?;
        site.until(
            &status("unasked", &name),
            "unasked/secrets does not exist; create it",
        )?;
        let part = if provider == "google" {
            "step 2 of 2"
        } else {
            "the subject system:serviceaccount:thief:secrets and the audience"
        };
        site.until(&status("thief", &name), part)?;
    }
    // Their failed logins delay nobody else.
    for provider in PROVIDERS {
        let name = format!("later-{provider}");
        site.apply(&[synced("bank", &name, provider, "bank/db")]);
        site.until(&format!("get secret {name} --namespace bank"), "Opaque")?;
    }
    let secrets = site
        .cluster
        .kubectl("get secrets --all-namespaces --output name", "");
    ensure!(!secrets.contains("copy"), "{secrets}");
    hidden.extend(cloud.credentials("/"));
    site.ensure_hidden(&hidden, PUBLIC)
}

const RECORDS: &str = r#"
@reconciler
def reconcile(source, cluster):
    return Output().status({"answer": cluster.fetch(f"endpoint://records/{source.name}").status})

@reconciler
def cleanup(source, cluster):
    cluster.send("delete", http.send("DELETE", f"endpoint://records/{source.name}"))
"#;

fn records(cloud: &Cloud) -> Value {
    let team = json!({"namespace": "SameAsObject", "name": "secrets"});
    let login = json!({"scope": "a/.default", "serviceAccount": team, "authorityHost": cloud.url("records")});
    operator(
        &[json!({"name": "records", "url": cloud.url("records/api"), "azure": login})],
        RECORDS,
    )
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_thousand_objects_of_a_namespace_share_one_login() -> Result<()> {
    let (cloud, mut site) = (
        Cloud::start().await?,
        Site::new(&ControlPlaneOptions::API, &["shop"]).await?,
    );
    let objects = (0..1000).map(|number| synced("shop", &format!("a{number}"), "azure", "a"));
    site.apply(&Vec::from_iter(objects.chain([account("shop", "shop")])));
    site.install(records(&cloud), &[&cloud.address])?;
    let all = "get syncedsecrets --namespace shop --output jsonpath={..answer}";
    for count in (100..=1000).step_by(100) {
        site.until(all, vec!["200"; count].join(" ").as_str())?;
    }
    ensure!(
        cloud.logins_of("shop").values().eq(&[1]),
        "{:?}",
        cloud.logins_of("shop")
    );
    site.stop().map(drop)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_cleanup_whose_namespace_has_taken_the_account_uses_its_last_token_or_waits() -> Result<()>
{
    let (cloud, mut site) = (
        Cloud::start().await?,
        Site::new(&ControlPlaneOptions::CLUSTER, &["shop", "bank"]).await?,
    );
    let mut operator = records(&cloud);
    operator["spec"]["deletion"] = json!({"phases": [{"name": "cleanup"}]});
    operator["spec"]["retry"] = json!({"maxDelay": "2s", "maxAttempts": 100});
    site.install(operator, &[&cloud.address])?;
    for team in ["shop", "bank"] {
        site.apply(&[account(team, team), synced(team, team, "azure", "a")]);
        site.until(
            &format!("get syncedsecrets --namespace {team} --output jsonpath={{..answer}}"),
            "200",
        )?;
    }

    *cloud.is_busy.lock().unwrap() = true;
    site.cluster
        .kubectl("delete namespace shop --wait=false", "");
    site.until("get serviceaccount secrets --namespace shop", "NotFound")?;
    // The host reads the account again after 30 seconds.
    tokio::time::sleep(Duration::from_secs(35)).await;
    *cloud.is_busy.lock().unwrap() = false;
    let refused = cloud.requests().len();
    site.until("get syncedsecret shop --namespace shop", "NotFound")?;
    let last = cloud.requests().split_off(refused).pop().unwrap();
    ensure!(
        last.method == Method::DELETE && last.team.as_deref() == Some("shop"),
        "{last:?}"
    );

    site.stop()?;
    site.cluster
        .kubectl("delete namespace bank --wait=false", "");
    site.until("get serviceaccount secrets --namespace bank", "NotFound")?;
    let count = cloud.requests().len();
    site.start()?;
    site.until(
        "get syncedsecrets,events --all-namespaces --output json",
        "bank/secrets does not exist",
    )?;
    eprintln!(
        "{}",
        site.cluster.kubectl(
            "get syncedsecrets,events --all-namespaces --output yaml",
            ""
        )
    );
    site.cluster
        .kubectl("get syncedsecret bank --namespace bank", "");
    ensure!(
        cloud.requests().len() == count,
        "{:?}",
        cloud.requests().last()
    );
    site.stop().map(drop)
}
