//! A request stays below the base URL of its endpoint, and a Secret goes only to a URL that it allows. The HTTP client's parser is the judge.

use std::collections::BTreeMap;
use std::sync::Arc;

use configurator_core::authorization::{Caller, authorize};
use configurator_core::capability::Capabilities;
use configurator_core::ceiling::Ceiling;
use configurator_core::endpoint::login::{AwsKeys, SigV4};
use configurator_core::endpoint::{Choice, Endpoint, Login, SecretFacts, check_base_url};
use configurator_core::request::{HttpRequest, ObjectRef, Operation};
use url::Url;

use super::two_parts;

/// Checks a line with a base URL, followed by a text that serves as a path, as a link, and as the allowed URLs of a Secret.
pub fn check(input: &[u8]) {
    let Some((url, text)) = two_parts(input) else {
        return;
    };
    let (Ok(()), Ok(base)) = (check_base_url(url), Url::parse(url)) else {
        return;
    };
    let endpoint = Endpoint {
        name: "api".to_owned(),
        url: url.to_owned(),
        ..Endpoint::default()
    };
    assert_eq!(resolve(&endpoint, "").as_deref(), Some(url));
    for separator in ["", "/", "@"] {
        if let Some(sent) = resolve(&endpoint, &format!("{separator}{text}")) {
            assert!(is_below(&Url::parse(&sent).unwrap(), &base), "{sent}");
        }
    }
    for service in ["s3", "sqs"] {
        check_signed(service, text);
    }
    if has_consent(endpoint, text) {
        let entries = text.split(|letter: char| letter == ',' || !letter.is_ascii_graphic());
        assert!(
            entries
                .flat_map(Url::parse)
                .any(|allowed| is_below(&base, &allowed))
        );
    }
}

/// Checks that the client sends a signed URL exactly as the host has spelled it.
fn check_signed(service: &str, rest: &str) {
    let login = SigV4 {
        region: "eu-west-1".to_owned(),
        service: service.to_owned(),
        keys: AwsKeys::Secret(ObjectRef::default()),
        role: None,
    };
    let endpoint = Endpoint {
        name: "api".to_owned(),
        url: "https://api.example/v1".to_owned(),
        login: Some(Login::SigV4(login)),
        ..Endpoint::default()
    };
    if let Some(sent) = resolve(&endpoint, rest) {
        assert!(sent.starts_with(&endpoint.url));
        assert_eq!(Url::parse(&sent).unwrap().as_str(), sent);
    }
}

/// Returns the URL that the host would request.
fn resolve(endpoint: &Endpoint, rest: &str) -> Option<String> {
    let request = Operation::Http(HttpRequest {
        method: "GET".to_owned(),
        url: format!("endpoint://api{rest}"),
        headers: Vec::new(),
        body: None,
    });
    let rules = Capabilities {
        endpoints: vec![Arc::new(endpoint.clone())],
        ..Capabilities::everything()
    };
    let authorized = authorize(&request, Caller::default(), &rules, &Ceiling::unlimited()).ok()?;
    Some(authorized.endpoint()?.url.clone())
}

fn has_consent(mut endpoint: Endpoint, allowed: &str) -> bool {
    endpoint.login = Some(Login::Basic(ObjectRef::default()));
    endpoint.choice = Some(Choice {
        url: true,
        ..Choice::default()
    });
    let annotations = BTreeMap::from([(
        "configurator.dev/allowed-urls".to_owned(),
        allowed.to_owned(),
    )]);
    let facts = SecretFacts {
        annotations: Some(&annotations),
        ..SecretFacts::default()
    };
    endpoint.check_consent(|_| facts).is_ok()
}

fn is_below(url: &Url, base: &Url) -> bool {
    let rest = url.path().strip_prefix(base.path().trim_end_matches('/'));
    url.origin() == base.origin()
        && rest.is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
}
