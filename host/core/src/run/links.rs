//! Resolves the relative links of `Link` headers against the request whose response had them (RFC 8288, section 3.1).
//!
//! A handler follows a link by its text alone, so the run remembers where each text came from.

use std::collections::BTreeMap;

use crate::endpoint::{SCHEME, link};
use crate::plan::{Plan, PlannedAction};
use crate::request::{Operation, Request};
use crate::result::RequestResult;

/// The relative links that a run has received, by the name of their endpoint and their text.
#[derive(Debug, Clone, Default)]
pub(super) struct Links(BTreeMap<(String, String), Link>);

#[derive(Debug, Clone)]
struct Link {
    /// The absolute URL, or `None` if the text has had two meanings.
    target: Option<String>,
    is_followed: bool,
}

impl Links {
    /// Makes the link of a request absolute, if the run knows it.
    pub(super) fn resolve(&self, request: &mut Request) {
        if let Operation::Http(http) = &mut request.operation
            && let Some((name, text)) = link::split(&http.url)
            && let Some(link) = self.0.get(&(name.to_owned(), text.to_owned()))
            && let Some(target) = &link.target
        {
            http.url = format!("{SCHEME}{name}@{target}");
        }
    }

    /// Remembers the links of responses. A text that the handler has followed to another place becomes absolute, because an SDK would take
    /// the earlier answer for it.
    pub(super) fn learn(&mut self, plan: &Plan, results: &mut [RequestResult]) {
        for (step, result) in plan.steps.iter().zip(results) {
            let (PlannedAction::Send(sent), Operation::Http(request)) =
                (&step.action, &step.request.operation)
            else {
                continue;
            };
            let Some((call, response)) = sent.endpoint().zip(result.http_response.as_mut()) else {
                continue;
            };
            if let Some((_, followed)) = link::split(&request.url) {
                for link in self.0.values_mut() {
                    link.is_followed |= link.target.as_deref() == Some(followed);
                }
            }
            for (_, header) in (response.headers.iter_mut()).filter(|(name, _)| name == "link") {
                let texts = header
                    .split('<')
                    .skip(1)
                    .filter_map(|part| part.split_once('>'));
                for text in Vec::from_iter(texts.map(|(text, _)| text.to_owned())) {
                    let Some(target) = link::join(&call.url, &text) else {
                        continue;
                    };
                    let known = self.0.entry((call.endpoint.name.clone(), text.clone()));
                    let known = known.or_insert_with(|| Link {
                        target: Some(target.clone()),
                        is_followed: false,
                    });
                    match (known.target.as_ref() == Some(&target), known.is_followed) {
                        (true, _) => {}
                        (false, true) => {
                            *header = header.replace(&format!("<{text}>"), &format!("<{target}>"));
                        }
                        (false, false) => known.target = None,
                    }
                }
            }
        }
    }
}
