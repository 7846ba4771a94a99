//! Validates a login in steps. A named login arrives in that form, and its errors name its own fields.

use configurator_core::capability::host_of;
use configurator_core::endpoint::exchange::{
    Algorithm, Exchange, FirstCredential, SignedJwt, Step, placeholder_of,
};
use configurator_core::endpoint::{FieldPath, Login};
use configurator_resource::{ExpandedLogin, JwtAlgorithm, LoginSpec, LoginStepSpec, SignedJwtSpec};
use serde_json::json;

use super::login::{Checker, require};
use super::{DeclarationError, header_name, invalid_field, secret};

const MAX_STEPS: usize = 3;

impl Checker<'_> {
    pub(super) fn exchange(&self, expanded: ExpandedLogin) -> Result<Login, DeclarationError> {
        let ExpandedLogin {
            field,
            url_fields,
            login,
        } = expanded;
        let spec =
            login.map_err(|(name, problem)| invalid_field(&format!("{field}.{name}"), problem))?;
        let first = self.first_credential(field, &spec)?;
        let count = spec.steps.len();
        let problem = "must have 1 to 3 steps";
        require(
            count <= MAX_STEPS && (count > 0 || first.is_some()),
            &format!("{field}.steps"),
            problem,
        )?;
        let mut steps = Vec::new();
        for (index, step) in spec.steps.iter().enumerate() {
            let (path, url_path) = match url_fields.get(index).or(url_fields.last()) {
                Some(url_path) => (field.to_owned(), (*url_path).to_owned()),
                None => (
                    format!("{field}.steps[{index}]"),
                    format!("{field}.steps[{index}].url"),
                ),
            };
            check_places(&path, step, (index, first.is_some()))?;
            steps.push(self.step((&path, &url_path), step, &spec.annotations)?);
        }
        let header = spec
            .header
            .as_ref()
            .map(|name| header_name(&format!("{field}.header"), name));
        let mut exchange = Exchange {
            field,
            first,
            secret: None,
            steps,
            header: header.transpose()?,
        };
        if spec.signed_jwt.is_some() || exchange.sent_keys().next().is_some() {
            // The owner of a ServiceAccount must not choose what someone else's credential does.
            let problem = "is not valid with a Secret, because a ServiceAccount chooses a role only for its own token";
            require(
                spec.annotations.is_empty(),
                &format!("{field}.annotations"),
                problem,
            )?;
            exchange.secret = Some(secret(field, &spec.secret, self.owner)?);
        } else {
            let problem = "is unused, because no part of this login reads it; remove it";
            require(spec.secret.is_unset(), &format!("{field}.secret"), problem)?;
            require(
                exchange.first.is_some(),
                field,
                "has no credential; name a ServiceAccount or a Secret",
            )?;
        }
        Ok(Login::Exchange(Box::new(exchange)))
    }

    fn first_credential(
        &self,
        field: &str,
        spec: &LoginSpec,
    ) -> Result<Option<FirstCredential>, DeclarationError> {
        let Some(token) = &spec.service_account_token else {
            require(
                spec.annotations.is_empty(),
                &format!("{field}.annotations"),
                "needs `serviceAccountToken`",
            )?;
            let jwt = spec.signed_jwt.as_ref().map(|jwt| signed_jwt(field, jwt));
            return Ok(jwt.transpose()?.map(FirstCredential::Signed));
        };
        let problem = "is not valid with `serviceAccountToken`; remove one of them";
        require(
            spec.signed_jwt.is_none(),
            &format!("{field}.signedJwt"),
            problem,
        )?;
        let path = match field {
            "login" | "oauth2" => &format!("{field}.serviceAccountToken"),
            _ => field,
        };
        let mut token = self.token(path, &token.service_account, &token.audience)?;
        token.annotations.clone_from(&spec.annotations);
        Ok(Some(FirstCredential::Account(token)))
    }

    fn step(
        &self,
        (path, url_path): (&str, &str),
        spec: &LoginStepSpec,
        annotations: &[String],
    ) -> Result<Step, DeclarationError> {
        let with = |value: &str| {
            let fill = |url: String, name: &String| url.replace(&placeholder_of(name), value);
            annotations.iter().fold(spec.url.clone(), fill)
        };
        let is_fixed = host_of(&with("a")) == host_of(&with("b"));
        require(
            is_fixed,
            url_path,
            "must have a fixed host; an annotation can fill only its path",
        )?;
        let mut server = self.server((path, url_path), &with("a"), spec.ca.as_ref())?;
        server.url.clone_from(&spec.url);
        let find = |name: &str, text: Option<&String>, default: &str| {
            FieldPath::parse(text.map_or(default, String::as_str))
                .map_err(|problem| invalid_field(&format!("{path}.{name}"), &problem))
        };
        let is_form = !spec.form.is_empty();
        require(
            !is_form || spec.json.is_empty(),
            &format!("{path}.json"),
            "is not valid with `form`; remove one of them",
        )?;
        Ok(Step {
            server,
            fields: if is_form {
                json!(spec.form)
            } else {
                json!(spec.json)
            }
            .to_string(),
            is_form,
            credential_field: spec.credential_field.clone(),
            secret_fields: spec.secret_fields.clone(),
            has_basic_auth: spec.basic_auth,
            token: find("token", spec.token.as_ref(), ".access_token")?,
            expiry: find("expiry", spec.expiry.as_ref(), ".expires_in")?,
            is_optional: spec.optional,
            advice: spec.advice.clone(),
        })
    }
}

/// Checks that the step with this index has one place for each of its credentials.
fn check_places(
    path: &str,
    step: &LoginStepSpec,
    (index, has_first): (usize, bool),
) -> Result<(), DeclarationError> {
    let (has_credential, field) = (has_first || index > 0, format!("{path}.credentialField"));
    match step.credential_field {
        Some(_) => require(
            has_credential,
            &field,
            "needs a first credential; set `serviceAccountToken` or `signedJwt`",
        ),
        None => require(
            !(has_credential && step.basic_auth),
            &field,
            "is required with `basicAuth`, which takes the place of a bearer token",
        ),
    }?;
    // The endpoint would otherwise get the first credential, which is meant for the token server.
    require(
        index > 0 || !step.optional,
        &format!("{path}.optional"),
        "is not valid for the first step",
    )
}

fn signed_jwt(field: &str, spec: &SignedJwtSpec) -> Result<SignedJwt, DeclarationError> {
    for name in ["iat", "exp", "nbf", "jti"] {
        let path = format!("{field}.signedJwt.claims.{name}");
        require(
            !spec.claims.contains_key(name),
            &path,
            "is set by the host; remove it",
        )?;
    }
    Ok(SignedJwt {
        key: spec.key.as_deref().unwrap_or("tls.key").to_owned(),
        is_key_file: spec.google_key_file,
        algorithm: match spec.algorithm {
            Some(JwtAlgorithm::Ps256) => Algorithm::Ps256,
            Some(JwtAlgorithm::Es256) => Algorithm::Es256,
            _ => Algorithm::Rs256,
        },
        key_id: spec.key_id.clone(),
        certificate: spec.certificate.clone(),
        claims: spec.claims.clone(),
    })
}
