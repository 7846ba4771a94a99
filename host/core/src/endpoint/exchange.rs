//! A login that exchanges a first credential for a token, in up to three steps.

use std::collections::BTreeMap;

use super::FieldPath;
use super::login::{AccountToken, TokenServer};
use crate::request::ObjectRef;

/// The most bytes of an annotation that enters a step.
const MAX_VALUE: usize = 256;

/// The values of a ServiceAccount's annotations, by their names.
pub type Annotations = BTreeMap<String, String>;

/// A login with a token in a header.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Exchange {
    /// The field of the endpoint that declares it.
    pub field: &'static str,
    /// The credential of the first step. Without steps, it is the token itself.
    pub first: Option<FirstCredential>,
    /// The Secret, if the first credential or a step needs one.
    pub secret: Option<ObjectRef>,
    /// The requests, in order.
    pub steps: Vec<Step>,
    /// The header for the last token, in lower case. `None` makes that a bearer token.
    pub header: Option<String>,
}

/// The credential with which a login starts.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum FirstCredential {
    /// A token of a ServiceAccount.
    Account(AccountToken),
    /// A JWT that the host signs.
    Signed(SignedJwt),
}

/// A JWT that the host signs with a key from the login's Secret.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct SignedJwt {
    /// The key of the Secret that has the private key.
    pub key: String,
    /// True if that is the key file of a Google service account.
    pub is_key_file: bool,
    /// The algorithm.
    pub algorithm: Algorithm,
    /// The header `kid`.
    pub key_id: Option<String>,
    /// The key of the Secret that has the certificate for the header `x5t#S256`.
    pub certificate: Option<String>,
    /// The fixed claims.
    pub claims: BTreeMap<String, String>,
}

/// The algorithm of a signature (RFC 7518).
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Algorithm {
    /// RSA with PKCS #1.
    Rs256,
    /// RSA with PSS.
    Ps256,
    /// ECDSA with the curve P-256.
    Es256,
}

/// One `POST` of a login.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Step {
    /// The server. Only the path of its URL may have placeholders.
    pub server: TokenServer,
    /// The fixed fields, as a JSON object.
    pub fields: String,
    /// True if the body is a form, and false if it is JSON.
    pub is_form: bool,
    /// The field for the credential so far. `None` makes that a bearer token.
    pub credential_field: Option<String>,
    /// Further fields, each with its key in the Secret.
    pub secret_fields: BTreeMap<String, String>,
    /// True if the request has `client_id` and `client_secret` in a basic login.
    pub has_basic_auth: bool,
    /// The place of the token in the response.
    pub token: FieldPath,
    /// The place of the token's lifetime or end.
    pub expiry: FieldPath,
    /// True if a missing annotation skips the step.
    pub is_optional: bool,
    /// What to check after a refusal.
    pub advice: Option<String>,
}

/// Returns the text that stands for an annotation in a step.
#[must_use]
pub fn placeholder_of(annotation: &str) -> String {
    format!("{{{annotation}}}")
}

impl Exchange {
    /// Returns the token of a ServiceAccount with which the login starts.
    #[must_use]
    pub const fn account_token(&self) -> Option<&AccountToken> {
        match &self.first {
            Some(FirstCredential::Account(token)) => Some(token),
            _ => None,
        }
    }

    /// Returns the keys of the Secret whose values the steps send.
    pub fn sent_keys(&self) -> impl Iterator<Item = &str> {
        self.steps.iter().flat_map(|step| {
            let client = step
                .has_basic_auth
                .then_some(["client_id", "client_secret"]);
            (client.into_iter().flatten()).chain(step.secret_fields.values().map(String::as_str))
        })
    }

    /// Returns the steps to take for a ServiceAccount with these annotations, each with its index.
    ///
    /// # Errors
    /// Fails if an annotation is missing, or could change more than the name in its place. The message omits its value.
    pub fn steps_for(&self, annotations: &Annotations) -> Result<Vec<(usize, Step)>, String> {
        let mut steps = Vec::new();
        'steps: for (index, mut step) in self.steps.iter().cloned().enumerate() {
            if let Some(token) = self.account_token() {
                for name in &token.annotations {
                    let placeholder = placeholder_of(name);
                    if !step.server.url.contains(&placeholder)
                        && !step.fields.contains(&placeholder)
                    {
                        continue;
                    }
                    if step.is_optional && !annotations.contains_key(name) {
                        continue 'steps;
                    }
                    let value = token.annotation(
                        annotations,
                        name,
                        (is_name, "a name of letters, digits, `.`, `_`, `-` and `@`"),
                    )?;
                    step.server.url = step.server.url.replace(&placeholder, value);
                    step.fields = step.fields.replace(&placeholder, value);
                }
            }
            steps.push((index, step));
        }
        Ok(steps)
    }
}

/// Returns whether a text means itself in a segment of a path, and in a string of JSON.
fn is_name(text: &str) -> bool {
    let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || b"._-@".contains(&byte);
    (1..=MAX_VALUE).contains(&text.len()) && !text.starts_with('.') && text.bytes().all(is_plain)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::service_account::ServiceAccount;

    fn steps(is_optional: bool, value: Option<&str>) -> Result<Vec<String>, String> {
        let step = Step {
            server: TokenServer {
                url: "https://id/{role}:login/{other}".into(),
                ca: None,
            },
            fields: r#"{"role":"{role}"}"#.into(),
            is_form: false,
            credential_field: None,
            secret_fields: BTreeMap::new(),
            has_basic_auth: false,
            token: FieldPath::parse(".a").unwrap(),
            expiry: FieldPath::parse(".b").unwrap(),
            is_optional,
            advice: None,
        };
        let token = AccountToken {
            account: ServiceAccount {
                namespace: "shop".into(),
                name: "cloud".into(),
            },
            audience: "id".into(),
            annotations: vec!["role".into()],
        };
        let exchange = Exchange {
            first: Some(FirstCredential::Account(token)),
            steps: vec![step],
            ..Exchange::default()
        };
        let annotations = Annotations::from_iter(value.map(|it| ("role".into(), it.into())));
        let steps = exchange.steps_for(&annotations)?.into_iter();
        Ok(Vec::from_iter(
            steps.map(|(_, it)| format!("{} {}", it.server.url, it.fields)),
        ))
    }

    #[test]
    fn an_annotation_fills_only_its_own_place() {
        assert_eq!(
            steps(false, Some("a@b.c")).unwrap(),
            [r#"https://id/a@b.c:login/{other} {"role":"a@b.c"}"#]
        );
        assert_eq!(steps(true, None).unwrap(), [""; 0]);
        assert!(
            steps(false, None)
                .unwrap_err()
                .contains("lacks the annotation role")
        );
        for value in [
            "", "..", "a/b", "a?b", "a#b", "a%2F", "a:b", "a\",\"b", "{role}", "a b",
        ] {
            let error = steps(true, Some(value)).unwrap_err();
            assert!(error.contains("must be a name"), "{value}");
        }
    }
}
