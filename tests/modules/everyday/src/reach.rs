//! The command and the upload of a Site that has a database.

use configurator_sdk::http::Http;
use configurator_sdk::pods::Exec;
use configurator_sdk::{ErrorKind, HandlerError, Request, RequestResult};
use serde::Deserialize;

use crate::site::Site;

/// The purposes of the requests.
pub const PURPOSES: [&str; 2] = ["command", "upload"];

#[derive(Deserialize)]
pub struct Reach {
    program: String,
    /// True if the handler continues after a lost response.
    catches: bool,
}

pub fn requests(site: &Site) -> Result<Vec<Request>, HandlerError> {
    let Some(reach) = &site.spec.reach else {
        return Ok(Vec::new());
    };
    let number = getrandom::u64().map_err(|error| HandlerError::fatal(error.to_string()))?;
    let subject = format!("{}/{}", site.metadata.name, site.spec.revision);
    let exec = Exec::new((&site.metadata.namespace, "db"), [&reach.program, &subject])
        .stdin(format!("ALTER ROLE app PASSWORD '{number:016x}'"));
    let [command, upload] = PURPOSES;
    let command = site.request(command, exec);
    Ok(vec![
        if reach.catches {
            command.catch_error()
        } else {
            command
        },
        site.request(
            upload,
            Http::new("PUT", format!("endpoint://store/{subject}")),
        ),
    ])
}

/// Fails unless a request has taken effect. The error quotes the server, which may echo a credential.
pub fn check(result: &RequestResult) -> Result<(), HandlerError> {
    match (&result.error, &result.http_response) {
        (Some(error), _) if error.kind == ErrorKind::OutcomeUnknown => Ok(()),
        (_, Some(response)) if response.status != 200 => {
            Err(HandlerError::retry(String::from_utf8_lossy(&response.body)))
        }
        _ => result.succeeded(),
    }
}
