//! Every login, at a server whose API echoes all credentials of that login.

use std::fs;

use anyhow::{Result, ensure};
use base64::prelude::{BASE64_URL_SAFE_NO_PAD, Engine as _};
use configurator_tests::controlplane::ControlPlaneOptions;
use configurator_tests::shell;
use ring::signature::{
    RSA_PKCS1_2048_8192_SHA256, RSA_PSS_2048_8192_SHA256, RsaKeyPair, UnparsedPublicKey,
};
use rustls::pki_types::PrivateKeyDer;
use rustls::pki_types::pem::PemObject as _;
use serde_json::{Value, json};

use super::cloud::{Cloud, parts_of};
use super::site::{Site, account, operator, secret, synced};

const KEYS: &str =
    "openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=shop -keyout tls.key -out tls.crt
    openssl rsa -traditional -in tls.key -out private-key.pem
    openssl ecparam -name prime256v1 -genkey -out ec.key";
const HANDLER: &str = r#"
@reconciler
def reconcile(source, cluster):
    response = cluster.fetch(f"endpoint://{source.name}")
    print(response.body)
    return Output().status({"answer": f"{response.status} {response.body.decode()}."})
"#;
const WORDS: [&str; 9] = [
    "AWS_SECRET_ACCESS_KEY",
    "client_secret",
    "jwt",
    "other",
    "password",
    "role_id",
    "secret_id",
    "subject_token",
    "token",
];

/// Returns a cluster whose namespace `shop` has an account, and the Secret `keys` for all logins. The folder has the keys as files.
pub async fn site_with_keys() -> Result<Site> {
    let site = Site::new(&ControlPlaneOptions::API, &["shop"]).await?;
    shell::run(site.folder(), KEYS)?;
    let read = |name: &str| fs::read_to_string(site.folder().join(name));
    let key_file = json!({
        "type": "service_account", "private_key": read("tls.key")?, "private_key_id": "first", "client_email": "shop@example.com",
        "token_uri": "http://127.0.0.1:0/ignored",
    });
    fs::write(site.folder().join("key.json"), key_file.to_string())?;
    let mut values = json!({"client_id": "shop", "username": "ann", "AWS_ACCESS_KEY_ID": "AKIA0123456789ABCDEF"});
    for name in [
        "tls.key",
        "tls.crt",
        "private-key.pem",
        "ec.key",
        "key.json",
    ] {
        // An editor on Windows has saved these files.
        values[name] = json!(format!("\u{feff}{}", read(name)?.replace('\n', "\r\n")));
    }
    for name in WORDS {
        values[name] = json!(format!("{name}-r4Tq81"));
    }
    site.apply(&[account("shop", "shop"), secret("shop", "keys", &values)]);
    Ok(site)
}

