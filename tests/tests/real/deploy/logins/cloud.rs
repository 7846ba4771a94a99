//! One server that plays every token server, and the secret managers. A team may ask only for the role and the secrets of its own name.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use anyhow::Result;
use axum::extract::State;
use base64::prelude::{BASE64_STANDARD, BASE64_URL_SAFE_NO_PAD, Engine as _};
use http::{HeaderMap, Method, StatusCode, Uri};
use percent_encoding::percent_decode_str;
use serde_json::{Map, Value, json};
use tokio::net::TcpListener;

/// The fields and the headers of a request that carry credentials.
const CREDENTIALS: [&str; 13] = [
    "WebIdentityToken",
    "assertion",
    "bearer",
    "client_assertion",
    "client_secret",
    "jwt",
    "password",
    "secret_id",
    "subject_token",
    "x-amz-security-token",
    "x-api-key",
    "x-app-key",
    "x-vault-token",
];
/// The text that the secret managers put beside each value.
pub const PUBLIC: &str = "a-public-name";

#[derive(Debug, Clone)]
pub struct Request {
    pub method: Method,
    pub path: String,
    /// The fields of the body, and the headers with credentials.
    pub fields: Map<String, Value>,
    /// The namespace that the credential stands for.
    pub team: Option<String>,
    pub issued: Option<String>,
}

#[derive(Clone)]
pub struct Cloud {
    pub address: String,
    requests: Arc<Mutex<Vec<Request>>>,
    /// While this is true, a `DELETE` gets 503.
    pub is_busy: Arc<Mutex<bool>>,
}

/// Returns the header and the claims of a JWT.
pub fn parts_of(jwt: &str) -> Option<[Value; 2]> {
    let mut parts = (jwt.split('.'))
        .map(|part| serde_json::from_slice(&BASE64_URL_SAFE_NO_PAD.decode(part).ok()?).ok());
    Some([parts.next()??, parts.next()??])
}

/// Returns the value of a team's secret.
pub fn value_of(team: &str, provider: &str) -> String {
    format!("{provider} of {team} is qz7<Xk2")
}

impl Request {
    fn credentials(&self) -> impl Iterator<Item = &str> {
        CREDENTIALS
            .iter()
            .filter_map(|name| self.fields.get(*name)?.as_str())
    }

    fn text(&self, field: &str) -> &str {
        self.fields
            .get(field)
            .and_then(Value::as_str)
            .unwrap_or_default()
    }

    /// Returns the role that a login asks for.
    fn role(&self) -> Option<&str> {
        let account = self
            .path
            .split_once("/serviceAccounts/")
            .and_then(|(_, it)| it.split_once('@'));
        let arn = self.text("RoleArn").rsplit_once('/');
        let client = self.fields.get("client_id").and_then(Value::as_str);
        account.map(|it| it.0).or(arn.map(|it| it.1)).or(client)
    }
}

impl Cloud {
    pub async fn start() -> Result<Self> {
        let listener = TcpListener::bind("127.0.0.1:0").await?;
        let cloud = Self {
            address: listener.local_addr()?.to_string(),
            requests: Arc::default(),
            is_busy: Arc::default(),
        };
        let router = axum::Router::new()
            .fallback(respond)
            .with_state(cloud.clone());
        tokio::spawn(async move { axum::serve(listener, router).await });
        Ok(cloud)
    }

    pub fn url(&self, path: &str) -> String {
        format!("http://{}/{path}", self.address)
    }

    pub fn requests(&self) -> Vec<Request> {
        self.requests.lock().unwrap().clone()
    }

    /// Returns the number of tokens that each path has issued to a team.
    pub fn logins_of(&self, team: &str) -> BTreeMap<String, usize> {
        let mut counts = BTreeMap::new();
        for request in self.requests() {
            if request.issued.is_some() && request.team.as_deref() == Some(team) {
                *counts.entry(request.path).or_default() += 1;
            }
        }
        counts
    }

    /// Returns each credential that the server has received or issued below a path.
    pub fn credentials(&self, path: &str) -> Vec<String> {
        credentials_below(&self.requests(), path)
    }
}

fn credentials_below(requests: &[Request], path: &str) -> Vec<String> {
    let below = requests.iter().filter(|it| it.path.starts_with(path));
    let all = below.flat_map(|it| it.credentials().chain(it.issued.as_deref()));
    all.map(str::to_owned).collect()
}

