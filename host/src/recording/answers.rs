//! Finds the credentials in the answers to the writes of a recorded output.

use std::collections::BTreeSet;

use configurator_cluster::objects::text;
use configurator_core::handler::HandlerOutput;
use configurator_core::result::RequestResult;

use crate::telemetry::redaction::{
    credentials_in_response, credentials_in_text, is_container_output, may_issue_credentials,
};

/// Returns what looks like a credential in the answers to the HTTP writes and the commands of an output.
pub(super) fn credentials(output: &HandlerOutput, results: &[RequestResult]) -> BTreeSet<String> {
    let requests = output.requests.resource_requests.iter();
    let writes = requests.filter(|request| may_issue_credentials(&request.operation));
    let writes = BTreeSet::from_iter(writes.map(|request| &request.name));
    let mut found = BTreeSet::new();
    for result in (results.iter()).filter(|result| writes.contains(&result.request_name)) {
        found.extend((result.http_response.iter()).flat_map(credentials_in_response));
        for streams in (result.query_objects.iter()).filter(|it| is_container_output(it)) {
            found.extend(credentials_in_text(text(&streams.to_value(), "/stdout")));
        }
    }
    found
}
