//! The fields of an endpoint's responses that hold secrets.
//!
//! The host names them in a header of the response. That header goes wherever the response goes, so whatever shows or stores a response
//! needs to know nothing of its endpoint.

use serde_json::Value;

use super::Endpoint;
use crate::projection::Projection;
use crate::result::HttpResponse;

const HEADER: &str = "configurator-secret-fields";

impl Endpoint {
    /// Marks a successful response, if the endpoint has secret fields.
    pub(crate) fn mark_secret_fields(&self, response: &mut HttpResponse) {
        if !self.secret_fields.is_empty() && (200..300).contains(&response.status) {
            response.headers.retain(|(name, _)| name != HEADER);
            let paths = Value::from(self.secret_fields.clone()).to_string();
            response.headers.push((HEADER.to_owned(), paths));
        }
    }
}

/// The places of the secrets in a body.
#[derive(Debug, Clone)]
pub struct SecretFields(Projection);

impl SecretFields {
    /// Returns the fields that a response is marked with.
    #[must_use]
    pub fn of(headers: &[(String, String)]) -> Option<Self> {
        let (_, paths) = headers.iter().find(|(name, _)| name == HEADER)?;
        let paths: Vec<String> = serde_json::from_str(paths).ok()?;
        Projection::parse(&paths).ok().map(Self)
    }

    /// Calls `change` with each secret, and returns the body after that. A body that is not JSON is one secret.
    pub fn visit(&self, body: &[u8], mut change: impl FnMut(&mut Value)) -> Vec<u8> {
        if let Ok(mut json) = serde_json::from_slice(body) {
            self.0.visit(&mut json, change);
            return json.to_string().into();
        }
        let mut text = Value::from(String::from_utf8_lossy(body));
        change(&mut text);
        text.as_str().unwrap_or_default().into()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn hidden(status: u16, body: &str) -> Option<String> {
        let endpoint = Endpoint {
            secret_fields: vec![".a[*].b".into(), ".c".into()],
            ..Endpoint::default()
        };
        let mut response = HttpResponse {
            status,
            headers: Vec::new(),
            body: body.into(),
        };
        endpoint.mark_secret_fields(&mut response);
        let body =
            SecretFields::of(&response.headers)?.visit(&response.body, |it| *it = "?".into());
        String::from_utf8(body).ok()
    }

    #[test]
    fn a_success_is_secret_in_its_fields_or_else_as_a_whole() {
        assert_eq!(
            hidden(200, r#"{"a":[{"b":1},{"c":2}],"c":{},"kind":"k"}"#).unwrap(),
            r#"{"a":[{"b":"?"},{"c":2}],"c":"?","kind":"k"}"#
        );
        assert_eq!(hidden(200, "<c>1</c>").unwrap(), "?");
        assert_eq!(hidden(403, "denied"), None);
    }
}
