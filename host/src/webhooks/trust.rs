//! Decides whether an API server accepts a certificate.

use std::time::Duration;

use configurator_core::time::Timestamp;
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use webpki::{EndEntityCert, Error, KeyUsage};

/// The reason why an API server refuses a certificate.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub(super) enum Flaw {
    #[error("tls.crt is not valid for {0}")]
    WrongName(String),
    #[error("tls.crt or its CA expired at {0}")]
    Expired(Timestamp),
    #[error("tls.crt is not valid before {0}")]
    NotYetValid(Timestamp),
    #[error("tls.crt is not a server certificate that ca.crt has signed")]
    Untrusted,
    #[error("{0}")]
    Unusable(String),
}

/// The certificates that the host presents, and those that it publishes as the `caBundle`.
#[derive(Clone)]
pub(super) struct Chain {
    pub(super) presented: Vec<CertificateDer<'static>>,
    pub(super) roots: Vec<CertificateDer<'static>>,
}

impl Chain {
    pub(super) fn check(&self, server_name: &str, now: Timestamp) -> Result<(), Flaw> {
        let leaf = self.leaf().ok_or(Flaw::Untrusted)?;
        if !ServerName::try_from(server_name)
            .is_ok_and(|name| leaf.verify_is_valid_for_subject_name(&name).is_ok())
        {
            return Err(Flaw::WrongName(server_name.to_owned()));
        }
        if let Some(Error::CertNotValidYet { not_before, .. }) = error_at(&leaf, now) {
            return Err(Flaw::NotYetValid(timestamp(not_before)));
        }
        match self.expiry(now) {
            Some(expiry) if expiry < now => Err(Flaw::Expired(expiry)),
            _ if self.roots.iter().any(|root| self.is_signed_by(root, now)) => Ok(()),
            _ => Err(Flaw::Untrusted),
        }
    }

    /// Returns the time at which the certificate expires, or the last CA that has signed it.
    pub(super) fn expiry(&self, now: Timestamp) -> Option<Timestamp> {
        let signers = self
            .roots
            .iter()
            .filter(|root| self.is_signed_by(root, now));
        let last_signer = signers.filter_map(not_after).max();
        not_after(self.presented.first()?)
            .into_iter()
            .chain(last_signer)
            .min()
    }

    fn leaf(&self) -> Option<EndEntityCert<'_>> {
        self.presented.first()?.try_into().ok()
    }

    fn is_signed_by(&self, root: &CertificateDer<'_>, now: Timestamp) -> bool {
        let (Some(leaf), Ok(anchor)) = (self.leaf(), webpki::anchor_from_trusted_cert(root)) else {
            return false;
        };
        if leaf.der() == *root {
            return true;
        }
        let (anchors, intermediates) = (
            std::slice::from_ref(&anchor),
            self.presented.get(1..).unwrap_or_default(),
        );
        let verified = leaf.verify_for_usage(
            webpki::ALL_VERIFICATION_ALGS,
            anchors,
            intermediates,
            unix_time(now),
            KeyUsage::server_auth(),
            None,
            None,
        );
        match verified.err() {
            None => true,
            Some(
                Error::UnknownIssuer
                | Error::InvalidSignatureForPublicKey
                | Error::CertExpired { .. }
                | Error::RequiredEkuNotFoundContext(_),
            ) => false,
            // An API server accepts more than webpki, such as P-521 or a CA as the leaf. Only keys and names can be compared then.
            Some(_) if leaf.issuer() == leaf.subject() => leaf
                .subject_public_key_info()
                .ends_with(&anchor.subject_public_key_info),
            Some(_) => self.presented.iter().any(|link| {
                EndEntityCert::try_from(link).is_ok_and(|link| *link.issuer() == *anchor.subject)
            }),
        }
    }
}

