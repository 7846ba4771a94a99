//! The certificate authorities that a client trusts. They may change while the host runs.

use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::client::{Resumption, WebPkiServerVerifier};
use rustls::crypto::{CryptoProvider, verify_tls12_signature, verify_tls13_signature};
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::{ClientConfig, DigitallySignedStruct, Error, RootCertStore, SignatureScheme};

use crate::tls;

/// The minimum time between two reads of the system's authorities. A read takes milliseconds, and handlers can provoke it.
const SYSTEM_READ_INTERVAL: Duration = Duration::from_secs(5);

/// The certificate authorities that a client trusts.
///
/// # Guarantees
/// - The client reads the files at each handshake. While a file is unreadable, the client keeps the authorities that it read last.
/// - The client reads the system's authorities again before it refuses a server, at most every five seconds.
#[derive(Debug, Clone)]
pub struct Trust {
    pub(crate) includes_system: bool,
    pub(crate) certificates: Vec<CertificateDer<'static>>,
    pub(crate) files: Vec<PathBuf>,
}

impl Trust {
    /// Trusts only the authorities in this PEM file. Without a file, trusts the system's authorities.
    #[must_use]
    pub fn file_or_system(file: Option<&Path>) -> Self {
        Self {
            includes_system: file.is_none(),
            certificates: Vec::new(),
            files: Vec::from_iter(file.map(Path::to_owned)),
        }
    }

    /// Trusts only these authorities, in DER. Returns `None` if none of them is a certificate.
    #[must_use]
    pub fn only(authorities: Vec<Vec<u8>>) -> Option<Self> {
        let certificates = Vec::from_iter(authorities.into_iter().map(CertificateDer::from));
        let (usable, _) = RootCertStore::empty().add_parsable_certificates(certificates.clone());
        (usable > 0).then_some(Self {
            includes_system: false,
            certificates,
            files: Vec::new(),
        })
    }

    /// Returns a TLS configuration without a client certificate and without ALPN protocols. Reads no file yet.
    ///
    /// # Errors
    /// Fails if the crypto provider of the process supports no safe version of TLS.
    pub fn into_config(self) -> Result<ClientConfig, Error> {
        let provider = CryptoProvider::get_default().cloned();
        let provider = provider.unwrap_or_else(|| Arc::new(crate::ring_provider()));
        let has_files = !self.files.is_empty();
        let mut config = ClientConfig::builder_with_provider(provider.clone())
            .with_safe_default_protocol_versions()?
            .dangerous()
            .with_custom_certificate_verifier(Arc::new(ReloadingVerifier {
                trust: self,
                provider,
                loaded: Mutex::default(),
            }))
            .with_no_client_auth();
        // A resumed session skips the verifier, and would outlive the removal of its authority.
        if has_files {
            config.resumption = Resumption::disabled();
        }
        Ok(config)
    }

    /// Returns the authorities other than the system's.
    fn read(&self) -> Result<Vec<CertificateDer<'static>>, Error> {
        let mut roots = self.certificates.clone();
        for file in &self.files {
            roots.extend(read_certificates(file)?);
        }
        Ok(roots)
    }
}

fn read_certificates(file: &Path) -> Result<Vec<CertificateDer<'static>>, Error> {
    let unusable = |reason: &str| {
        Error::General(format!(
            "cannot use the CA file {}: {reason}",
            file.display()
        ))
    };
    let pem = configurator_files::read_utf8(file).map_err(|error| unusable(&error.to_string()))?;
    let found: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(&pem).collect();
    let found = found.ok().filter(|found| !found.is_empty());
    found.ok_or_else(|| unusable("it must contain certificates in PEM format"))
}

#[derive(Debug)]
struct ReloadingVerifier {
    trust: Trust,
    provider: Arc<CryptoProvider>,
    loaded: Mutex<Option<Arc<Authorities>>>,
}

#[derive(Debug)]
struct Authorities {
    /// The result of [`Trust::read`].
    roots: Vec<CertificateDer<'static>>,
    verifier: Arc<dyn ServerCertVerifier>,
    loaded_at: Instant,
}

impl ReloadingVerifier {
    fn loaded(&self) -> MutexGuard<'_, Option<Arc<Authorities>>> {
        self.loaded.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn current(&self) -> Result<Arc<Authorities>, Error> {
        let last = self.loaded().clone();
        let current = self.trust.read().and_then(|roots| match &last {
            Some(last) if last.roots == roots => Ok(last.clone()),
            _ => self.load(roots),
        });
        match (current, last) {
            (Err(error), Some(last)) => {
                tracing::warn!(%error, "keeping the previous certificate authorities");
                Ok(last)
            }
            (current, _) => current,
        }
    }

    fn load(&self, roots: Vec<CertificateDer<'static>>) -> Result<Arc<Authorities>, Error> {
        let provider = self.provider.clone();
        let mut listed = roots.clone();
        let verifier: Arc<dyn ServerCertVerifier> = if self.trust.includes_system {
            // This file may also hold the self-signed certificate of a server.
            if let Some(file) = std::env::var_os("SSL_CERT_FILE") {
                listed.extend(read_certificates(Path::new(&file)).unwrap_or_default());
            }
            Arc::new(rustls_platform_verifier::Verifier::new_with_extra_roots(
                roots.clone(),
                provider,
            )?)
        } else {
            let mut store = RootCertStore::empty();
            store.add_parsable_certificates(roots.clone());
            let built =
                WebPkiServerVerifier::builder_with_provider(Arc::new(store), provider).build();
            built.map_err(|error| Error::General(error.to_string()))?
        };
        let loaded = Arc::new(Authorities {
            roots,
            verifier: tls::trusting(listed, verifier),
            loaded_at: Instant::now(),
        });
        *self.loaded() = Some(loaded.clone());
        Ok(loaded)
    }
}

impl ServerCertVerifier for ReloadingVerifier {
    fn verify_server_cert(
        &self,
        certificate: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        ocsp: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        let mut current = self.current()?;
        let verify = |with: &Authorities| {
            with.verifier
                .verify_server_cert(certificate, intermediates, name, ocsp, now)
        };
        let verdict = verify(&current);
        if verdict.is_ok()
            || !self.trust.includes_system
            || current.loaded_at.elapsed() < SYSTEM_READ_INTERVAL
        {
            return verdict;
        }
        current = self.load(current.roots.clone())?;
        verify(&current)
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        let algorithms = &self.provider.signature_verification_algorithms;
        verify_tls12_signature(message, certificate, signature, algorithms)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        let algorithms = &self.provider.signature_verification_algorithms;
        verify_tls13_signature(message, certificate, signature, algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.provider
            .signature_verification_algorithms
            .supported_schemes()
    }
}
