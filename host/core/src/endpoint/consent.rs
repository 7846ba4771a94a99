//! Decides whether the owner of a Secret allows the use that an object has chosen.
//!
//! The object's author reads the messages, and may have no access to Secrets. A Secret that has not opted in looks like an absent one.

use std::collections::BTreeMap;

use super::from_object::{CA_KEY, check_url, has_certificate, origin};
use super::{CaSource, Endpoint};
use crate::request::ObjectRef;

/// The annotation with the URLs that may receive a Secret's credentials.
const ALLOWED_URLS: &str = "configurator.dev/allowed-urls";
/// The annotation with the Secrets whose authorities may vouch for these URLs.
const ALLOWED_CA_SECRETS: &str = "configurator.dev/allowed-ca-secrets";

/// The parts of a Secret that decide about its use. The default describes an absent Secret.
#[derive(Debug, Clone, Copy, Default)]
pub struct SecretFacts<'a> {
    /// The annotations.
    pub annotations: Option<&'a BTreeMap<String, String>>,
    /// The value of `ca.crt`.
    pub ca: &'a str,
    /// True for a Secret of the host, or a login to the cluster.
    pub is_reserved: bool,
}

impl<'a> SecretFacts<'a> {
    fn list(self, annotation: &str) -> impl Iterator<Item = &'a str> {
        let text = self.annotations.and_then(|all| all.get(annotation));
        text.map_or("", String::as_str)
            .split(|letter: char| letter.is_whitespace() || matches!(letter, ',' | '\u{feff}'))
            .filter(|entry| !entry.is_empty())
    }
}

impl Endpoint {
    /// Checks that the endpoint's Secrets allow an object's choices.
    ///
    /// # Errors
    /// Fails with a message for the object's author.
    pub fn check_consent<'a>(
        &self,
        facts_of: impl Fn(&ObjectRef) -> SecretFacts<'a>,
    ) -> Result<(), String> {
        let choice = self.choice.as_ref();
        let Some(choice) = choice.filter(|choice| choice.url || choice.secret || choice.ca) else {
            return Ok(());
        };
        let ca = self.ca.as_ref().filter(|_| choice.ca);
        for secret in self.credentials() {
            let facts = facts_of(secret);
            check_target(secret, facts, "base URL", &self.url)?;
            for server in self.token_servers() {
                check_target(secret, facts, "token URL", &server.url)?;
            }
            if let Some(ca) = ca {
                check_authority(secret, facts, ca)?;
            }
        }
        if let Some(CaSource::Secret(secret, _)) = ca {
            let facts = facts_of(secret);
            if facts.is_reserved || !has_certificate(facts.ca) {
                return Err(format!(
                    "the Secret {secret} does not exist or has no usable certificates; put them into the key {CA_KEY} of an ordinary Secret"
                ));
            }
        }
        Ok(())
    }
}

fn check_target(
    secret: &ObjectRef,
    facts: SecretFacts<'_>,
    role: &str,
    url: &str,
) -> Result<(), String> {
    // One invalid entry voids the list. It may be the tail of a URL whose head would allow too much.
    for (number, entry) in (1_usize..).zip(facts.list(ALLOWED_URLS)) {
        check_url(entry).map_err(|problem| {
            format!("entry {number} of the annotation {ALLOWED_URLS} of the Secret {secret} {problem}; separate plain URLs with commas")
        })?;
    }
    if !facts.list(ALLOWED_URLS).any(|entry| covers(entry, url)) {
        return Err(format!(
            "the Secret {secret} does not exist or does not allow the {role} at {}; its owner must add the whole URL, with its path, to its annotation {ALLOWED_URLS}",
            origin(url)
        ));
    }
    match facts.is_reserved {
        true => Err(format!(
            "the Secret {secret} belongs to the cluster or the host, so no object can use it; use another Secret"
        )),
        false => Ok(()),
    }
}