fn fields_of(headers: &HeaderMap, body: &str) -> Map<String, Value> {
    let decode = |text: &str| {
        percent_decode_str(&text.replace('+', " "))
            .decode_utf8_lossy()
            .into_owned()
    };
    let form = (body.split('&').filter_map(|pair| pair.split_once('=')))
        .map(|(name, value)| (decode(name), decode(value).into()));
    let mut fields = serde_json::from_str(body).unwrap_or_else(|_| Map::from_iter(form));
    for (name, value) in headers {
        let value = value.to_str().unwrap();
        match value.split_once(' ') {
            Some(("Bearer" | "bearer", token)) => fields.insert("bearer".into(), token.into()),
            _ if CREDENTIALS.contains(&name.as_str()) => {
                fields.insert(name.to_string(), value.into())
            }
            _ => None,
        };
    }
    fields
}

async fn respond(
    State(cloud): State<Cloud>,
    method: Method,
    uri: Uri,
    headers: HeaderMap,
    body: String,
) -> (StatusCode, [(&'static str, &'static str); 1], String) {
    let mut all = cloud.requests.lock().unwrap();
    let mut request = Request {
        method,
        path: uri.path().to_owned(),
        fields: fields_of(&headers, &body),
        team: None,
        issued: None,
    };
    let team = request
        .credentials()
        .find_map(|token| match parts_of(token) {
            Some([_, claims]) => Some(claims["kubernetes.io"]["namespace"].as_str()?.to_owned()),
            None => all
                .iter()
                .find(|it| it.issued.as_deref() == Some(token))?
                .team
                .clone(),
        });
    request.team = team;
    let (status, body) = match Vec::from_iter(uri.path().split('/').skip(1))[..] {
        _ if request.method == Method::DELETE && *cloud.is_busy.lock().unwrap() => {
            (503, String::new())
        }
        [name, "api", ..] | [name, "v1", "api"] => {
            let seen = credentials_below(
                &[&all[..], &[request.clone()]].concat(),
                &format!("/{name}/"),
            );
            (200, seen.join(" "))
        }
        ["secretmanager", provider, ..] => secret(&request, provider),
        _ => log_in(&mut request, all.len()),
    };
    all.push(request);
    (
        StatusCode::from_u16(status).unwrap(),
        [("content-type", "application/json")],
        body,
    )
}

fn secret(request: &Request, provider: &str) -> (u16, String) {
    let name = format!("{}/{}", request.path, request.text("SecretId"));
    let Some(team) = request
        .team
        .as_ref()
        .filter(|team| name.contains(&format!("/{team}")))
    else {
        return (403, String::new());
    };
    let value = value_of(team, provider);
    let body = match provider {
        "aws" => {
            json!({"Name": PUBLIC, "SecretString": json!({"word": value, "pin": "q~7"}).to_string()})
        }
        "google" => json!({"name": PUBLIC, "payload": {"data": BASE64_STANDARD.encode(value)}}),
        _ => json!({"id": PUBLIC, "value": value}),
    };
    // Servers in Go escape more than JSON demands.
    (
        200,
        body.to_string().replace("qz7<Xk2\"", "qz7\\u003cXk2\""),
    )
}

fn log_in(request: &mut Request, number: usize) -> (u16, String) {
    if (request.team.as_deref().zip(request.role())).is_some_and(|(team, role)| team != role) {
        let quote = Vec::from_iter(request.credentials()).join(" ");
        return (
            403,
            json!({"error_description": format!("no trust in {quote}")}).to_string(),
        );
    }
    let (token, end) = (format!("issued-{number}-wv93Kd"), "2999-01-01T00:00:00Z");
    request.issued = Some(token.clone());
    let body = match request.text("Action") {
        "" => json!({
            "access_token": token, "token_type": "Bearer", "expires_in": 3600, "accessToken": token, "expireTime": end,
            "token": token, "expires_at": end, "auth": {"client_token": token, "lease_duration": 3600},
        })
        .to_string(),
        action => format!(
            "<R><{action}Result><Credentials><AccessKeyId>ASIA{number:016}</AccessKeyId><SecretAccessKey>key-of-{token}</SecretAccessKey>
             <SessionToken>{token}</SessionToken><Expiration>{end}</Expiration></Credentials></{action}Result></R>"
        ),
    };
    (200, body)
}
