//! JSONPath queries, as in RFC 9535 or in kubectl's braces.

use jsonpath_rust::parser::model::JpQuery;
use jsonpath_rust::parser::parse_json_path;
use jsonpath_rust::query::js_path_process;
use serde::Deserialize;
use serde_json::{Value, json};

use super::{Finding, State};

/// A parsed query.
#[derive(Deserialize)]
#[serde(try_from = "String")]
pub(crate) struct Query {
    text: String,
    query: JpQuery,
}

impl TryFrom<String> for Query {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        let bare = text
            .strip_prefix('{')
            .and_then(|rest| rest.strip_suffix('}'));
        let rooted = format!("${}", bare.unwrap_or(&text).trim_start_matches('$'));
        let invalid = |_| {
            format!("invalid JSONPath {text:?}; write it as in $.spec.ports[?@.name == 'web'].port")
        };
        let query = parse_json_path(&rooted).map_err(invalid)?;
        Ok(Self { text, query })
    }
}

impl Query {
    /// Passes if the query selects something, and everything that it selects is the expected value.
    pub(super) fn evaluate(&self, object: &Value, expected_value: Option<&Value>) -> Finding {
        let found = match js_path_process(&self.query, object) {
            Ok(found) => Vec::from_iter(found.into_iter().map(|found| found.val())),
            Err(error) => return Finding::new(State::Unknown, error.to_string()),
        };
        let is_expected =
            |value: &&Value| expected_value.is_none_or(|expected_value| expected_value == *value);
        let expected = expected_value.map(|expected_value| format!(", expected {expected_value}"));
        let message = format!(
            "{} selects {}{}",
            self.text,
            json!(found),
            expected.unwrap_or_default()
        );
        Finding::of(!found.is_empty() && found.iter().all(is_expected), message)
            .with_actual(json!(found))
    }
}
