//! Certificate authorities for registries.

use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject as _;

/// CA certificates that the host trusts for registries.
#[derive(Debug, Clone)]
pub struct CaCertificates(Vec<CertificateDer<'static>>);

/// An error in parsing certificates.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum CaCertificatesError {
    /// The text contains no certificate.
    #[error("no certificate found: a PEM certificate begins with -----BEGIN CERTIFICATE-----")]
    Empty,
    /// One of the certificates is invalid.
    #[error("its certificate {number} cannot be read: {reason}")]
    Invalid {
        /// The certificate's position, starting at 1.
        number: usize,
        /// The reason why the certificate is invalid.
        reason: String,
    },
}

impl CaCertificates {
    /// Parses one or more certificates in PEM format.
    ///
    /// # Errors
    /// Fails if the text contains no certificate, or one of them is invalid.
    pub fn from_pem(pem: &[u8]) -> Result<Self, CaCertificatesError> {
        let mut found = Vec::new();
        for (index, certificate) in
            CertificateDer::pem_slice_iter(&configurator_files::to_utf8(pem)).enumerate()
        {
            let invalid = |reason: String| CaCertificatesError::Invalid {
                number: index + 1,
                reason,
            };
            let certificate = certificate.map_err(|error| invalid(error.to_string()))?;
            webpki::anchor_from_trusted_cert(&certificate)
                .map_err(|error| invalid(error.to_string()))?;
            found.push(certificate);
        }
        match found.is_empty() {
            true => Err(CaCertificatesError::Empty),
            false => Ok(Self(found)),
        }
    }

    pub(super) fn certificates(&self) -> &[CertificateDer<'static>] {
        &self.0
    }
}

#[cfg(test)]
mod tests {
    use expect_test::{Expect, expect};

    use super::*;

    fn check(pem: &str, expected: Expect) {
        let actual = match CaCertificates::from_pem(pem.as_bytes()) {
            Ok(CaCertificates(certificates)) => format!("{} certificates", certificates.len()),
            Err(error) => error.to_string(),
        };
        expected.assert_eq(&actual);
    }

    #[test]
    fn pem_without_a_valid_certificate_is_refused() {
        check(
            "",
            expect![
                "no certificate found: a PEM certificate begins with -----BEGIN CERTIFICATE-----"
            ],
        );
        check(
            include_str!("testdata/cosign.pub"),
            expect![
                "no certificate found: a PEM certificate begins with -----BEGIN CERTIFICATE-----"
            ],
        );
        check(
            "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n",
            expect!["its certificate 1 cannot be read: TrailingData(SignedData)"],
        );
    }
}