/// Returns the end of a certificate's validity, which webpki reveals only in an error.
fn not_after(certificate: &CertificateDer<'_>) -> Option<Timestamp> {
    match error_at(
        &certificate.try_into().ok()?,
        Timestamp::from_millis(i64::MAX),
    )? {
        Error::CertExpired { not_after, .. } => Some(timestamp(not_after)),
        _ => None,
    }
}

fn error_at(certificate: &EndEntityCert<'_>, time: Timestamp) -> Option<Error> {
    certificate
        .verify_for_usage(
            &[],
            &[],
            &[],
            unix_time(time),
            KeyUsage::server_auth(),
            None,
            None,
        )
        .err()
}

fn unix_time(time: Timestamp) -> UnixTime {
    UnixTime::since_unix_epoch(time.since(Timestamp::from_millis(0)))
}

fn timestamp(time: UnixTime) -> Timestamp {
    Timestamp::from_millis(0).after(Duration::from_secs(time.as_secs()))
}

#[cfg(test)]
mod tests {
    use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, DnType, IsCa, KeyPair};

    use super::*;

    type Issued = CertifiedIssuer<'static, KeyPair>;

    fn issue(name: &str, is_ca: bool, until: i32, issuer: Option<&Issued>) -> Issued {
        let mut params = CertificateParams::new([name.to_owned()]).unwrap();
        params.distinguished_name.push(DnType::CommonName, name);
        params.not_before = rcgen::date_time_ymd(2020, 1, 1);
        params.not_after = rcgen::date_time_ymd(until, 1, 1);
        if is_ca {
            params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        }
        let key = KeyPair::generate().unwrap();
        match issuer {
            Some(issuer) => Issued::signed_by(params, key, issuer).unwrap(),
            None => Issued::self_signed(params, key).unwrap(),
        }
    }

    #[test]
    fn a_certificate_needs_the_name_the_time_and_the_signature() {
        let year = |year: i32| {
            format!("{year}-01-01T00:00:00Z")
                .parse::<Timestamp>()
                .unwrap()
        };
        let [ca, other_ca] = [(); 2].map(|()| issue("ca", true, 2040, None));
        // `openssl req -x509` makes these.
        let [own, other_own] = [(); 2].map(|()| issue("host", true, 2030, None));
        let leaf = issue("host", false, 2030, Some(&ca));
        let leaf_ca = issue("host", true, 2030, Some(&ca));
        let middle = issue("middle", true, 2050, Some(&ca));
        let deep = issue("host", false, 2050, Some(&middle));
        let cases = [
            (vec![&leaf], vec![&other_ca, &ca], 2025, Ok(())),
            (vec![&leaf_ca], vec![&ca], 2025, Ok(())),
            (vec![&own], vec![&own], 2025, Ok(())),
            (vec![&deep, &middle], vec![&ca], 2025, Ok(())),
            (vec![&deep], vec![&ca], 2025, Err(Flaw::Untrusted)),
            (vec![&leaf], vec![&other_ca], 2025, Err(Flaw::Untrusted)),
            (vec![&own], vec![&other_own], 2025, Err(Flaw::Untrusted)),
            (
                vec![&ca],
                vec![&ca],
                2025,
                Err(Flaw::WrongName("host".into())),
            ),
            (
                vec![&leaf],
                vec![&ca],
                2019,
                Err(Flaw::NotYetValid(year(2020))),
            ),
            (vec![&leaf], vec![&ca], 2031, Err(Flaw::Expired(year(2030)))),
            (vec![&own], vec![&own], 2031, Err(Flaw::Expired(year(2030)))),
            (
                vec![&deep, &middle],
                vec![&ca],
                2041,
                Err(Flaw::Expired(year(2040))),
            ),
        ];
        for (index, (presented, roots, now, expected)) in cases.into_iter().enumerate() {
            let [presented, roots] =
                [presented, roots].map(|all| all.iter().map(|one| one.der().clone()).collect());
            assert_eq!(
                Chain { presented, roots }.check("host", year(now)),
                expected,
                "case {index}"
            );
        }
    }
}
