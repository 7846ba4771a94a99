//! The credentials for etcd, which an operator may replace at any time.

use std::path::Path;

use crate::errors::RequestError;
use crate::options::EtcdOptions;

/// The credentials at one point in time.
#[derive(PartialEq, Eq)]
pub struct Credentials {
    /// The client certificate and its key, in PEM.
    pub certificate: Option<(Vec<u8>, Vec<u8>)>,
    /// The user name and the password.
    pub user: Option<(String, String)>,
}

impl Credentials {
    /// Reads the current credentials.
    pub async fn read(
        options: &EtcdOptions,
        password_file: Option<&Path>,
    ) -> Result<Self, RequestError> {
        let certificate = match &options.certificate {
            Some((certificate, key)) if options.uses_tls() => {
                Some((read(certificate).await?, read(key).await?))
            }
            _ => None,
        };
        let mut user = options.user.clone();
        if let (Some((_, password)), Some(file)) = (&mut user, password_file) {
            *password = String::from_utf8_lossy(&read(file).await?)
                .trim_end()
                .to_owned();
        }
        Ok(Self { certificate, user })
    }
}

async fn read(path: &Path) -> Result<Vec<u8>, RequestError> {
    let file = path.to_owned();
    let content = tokio::task::spawn_blocking(|| configurator_files::read_utf8(file)).await;
    let content = content.unwrap_or_else(|error| Err(error.into()));
    content.map_err(|error| {
        RequestError::misconfigured(format!("cannot read {}: {error}", path.display()))
    })
}