/// Lets the host call each endpoint once, and returns the status and the body of each answer.
pub fn call_each(site: &mut Site, endpoints: &[Value], hosts: &[&str]) -> Result<Vec<String>> {
    let names = Vec::from_iter(endpoints.iter().map(|it| it["name"].as_str().unwrap()));
    site.apply(&Vec::from_iter(
        names.iter().map(|name| synced("shop", name, "aws", "a")),
    ));
    site.install(operator(endpoints, HANDLER), hosts)?;
    let answer = |name: &&str| {
        let get = format!("get syncedsecret {name} --namespace shop --output jsonpath={{.status");
        site.until(&format!("{get}}}"), r#""answer":"#)?;
        Ok(site.cluster.kubectl(&format!("{get}.answer}}"), ""))
    };
    names.iter().map(answer).collect()
}

/// Returns an endpoint for each login, and the paths that each login takes.
pub fn endpoints(cloud: &Cloud) -> Vec<(Value, Vec<String>)> {
    let (keys, team) = (
        json!({"namespace": "shop", "name": "keys"}),
        json!({"namespace": "SameAsObject", "name": "secrets"}),
    );
    let (token, azure) = (
        json!({"serviceAccount": team, "audience": "id"}),
        "tenant/oauth2/v2.0/token",
    );
    let (scope, provider) = (
        "https://management.azure.com/.default",
        "projects/1/locations/global/workloadIdentityPools/a/providers/b",
    );
    let impersonation = "v1/projects/-/serviceAccounts/shop@example.com:generateAccessToken";
    let role =
        json!({"roleArn": "arn:aws:iam::2:role/shop", "externalId": "x", "stsUrl": "BASE/role"});
    let gke = json!({"project": "p", "location": "l", "cluster": "c"});
    let all: [(&str, Value, &[&str]); 18] = [
        (
            "azure-identity",
            json!({"azure": {"scope": scope, "serviceAccount": team, "authorityHost": "BASE"}}),
            &[azure],
        ),
        (
            "azure-certificate",
            json!({"azure": {"scope": scope, "secret": keys, "tenantId": "tenant", "clientId": "shop", "authorityHost": "BASE"}}),
            &[azure],
        ),
        (
            "google-identity",
            json!({"google": {"serviceAccount": team, "provider": provider, "tokenUrl": "BASE/token", "iamCredentialsUrl": "BASE"}}),
            &["token", impersonation],
        ),
        (
            "google-gke",
            json!({"google": {"serviceAccount": team, "gke": gke, "tokenUrl": "BASE/token", "iamCredentialsUrl": "BASE"}}),
            &["token", impersonation],
        ),
        (
            "google-key",
            json!({"google": {"secret": keys, "tokenUrl": "BASE/token"}}),
            &["token"],
        ),
        (
            "github",
            json!({"githubApp": {"appId": 7, "installationId": 8, "secret": keys, "repositories": ["shop"], "permissions": {"contents": "read"}, "apiUrl": "BASE"}}),
            &["app/installations/8/access_tokens"],
        ),
        (
            "vault-kubernetes",
            json!({"vault": {"serviceAccount": team}}),
            &["v1/auth/kubernetes/login"],
        ),
        (
            "vault-jwt",
            json!({"vault": {"method": "jwt", "role": "shop", "secret": keys, "namespace": "n"}}),
            &["v1/n/auth/jwt/login"],
        ),
        (
            "vault-approle",
            json!({"vault": {"method": "approle", "mount": "auth/m/", "secret": keys}}),
            &["v1/auth/m/login"],
        ),
        (
            "aws-keys",
            json!({"sigv4": {"region": "r", "service": "s3", "secret": keys, "assumeRole": role}}),
            &["role"],
        ),
        (
            "aws-identity",
            json!({"sigv4": {"region": "r", "service": "s3", "webIdentity": {"serviceAccount": team, "stsUrl": "BASE/web"}, "assumeRole": role}}),
            &["web", "role"],
        ),
        (
            "assertion",
            json!({"oauth2": {"tokenUrl": "BASE/token", "clientAuthentication": "PrivateKeyJwt", "clientId": "shop", "secret": keys}}),
            &["token"],
        ),
        (
            "account-assertion",
            json!({"oauth2": {"tokenUrl": "BASE/token", "clientAuthentication": "ServiceAccountToken", "serviceAccountToken": token}}),
            &["token"],
        ),
        (
            "exchange",
            json!({"oauth2": {"tokenUrl": "BASE/token", "grant": "TokenExchange", "clientAuthentication": "None", "serviceAccountToken": token}}),
            &["token"],
        ),
        (
            "secret-exchange",
            json!({"oauth2": {"tokenUrl": "BASE/token", "grant": "TokenExchange", "secret": keys}}),
            &["token"],
        ),
        (
            "password",
            json!({"oauth2": {"tokenUrl": "BASE/token", "grant": "Password", "clientAuthentication": "Body", "secret": keys}}),
            &["token"],
        ),
        (
            "headers",
            json!({"headers": [{"name": "X-Api-Key", "secret": keys}, {"name": "X-App-Key", "secret": keys, "key": "other"}]}),
            &[],
        ),
        (
            "steps",
            json!({"login": {"serviceAccountToken": token, "steps": [{"url": "BASE/a"}, {"url": "BASE/b", "credentialField": "jwt"}, {"url": "BASE/c"}]}}),
            &["a", "b", "c"],
        ),
    ];
    let complete = |(name, login, paths): (&str, Value, &[&str])| {
        let mut endpoint: Value =
            serde_json::from_str(&login.to_string().replace("BASE", &cloud.url(name))).unwrap();
        let api = if name.starts_with("vault") {
            "v1/api"
        } else {
            "api"
        };
        (endpoint["name"], endpoint["url"]) =
            (json!(name), json!(cloud.url(&format!("{name}/{api}"))));
        // The echo is no secret of its own.
        endpoint["secretResponseFields"] = json!([]);
        (
            endpoint,
            paths
                .iter()
                .chain([&api])
                .map(|path| format!("/{name}/{path}"))
                .collect(),
        )
    };
    all.into_iter().map(complete).collect()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn each_login_takes_its_steps_and_shows_none_of_its_credentials() -> Result<()> {
    let (cloud, mut site) = (Cloud::start().await?, site_with_keys().await?);
    let (endpoints, paths): (Vec<_>, Vec<_>) = endpoints(&cloud).into_iter().unzip();
    let answers = call_each(&mut site, &endpoints, &[&cloud.address])?;
    let requests = cloud.requests();
    for ((endpoint, paths), answer) in endpoints.iter().zip(paths).zip(answers) {
        let below = format!("/{}/", endpoint["name"].as_str().unwrap());
        let mut own = Vec::from_iter(requests.iter().filter(|it| it.path.starts_with(&below)));
        own.dedup_by_key(|it| it.issued.clone());
        assert_eq!(Vec::from_iter(own.iter().map(|it| it.path.clone())), paths);
        // Each request presents the token of the one before.
        for [earlier, next] in own.array_windows() {
            assert!(
                next.fields
                    .values()
                    .any(|it| it.as_str() == earlier.issued.as_deref()),
                "{next:?}"
            );
        }
        let rest = answer.replace(" [redacted]", "");
        assert!(rest == "200." && answer != rest, "{below}: {answer}");
    }

    let pem = fs::read_to_string(site.folder().join("tls.key"))?;
    let pair = RsaKeyPair::from_pkcs8(PrivateKeyDer::from_pem_slice(pem.as_bytes())?.secret_der())
        .unwrap();
    for name in [
        "/azure-certificate/",
        "/google-key/",
        "/github/",
        "/assertion/",
    ] {
        let jwt = cloud.credentials(name).remove(0);
        let ([header, _], (message, signature)) =
            (parts_of(&jwt).unwrap(), jwt.rsplit_once('.').unwrap());
        let algorithm = if header["alg"] == "PS256" {
            &RSA_PSS_2048_8192_SHA256
        } else {
            &RSA_PKCS1_2048_8192_SHA256
        };
        let key = UnparsedPublicKey::new(algorithm, pair.public());
        ensure!(
            key.verify(
                message.as_bytes(),
                &BASE64_URL_SAFE_NO_PAD.decode(signature)?
            )
            .is_ok(),
            "{name}"
        );
    }
    let mut secrets = cloud.credentials("/");
    secrets.extend(
        ["r4Tq81", "wv93Kd"]
            .into_iter()
            .chain(pem.lines().nth(5))
            .map(str::to_owned),
    );
    site.ensure_hidden(&secrets, "[redacted]")
}
