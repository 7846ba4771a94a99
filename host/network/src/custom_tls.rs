//! TLS settings for a single server.

use std::hash::{DefaultHasher, Hash, Hasher as _};

use rustls::client::Resumption;
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject as _;
use rustls::{ClientConfig, Error};

use crate::tls;
use crate::trust::Trust;

/// TLS settings that replace those of [`Clients`](crate::Clients) for one server.
#[derive(Clone, Copy, Default, Hash)]
pub struct CustomTls<'a> {
    /// The only authorities to trust, in PEM.
    pub ca: Option<&'a str>,
    /// The client's certificate and key, in PEM.
    pub identity: Option<(&'a str, &'a str)>,
}

impl CustomTls<'_> {
    /// Returns a value that distinguishes the settings within one trust domain.
    pub(crate) fn fingerprint(self) -> u64 {
        let mut hasher = DefaultHasher::new();
        self.hash(&mut hasher);
        hasher.finish()
    }

    /// Applies the settings to a copy of the shared configuration.
    pub(crate) fn apply(self, mut config: ClientConfig) -> Result<ClientConfig, Error> {
        if let Some(pem) = self.ca {
            let found: Result<Vec<_>, _> =
                CertificateDer::pem_slice_iter(&configurator_files::to_utf8(pem.as_bytes()))
                    .collect();
            let trust = Trust::only(
                found
                    .unwrap_or_default()
                    .iter()
                    .map(|certificate| certificate.to_vec())
                    .collect(),
            );
            let trust = trust.ok_or_else(|| {
                Error::General("`ca` must contain certificates in PEM format".to_owned())
            })?;
            let protocols = std::mem::take(&mut config.alpn_protocols);
            config = trust.into_config()?;
            config.alpn_protocols = protocols;
        }
        if let Some((certificate, key)) = self.identity {
            config.client_auth_cert_resolver =
                tls::identity(certificate.as_bytes(), key.as_bytes()).map_err(|error| {
                    Error::General(format!("the client certificate is unusable: {error}"))
                })?;
            // Copies of a configuration share their sessions, and a resumed session keeps its identity.
            config.resumption = Resumption::disabled();
        }
        Ok(config)
    }
}
