//! The logins beside the vendors' own clients, and at servers that check signatures.

use std::collections::BTreeMap;
use std::fs;
use std::process::Command;

use anyhow::{Result, ensure};
use configurator_tests::guests;
use configurator_tests::program::Running;
use serde_json::{Value, json};

use super::cloud::{Cloud, Request, parts_of};
use super::flows::{call_each, endpoints, site_with_keys};
use super::site::{Site, operator, secret, synced};
use crate::deploy::cluster::file;

/// Starts a script of `tests/servers/vendors` in the folder with the keys. It sees no proxy and no credential of this computer.
fn start(site: &Site, script: &str, argument: &str) -> Result<Running> {
    let tools = guests::cache()?.join("languages");
    let mut command = match script.ends_with(".py") {
        true => Command::new(tools.join("vendors-venv/bin/python")),
        false => Command::new("node"),
    };
    (command.env_clear().current_dir(site.folder()))
        .envs(std::env::var_os("PATH").map(|path| ("PATH", path)))
        .env("HOME", site.folder())
        .env("NODE_PATH", tools.join("vendors/node_modules"))
        .env("AWS_EC2_METADATA_DISABLED", "true")
        .args([file("tests/servers/vendors").join(script), argument.into()]);
    Running::start(command)
}

/// Returns what a server prints once it is ready.
fn announcement(server: &Running) -> Result<String> {
    server.until_printed("ready ")?;
    let output = server.stdout();
    Ok(output
        .lines()
        .find_map(|it| it.strip_prefix("ready "))
        .unwrap()
        .to_owned())
}