/// Checks an authority that an object has chosen. It can vouch for any server under an allowed URL.
fn check_authority(
    secret: &ObjectRef,
    facts: SecretFacts<'_>,
    ca: &CaSource,
) -> Result<(), String> {
    let remedy = match ca {
        CaSource::Pem(pem) if pem.split_whitespace().eq(facts.ca.split_whitespace()) => {
            return Ok(());
        }
        CaSource::Pem(_) => format!("put the same certificates into its key {CA_KEY}"),
        CaSource::Secret(named, _) => {
            let is_named = |entry: &str| {
                entry.split_once('/').unwrap_or((&secret.namespace, entry))
                    == (&*named.namespace, &*named.name)
            };
            if named == secret || facts.list(ALLOWED_CA_SECRETS).any(is_named) {
                return Ok(());
            }
            format!("add {named} to its annotation {ALLOWED_CA_SECRETS}")
        }
    };
    Err(format!(
        "the Secret {secret} does not allow the object's certificate authority; its owner must {remedy}"
    ))
}

/// Returns whether a URL is at or below an allowed one. Neither has `..` segments.
fn covers(allowed: &str, url: &str) -> bool {
    fn segments(url: &str) -> Vec<&str> {
        let path = url.split(['?', '#']).next().unwrap_or_default();
        path.trim_end_matches('/').split('/').skip(3).collect()
    }
    origin(allowed) == origin(url) && segments(url).starts_with(&segments(allowed))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::endpoint::Choice;
    use crate::fixtures::key;

    const URL: &str = "https://db.example/v1/shop";
    const PEM: &str = "-----BEGIN CERTIFICATE-----\nAA\n";

    /// Checks a client certificate in the Secret `ns/login`.
    fn check(urls: &str, ca: Option<CaSource>, reserved: &str) -> Result<(), String> {
        let endpoint = Endpoint {
            url: URL.into(),
            choice: Some(Choice {
                url: true,
                ca: ca.is_some(),
                ..Choice::default()
            }),
            ca,
            client_certificate: Some(key("login")),
            ..Endpoint::default()
        };
        let annotations = BTreeMap::from([
            (ALLOWED_URLS.into(), urls.into()),
            (ALLOWED_CA_SECRETS.into(), "root, bank/theirs, token".into()),
        ]);
        endpoint.check_consent(|secret| SecretFacts {
            annotations: Some(&annotations),
            ca: PEM,
            is_reserved: secret.name == reserved,
        })
    }

    #[test]
    fn an_entry_allows_its_origin_and_whole_segments() {
        for (urls, expected) in [
            (URL, true),
            ("HTTPS://DB.example:443/", true),
            (
                "\u{feff}https://a.example,\r\n https://db.example/v1/ ,",
                true,
            ),
            ("", false),
            ("*", false),
            ("https://*.example", false),
            ("db.example", false),
            ("http://db.example", false),
            ("https://db.exam", false),
            ("https://db.example:8443", false),
            ("https://db.example/v1/sh", false),
            ("https://db.example/V1", false),
            ("https://db.example/v1/shop/a", false),
            ("https://db.example/v1,2", false),
            ("https://db.example?tenant=a", false),
            ("# https://db.example", false),
        ] {
            assert_eq!(check(urls, None, "").is_ok(), expected, "{urls}");
        }
    }

    #[test]
    fn a_reserved_secret_is_refused_and_shows_its_type_only_after_consent() {
        assert!(check(URL, None, "login").is_err());
        assert_eq!(check("", None, "login"), check("", None, ""));
    }

    #[test]
    fn the_owner_must_allow_an_authority_of_the_object() {
        let secret = |namespace: &str, name| {
            let namespace = namespace.into();
            CaSource::Secret(
                ObjectRef {
                    namespace,
                    ..key(name)
                },
                CA_KEY.into(),
            )
        };
        for (ca, expected) in [
            (CaSource::Pem(PEM.replace('\n', "\r\n")), true),
            (CaSource::Pem(format!("{PEM}BB")), false),
            (secret("ns", "login"), true),
            (secret("ns", "root"), true),
            (secret("bank", "theirs"), true),
            (secret("bank", "login"), false),
            (secret("bank", "root"), false),
            (secret("ns", "theirs"), false),
            (secret("ns", "token"), false),
        ] {
            assert_eq!(
                check(URL, Some(ca.clone()), "token").is_ok(),
                expected,
                "{ca:?}"
            );
        }
    }
}
