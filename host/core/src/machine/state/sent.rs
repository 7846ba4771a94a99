//! The record of the at-most-once requests that a leaf has sent, for the person who must check their outcome.
//!
//! Earlier releases refuse a state with an unknown field. The record therefore wraps the leaf's `details`, which no handler reads.

use serde::{Deserialize, Serialize};

use super::{LeafState, LeafStatus, NodeState, State, present};
use crate::document::Document;

#[derive(Serialize, Deserialize)]
struct Record {
    #[serde(rename = "configurator.dev/sent")]
    requests: Vec<String>,
    #[serde(
        default,
        deserialize_with = "present",
        skip_serializing_if = "Option::is_none"
    )]
    details: Option<Document>,
}

impl State {
    /// Records the redacted descriptions of the requests that an entry is about to send.
    pub fn record_sent(&mut self, entry: u64, requests: &[String]) {
        let Some(root) = self.nodes.get_mut(&self.phase) else {
            return;
        };
        root.for_each_mut(&mut |NodeState { leaf, .. }| {
            if matches!(leaf.status, LeafStatus::Running { token, .. } if token == entry) {
                let record = Record {
                    requests: requests.to_vec(),
                    details: leaf.handler_details(),
                };
                leaf.details = Document::of(&record).ok().or(record.details);
            }
        });
    }
}

impl NodeState {
    /// Returns the descriptions of the requests whose outcome is unknown. Hosts of earlier releases record none.
    #[must_use]
    pub fn unconfirmed_requests(&self) -> Vec<String> {
        let record = self.leaf.record().filter(|_| self.leaf.is_unknown);
        record.map(|record| record.requests).unwrap_or_default()
    }
}

impl LeafState {
    /// Returns the details as the handler returned them.
    #[must_use]
    pub fn handler_details(&self) -> Option<Document> {
        self.record()
            .map_or_else(|| self.details.clone(), |record| record.details)
    }

    pub(in crate::machine) fn forget_sent(&mut self) {
        self.details = self.handler_details();
    }

    fn record(&self) -> Option<Record> {
        let details = self.details.as_ref()?;
        let is_record = details.as_str().starts_with(r#"{"configurator.dev/sent":"#);
        is_record.then(|| details.read().ok()).flatten()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_record_preserves_the_details_of_the_handler() {
        for text in [
            None,
            Some("null"),
            Some(r#"[["a"]]"#),
            Some(r#"{"b": 1.0, "a": 2}"#),
        ] {
            let details = text.map(|text| Document::parse(text).unwrap());
            let mut state = State::default();
            state.nodes.entry(String::new()).or_default().leaf = LeafState {
                status: LeafStatus::Running {
                    token: 1,
                    is_sent: true,
                },
                details: details.clone(),
                is_unknown: true,
                ..LeafState::default()
            };
            for (token, request) in [(1, "first"), (1, "second"), (2, "other")] {
                state.record_sent(token, &[request.to_owned()]);
            }
            let mut node = state.root().unwrap().clone();
            assert_eq!(node.unconfirmed_requests(), ["second"]);
            node.leaf.forget_sent();
            assert_eq!(node.leaf.details, details);
        }
    }
}
