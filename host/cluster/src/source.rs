//! The origin of a cluster's address and credentials.

use std::path::{Path, PathBuf};

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use configurator_network::proxy_rules;
use http::Uri;
use kube::Config;
use kube::config::{Kubeconfig, KubeconfigError};

use crate::credential::data_or_file;
use crate::error::AccessError;

/// A cluster's configuration, and the kubeconfig files from which the client reads it again.
#[derive(Clone)]
pub struct ConfigSource {
    config: Config,
    /// The configured proxy. It takes precedence over the environment.
    proxy_url: Option<String>,
    files: Vec<PathBuf>,
    context: String,
    user: String,
}

impl ConfigSource {
    /// Reads a context, or else the current context, from kubeconfig files. The first file that sets a value wins. A later change of the
    /// current context does not affect the client.
    ///
    /// # Errors
    /// Fails if a file is invalid, or if the context is missing or incomplete.
    pub fn kubeconfig(files: Vec<PathBuf>, context: Option<&str>) -> Result<Self, AccessError> {
        let mut merged = Kubeconfig::default();
        for file in &files {
            let text = configurator_files::read_text(file).map_err(|error| {
                AccessError::caused(format!("cannot read {}", file.display()), &error)
            })?;
            // kube resolves relative paths only if it reads the file itself. A pipe must be read only once.
            let next = match file.is_file() {
                true => Kubeconfig::read_from(file),
                false => Kubeconfig::from_yaml(&text),
            };
            merged = next
                .and_then(|next| merged.merge(next))
                .map_err(|error| unreadable(file, &error))?;
            merged.current_context.take_if(|name| name.is_empty());
        }
        let context = context
            .filter(|name| !name.is_empty())
            .or(merged.current_context.as_deref())
            .ok_or_else(|| {
                AccessError::new("the kubeconfig has no current context; pass --context")
            })?
            .to_owned();
        let Some(selected) = merged.contexts.iter().find(|known| known.name == context) else {
            return Err(AccessError::new(format!(
                "the kubeconfig has no context {context:?}; `kubectl config get-contexts` lists the contexts"
            )));
        };
        let selected = selected.context.clone().unwrap_or_default();
        let cluster = merged
            .clusters
            .iter_mut()
            .find(|known| known.name == selected.cluster);
        let mut proxy_url = None;
        if let Some(cluster) = cluster.and_then(|named| named.cluster.as_mut()) {
            // Without a proxy here, kube parses HTTPS_PROXY, and fails on values that kubectl accepts.
            proxy_url = cluster
                .proxy_url
                .replace("unused".to_owned())
                .filter(|url| !url.is_empty());
            // kube would skip a certificate after a byte order mark.
            let pem = data_or_file("certificate-authority", |field| {
                match field.ends_with("-data") {
                    true => cluster
                        .certificate_authority_data
                        .clone()
                        .unwrap_or_default(),
                    false => cluster.certificate_authority.clone().unwrap_or_default(),
                }
            })?;
            cluster.certificate_authority_data =
                pem.map(|pem| BASE64_STANDARD.encode(configurator_files::to_utf8(&pem)));
        }
        merged.current_context = Some(context.clone());
        let mut config = Config::try_from(merged).map_err(|error| {
            AccessError::caused(format!("cannot use the context {context:?}"), &error)
        })?;
        config.proxy_url = proxy_url.as_ref().and_then(|url| url.parse().ok());
        if let Some(cluster) = config
            .auth_info
            .exec
            .as_mut()
            .and_then(|exec| exec.cluster.as_mut())
        {
            cluster.proxy_url.clone_from(&proxy_url);
        }
        Ok(Self {
            config,
            proxy_url,
            // A pipe delivers its content only once.
            files: match files
                .iter()
                .all(|file| file.is_file() || file == Path::new("/dev/null"))
            {
                true => files,
                false => Vec::new(),
            },
            context,
            user: selected.user.unwrap_or_default(),
        })
    }

    /// Returns the configuration.
    #[must_use]
    pub fn config(&self) -> &Config {
        &self.config
    }

    /// Sets the default namespace of the client.
    pub fn set_namespace(&mut self, namespace: String) {
        self.config.default_namespace = namespace;
    }

    pub(crate) fn proxy_url(&self) -> Option<&str> {
        self.proxy_url.as_deref()
    }

    /// Returns the kubeconfig files, and the name of the user's entry in them.
    pub(crate) fn user_entry(&self) -> (&[PathBuf], &str) {
        (&self.files, &self.user)
    }

    /// Reads the kubeconfig files again. Changes nothing if they are unusable, or if their credentials are meant for something else.
    pub(crate) fn reload(&mut self) -> Result<(), AccessError> {
        if self.files.is_empty() {
            return Ok(());
        }
        let new = Self::kubeconfig(self.files.clone(), Some(self.context.as_str()))?;
        let fixed = |config: &Config| {
            let user = config.auth_info.clone();
            let server = (config.cluster_url.clone(), config.accept_invalid_certs);
            (
                server,
                user.impersonate,
                user.impersonate_groups,
                user.impersonate_uid,
                user.impersonate_user_extra,
            )
        };
        if fixed(&new.config) != fixed(&self.config) {
            return Err(AccessError::new(format!(
                "`server`, `insecure-skip-tls-verify` or `as` has changed in the context {:?}; restart the host to apply the change",
                self.context
            )));
        }
        *self = new;
        Ok(())
    }
}

impl From<Config> for ConfigSource {
    fn from(config: Config) -> Self {
        // kube copies HTTPS_PROXY into the configuration, without regard to NO_PROXY.
        let inherited =
            proxy_rules::variable("HTTPS_PROXY").and_then(|url| url.parse::<Uri>().ok());
        let configured = config
            .proxy_url
            .as_ref()
            .filter(|url| Some(*url) != inherited.as_ref());
        Self {
            proxy_url: configured.map(Uri::to_string),
            config,
            files: Vec::new(),
            context: String::new(),
            user: String::new(),
        }
    }
}

fn unreadable(file: &Path, error: &KubeconfigError) -> AccessError {
    let what = format!("cannot read {}", file.display());
    let KubeconfigError::Parse(error) = error else {
        return AccessError::caused(what, error);
    };
    // The parser's message quotes the file, which contains secrets.
    let line = error
        .location()
        .map(|at| format!(" at line {}", at.line()))
        .unwrap_or_default();
    AccessError::new(format!(
        "{what}: the kubeconfig is invalid{line}; check it with `kubectl config view`"
    ))
}