/// Returns each field of the logins, and of the JWTs that the client has signed. Tokens, times and ids only need to be present.
fn fields_of(requests: &[Request]) -> BTreeMap<String, Value> {
    let mut all = BTreeMap::new();
    for request in requests.iter().filter(|it| it.issued.is_some()) {
        for (name, value) in request.fields.iter().filter(|(_, it)| !it.is_null()) {
            let (place, text) = (
                format!("{} {name}", request.path),
                value.as_str().unwrap_or_default(),
            );
            match parts_of(text) {
                Some([_, claims]) if claims.get("kubernetes.io").is_some() => {
                    drop(all.insert(place, json!("an account")))
                }
                Some(parts) => {
                    for (claim, value) in parts.iter().flat_map(|it| it.as_object().unwrap()) {
                        let is_fresh = matches!(&**claim, "iat" | "exp" | "jti");
                        let text = value.as_str().filter(|_| !is_fresh);
                        // The client of Microsoft pads its thumbprint, and believes that the recorder speaks TLS.
                        let text = text.map(|it| {
                            it.trim_end_matches('=')
                                .replace("https://127", "http://127")
                        });
                        all.insert(format!("{place} {claim}"), json!(text));
                    }
                }
                None if text.starts_with("issued-") => drop(all.insert(place, json!("a token"))),
                None => drop(all.insert(place, value.clone())),
            }
        }
    }
    all
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_requests_are_those_of_the_vendors_clients() -> Result<()> {
    let (cloud, mut site) = (Cloud::start().await?, site_with_keys().await?);
    let names = [
        "azure-identity",
        "azure-certificate",
        "google-identity",
        "google-key",
        "github",
    ];
    let own = (endpoints(&cloud).into_iter().map(|(it, _)| it))
        .filter(|it| names.iter().any(|name| it["name"] == *name));
    call_each(&mut site, &Vec::from_iter(own), &[&cloud.address])?;
    site.stop()?;
    let ours = cloud.requests();
    fs::write(
        site.folder().join("token"),
        site.cluster.token("shop", "secrets"),
    )?;
    for script in ["clients.py", "github.mjs"] {
        let mut client = start(&site, script, &format!("http://{}", cloud.address))?;
        ensure!(client.wait_for_exit()?.success(), "{}", client.stderr());
    }
    let (theirs, ours) = (fields_of(&cloud.requests()[ours.len()..]), fields_of(&ours));
    let mut differences = Vec::from_iter(
        ours.keys()
            .chain(theirs.keys())
            .filter(|it| ours.get(*it) != theirs.get(*it)),
    );
    differences.sort();
    differences.dedup();
    let expected = [
        // Microsoft's reference of the assertion lists `nbf`, and needs the chain only to trust an issuer instead of a certificate.
        "/azure-certificate/tenant/oauth2/v2.0/token client_assertion nbf",
        "/azure-certificate/tenant/oauth2/v2.0/token client_assertion x5c",
        // This asks for the details of a user.
        "/azure-certificate/tenant/oauth2/v2.0/token client_info",
        "/azure-identity/tenant/oauth2/v2.0/token client_info",
        // The host asks for `cloud-platform`, because an account without the annotation uses this very token. Google's client asks for `iam`.
        "/google-identity/token scope",
    ];
    assert_eq!(differences, expected, "{ours:#?} {theirs:#?}");
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_openid_provider_accepts_an_assertion_in_each_algorithm() -> Result<()> {
    let mut site = site_with_keys().await?;
    let provider = start(&site, "provider.mjs", "")?;
    let address = announcement(&provider)?;
    let endpoint = |(algorithm, key): (&str, &str)| {
        json!({"name": algorithm.to_lowercase(), "url": format!("http://{address}/api"), "oauth2": {
            "tokenUrl": format!("http://{address}/token"), "clientAuthentication": "PrivateKeyJwt", "clientId": algorithm,
            "secret": {"namespace": "shop", "name": "keys"}, "privateKeyJwt": {"algorithm": algorithm, "key": key, "keyId": "first"},
        }})
    };
    let endpoints = [
        ("RS256", "private-key.pem"),
        ("PS256", "tls.key"),
        ("ES256", "ec.key"),
    ]
    .map(endpoint);
    let answers = call_each(&mut site, &endpoints, &[&address])?;
    assert_eq!(answers, ["200 RS256.", "200 PS256.", "200 ES256."]);
    site.stop().map(drop)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_server_that_checks_signatures_grants_the_role_only_to_the_right_key() -> Result<()> {
    let mut site = site_with_keys().await?;
    let server = start(&site, "aws.py", "")?;
    let aws: Value = serde_json::from_str(&announcement(&server)?)?;
    let (address, mut endpoints) = (aws["address"].as_str().unwrap(), Vec::new());
    for (name, key) in [("right", &aws["key"]), ("wrong", &json!("another-key"))] {
        let keys = json!({"AWS_ACCESS_KEY_ID": aws["id"], "AWS_SECRET_ACCESS_KEY": key});
        site.apply(&[
            secret("shop", name, &keys),
            synced("shop", name, "aws", "shop/db"),
        ]);
        endpoints.push(json!({"name": name, "url": format!("http://{address}"), "sigv4": {
            "region": "us-east-1", "service": "secretsmanager", "secret": {"namespace": "shop", "name": name},
            "assumeRole": {"roleArn": aws["role"], "stsUrl": format!("http://{address}/")},
        }}));
    }
    let handler = r#"
@reconciler
def reconcile(source, cluster):
    headers = {"content-type": "application/x-amz-json-1.1", "x-amz-target": "secretsmanager.GetSecretValue"}
    query = http.post(f"endpoint://{source.name}/", headers=headers, body='{"SecretId": "shop/db"}', writes=False)
    value = cluster.send("get", query).response.json()["SecretString"]
    return Output().status({"answer": f"{value} has {len(value)} letters"})
"#;
    site.install(operator(&endpoints, handler), &[address])?;
    let status = |name: &str| {
        format!("get syncedsecret {name} --namespace shop --output jsonpath={{.status}}")
    };
    site.until(&status("right"), "[redacted] has 9 letters")?;
    site.until(&status("wrong"), "the login failed")?;
    site.stop().map(drop)
}
