//! Accepts two kinds of certificate that OpenSSL issues by default. Clients in Go accept them, and rustls alone does not.

use std::sync::Arc;

use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::client::{ResolvesClientCert, verify_server_name};
use rustls::crypto::CryptoProvider;
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName, UnixTime};
use rustls::server::ParsedCertificate;
use rustls::sign::{CertifiedKey, SingleCertAndKey};
use rustls::{CertificateError, DigitallySignedStruct, Error, SignatureScheme};

/// Extends a verifier to servers whose own certificate is one of `roots`, even if it is marked as an authority. Its name and its dates must
/// still be valid.
#[must_use]
pub(crate) fn trusting(
    roots: Vec<CertificateDer<'static>>,
    inner: Arc<dyn ServerCertVerifier>,
) -> Arc<dyn ServerCertVerifier> {
    Arc::new(RootVerifier { roots, inner })
}

/// Loads a client certificate of any X.509 version and its key, both from PEM.
///
/// # Errors
/// Fails if either is unusable, or if they do not match. The message does not quote the input.
pub fn identity(
    certificate: &[u8],
    key: &[u8],
) -> Result<Arc<dyn ResolvesClientCert>, Box<dyn std::error::Error + Send + Sync>> {
    let chain: Result<Vec<_>, _> =
        CertificateDer::pem_slice_iter(&configurator_files::to_utf8(certificate)).collect();
    let chain = chain.unwrap_or_default();
    let leaf = chain
        .first()
        .ok_or("the certificate must be in PEM format")?;
    let key = PrivateKeyDer::from_pem_slice(&configurator_files::to_utf8(key))
        .map_err(|_| "the key must be in PEM format, without a passphrase")?;
    let keys = match CryptoProvider::get_default() {
        Some(provider) => provider.key_provider,
        None => crate::ring_provider().key_provider,
    };
    let key = keys.load_private_key(key).map_err(
        |_| "the key is unsupported; use RSA with 2048 to 4096 bits, P-256, P-384 or Ed25519",
    )?;
    // rustls parses only version 3, but each version contains the public key in the same encoding.
    let is_match = key.public_key().is_none_or(|public| {
        let public: &[u8] = public.as_ref();
        leaf.windows(public.len().max(1)).any(|part| part == public)
    });
    if !is_match {
        return Err("the key does not belong to the certificate".into());
    }
    Ok(Arc::new(SingleCertAndKey::from(CertifiedKey::new(
        chain, key,
    ))))
}

#[derive(Debug)]
struct RootVerifier {
    roots: Vec<CertificateDer<'static>>,
    inner: Arc<dyn ServerCertVerifier>,
}

impl ServerCertVerifier for RootVerifier {
    fn verify_server_cert(
        &self,
        certificate: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        ocsp: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        let verdict = self
            .inner
            .verify_server_cert(certificate, intermediates, name, ocsp, now);
        let Err(Error::InvalidCertificate(CertificateError::Other(other))) = &verdict else {
            return verdict;
        };
        match other.0.downcast_ref::<webpki::Error>() {
            // webpki checks the dates before it reports this error.
            Some(webpki::Error::CaUsedAsEndEntity) => {
                if !self.roots.iter().any(|root| **root == **certificate) {
                    return Err(CertificateError::UnknownIssuer.into());
                }
                verify_server_name(&ParsedCertificate::try_from(certificate)?, name)?;
                Ok(ServerCertVerified::assertion())
            }
            Some(webpki::Error::UnsupportedCertVersion) => Err(Error::General(
                "the server's certificate predates X.509 version 3; issue one with a subjectAltName".to_owned(),
            )),
            _ => verdict,
        }
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.inner
            .verify_tls12_signature(message, certificate, signature)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.inner
            .verify_tls13_signature(message, certificate, signature)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.inner.supported_verify_schemes()
    }
}

#[cfg(test)]
mod tests {
    use base64::Engine as _;
    use rcgen::{BasicConstraints, Certificate, CertificateParams, IsCa, KeyPair};
    use rustls::RootCertStore;
    use rustls::client::WebPkiServerVerifier;

    use super::*;

    fn self_signed(last_year: i32) -> (Certificate, KeyPair) {
        let mut params = CertificateParams::new(["server".to_owned()]).unwrap();
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        params.not_after = rcgen::date_time_ymd(last_year, 1, 1);
        let key = KeyPair::generate().unwrap();
        (params.self_signed(&key).unwrap(), key)
    }

    #[test]
    fn a_server_may_present_a_trusted_authority_with_valid_names_and_dates() {
        let [valid, expired, unknown] =
            [2999, 2001, 2999].map(|year| self_signed(year).0.der().clone());
        let roots = vec![valid.clone(), expired.clone()];
        let mut store = RootCertStore::empty();
        store.add_parsable_certificates(roots.clone());
        let verifier = trusting(
            roots,
            WebPkiServerVerifier::builder_with_provider(
                Arc::new(store),
                crate::ring_provider().into(),
            )
            .build()
            .unwrap(),
        );
        for (certificate, name, expected) in [
            (&valid, "server", "Ok("),
            (&valid, "other", "NotValidForName"),
            (&expired, "server", "Expired"),
            (&unknown, "server", "UnknownIssuer"),
        ] {
            let name = ServerName::try_from(name).unwrap();
            let verdict =
                verifier.verify_server_cert(certificate, &[], &name, &[], UnixTime::now());
            assert!(format!("{verdict:?}").contains(expected), "{verdict:?}");
        }
    }

    #[test]
    fn a_client_certificate_of_version_1_needs_only_its_key() {
        let (certificate, key) = self_signed(2999);
        let mut der = certificate.der().to_vec();
        let version = der
            .windows(5)
            .position(|part| part == [0xa0, 3, 2, 1, 2])
            .unwrap();
        der[version + 4] = 0;
        let encoded = base64::prelude::BASE64_STANDARD.encode(der);
        let pem = format!("-----BEGIN CERTIFICATE-----\n{encoded}\n-----END CERTIFICATE-----\n");
        identity(pem.as_bytes(), key.serialize_pem().as_bytes()).unwrap();
        let other = KeyPair::generate().unwrap().serialize_pem();
        let error = identity(pem.as_bytes(), other.as_bytes()).unwrap_err();
        assert_eq!(
            error.to_string(),
            "the key does not belong to the certificate"
        );
    }
}
