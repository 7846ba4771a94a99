//! The certificate authority of the served API. The server keeps it in the store, so that a kubeconfig stays valid after a restart.

use configurator_store::{Read, Store, WriteError};
use rcgen::{
    BasicConstraints, CertificateParams, DnType, ExtendedKeyUsagePurpose, IsCa, Issuer, KeyPair,
    KeyUsagePurpose,
};
use rustls::ServerConfig;
use rustls::pki_types::{PrivateKeyDer, PrivatePkcs8KeyDer};
use serde::{Deserialize, Serialize};

use crate::error::ServeError;
use crate::keys;
use crate::options::ApiServerOptions;

/// The CA certificate, CA key and bearer token, which persist across restarts.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct Identity {
    pub(crate) ca_pem: String,
    ca_key_pem: String,
    pub(crate) token: String,
}

impl Identity {
    /// Loads the stored identity, or creates and stores a new one.
    pub(crate) async fn load_or_create(
        store: &Store,
        options: &ApiServerOptions,
    ) -> Result<Self, ServeError> {
        if let Some(stored) = store.get(keys::CERTIFICATES.as_bytes())? {
            return serde_json::from_slice(&stored)
                .map_err(|error| ServeError::Certificate(error.to_string()));
        }
        let generated = Self::generate(options)?;
        let bytes = serde_json::to_vec(&generated)
            .map_err(|error| ServeError::Certificate(error.to_string()))?;
        let stored = store
            .write(move |tx| match tx.get(keys::CERTIFICATES.as_bytes())? {
                Some(stored) => Ok(stored),
                None => {
                    tx.put(keys::CERTIFICATES, bytes.clone());
                    Ok::<_, configurator_store::StoreError>(bytes.into())
                }
            })
            .await
            .map_err(|error| match error {
                WriteError::Refused(error) | WriteError::Store(error) => error,
            })?;
        serde_json::from_slice(&stored).map_err(|error| ServeError::Certificate(error.to_string()))
    }

    /// Creates an identity without storing it.
    pub(crate) fn generate(options: &ApiServerOptions) -> Result<Self, ServeError> {
        let key = KeyPair::generate()?;
        let certificate = ca_params()?.self_signed(&key)?;
        let mut secret = [0u8; 32];
        (options.random)(&mut secret).map_err(|error| ServeError::Token(error.to_string()))?;
        let token = secret.iter().map(|byte| format!("{byte:02x}")).collect();
        Ok(Self {
            ca_pem: certificate.pem(),
            ca_key_pem: key.serialize_pem(),
            token,
        })
    }

    /// Builds the TLS configuration for a server on the loopback address, with a newly issued certificate.
    pub(crate) fn server_config(&self) -> Result<ServerConfig, ServeError> {
        let issuer = Issuer::new(ca_params()?, KeyPair::from_pem(&self.ca_key_pem)?);
        let key = KeyPair::generate()?;
        let mut params = CertificateParams::new(
            [
                "localhost",
                "127.0.0.1",
                "::1",
                "kubernetes",
                "kubernetes.default",
            ]
            .map(str::to_owned),
        )?;
        params
            .distinguished_name
            .push(DnType::CommonName, "configurator");
        params.extended_key_usages = vec![ExtendedKeyUsagePurpose::ServerAuth];
        params.key_usages = vec![KeyUsagePurpose::DigitalSignature];
        params.use_authority_key_identifier_extension = true;
        let certificate = params.signed_by(&key, &issuer)?;
        let key = PrivateKeyDer::Pkcs8(PrivatePkcs8KeyDer::from(key.serialize_der()));
        #[expect(deprecated, reason = "this server listens only on loopback")]
        let provider = std::sync::Arc::new(rustls::crypto::ring::default_provider());
        let mut config = ServerConfig::builder_with_provider(provider)
            .with_safe_default_protocol_versions()
            .and_then(|builder| {
                builder
                    .with_no_client_auth()
                    .with_single_cert(vec![certificate.der().clone()], key)
            })
            .map_err(|error| ServeError::Certificate(error.to_string()))?;
        config.alpn_protocols = vec![b"h2".to_vec(), b"http/1.1".to_vec()];
        Ok(config)
    }
}

/// Returns the parameters of the CA, which are always the same. Only its key is secret.
fn ca_params() -> Result<CertificateParams, rcgen::Error> {
    let mut params = CertificateParams::new(Vec::<String>::new())?;
    params
        .distinguished_name
        .push(DnType::CommonName, "configurator-ca");
    params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    params.key_usages = vec![
        KeyUsagePurpose::KeyCertSign,
        KeyUsagePurpose::DigitalSignature,
        KeyUsagePurpose::CrlSign,
    ];
    Ok(params)
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;

    #[tokio::test]
    async fn no_identity_is_stored_if_the_source_of_randomness_fails() {
        let mut options = ApiServerOptions::new(jiff::Timestamp::default);
        options.random = Arc::new(|_: &mut [u8]| Err(getrandom::Error::UNSUPPORTED));
        let store = Store::memory();
        let result = Identity::load_or_create(&store, &options).await;
        assert!(matches!(result, Err(ServeError::Token(_))));
        assert!(store.get(keys::CERTIFICATES.as_bytes()).unwrap().is_none());
    }
}
