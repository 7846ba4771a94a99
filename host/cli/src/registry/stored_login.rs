//! The credentials that `docker login` and `podman login` store, in a file or in a credential helper.

use std::path::PathBuf;

use anyhow::Context as _;
use configurator_modules::oci::{Login, LoginError, Reference};
use docker_credential::{CredentialRetrievalError, DockerCredential};
use serde_json::{Value, json};

use crate::style::WAITING;

/// The name under which Docker stores the login for Docker Hub.
const DOCKER_HUB: &str = "https://index.docker.io/v1/";

/// Returns the stored credentials. The first file with credentials for the registry wins.
pub fn find(reference: &Reference) -> anyhow::Result<Option<Login>> {
    let path = |variable: &str| {
        std::env::var_os(variable)
            .filter(|value| !value.is_empty())
            .map(PathBuf::from)
    };
    let folder = |variable: &str, default: &str| {
        path(variable).or_else(|| Some(path("HOME")?.join(default)))
    };
    let files = [
        path("REGISTRY_AUTH_FILE"),
        folder("DOCKER_CONFIG", ".docker").map(|folder| folder.join("config.json")),
        path("XDG_RUNTIME_DIR").map(|folder| folder.join("containers/auth.json")),
        folder("XDG_CONFIG_HOME", ".config").map(|folder| folder.join("containers/auth.json")),
    ];
    for file in files.into_iter().flatten() {
        let text = configurator_files::read_utf8(&file).unwrap_or_default();
        if !text.trim_ascii().is_empty()
            && let Some(login) =
                from_config(&text, reference).with_context(|| file.display().to_string())?
        {
            return Ok(Some(login));
        }
    }
    Ok(None)
}

/// Asks the registry's own helper, or else the default helper. Falls back to the credentials in the file.
fn from_config(text: &[u8], reference: &Reference) -> Result<Option<Login>, LoginError> {
    let registry = reference.registry();
    let server = if registry == "docker.io" {
        DOCKER_HUB
    } else {
        registry
    };
    // `Login` reports a malformed file.
    let config: Value = serde_json::from_slice(text).unwrap_or_default();
    let own = config
        .get("credHelpers")
        .and_then(|helpers| helpers.get(server).or(helpers.get(registry)));
    let helper = own
        .or(config.get("credsStore"))
        .and_then(Value::as_str)
        .filter(|name| !name.is_empty());
    if let Some(login) = helper.and_then(|helper| from_helper(helper, server)) {
        return Ok(Some(login));
    }
    match Login::from_docker_config(text, registry, reference.repository()) {
        Err(LoginError::CredentialHelper { .. }) => Ok(None),
        login => login,
    }
}

/// Runs `docker-credential-HELPER get`. A failure is only a warning, because a public module needs no login.
fn from_helper(helper: &str, server: &str) -> Option<Login> {
    let config = json!({"credsStore": helper}).to_string();
    let problem = match docker_credential::get_credential_from_reader(config.as_bytes(), server) {
        Ok(DockerCredential::IdentityToken(token)) => return Some(Login::identity_token(&token)),
        Ok(DockerCredential::UsernamePassword(user, password)) => {
            return (!password.is_empty()).then(|| Login::basic(&user, &password));
        }
        Err(CredentialRetrievalError::HelperFailure { stdout, .. })
            if stdout.contains("credentials not found") =>
        {
            return None;
        }
        Err(CredentialRetrievalError::HelperCommunicationError) => {
            "cannot be run; put it on the PATH"
        }
        // The helper's output may contain a secret.
        Err(_) => "failed; log in again with `docker login`",
    };
    let helper = helper.escape_debug();
    errln!(
        "{WAITING}warning:{WAITING:#} the credential helper docker-credential-{helper} {problem}, or pass --username"
    );
    None
}
