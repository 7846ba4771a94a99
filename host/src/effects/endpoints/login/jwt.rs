//! Signs the JWTs with which logins start (RFC 7515).

use base64::prelude::{BASE64_URL_SAFE_NO_PAD, Engine as _};
use configurator_core::endpoint::exchange::{Algorithm, SignedJwt};
use configurator_core::time::Timestamp;
use rustls::SignatureScheme;
use rustls::crypto::ring::sign::any_supported_type;
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::sign::Signer;
use serde::Deserialize;
use serde_json::{Map, Value, json};
use sha2::{Digest as _, Sha256};

/// The seconds by which the server's clock may be behind.
const SKEW: i64 = 60;
/// The longest lifetime that GitHub accepts, in seconds.
const LIFETIME: i64 = 600;

/// A private key, and what its Secret adds to a JWT.
#[derive(Clone, Default, Hash)]
pub(in crate::effects::endpoints) struct SigningKey {
    pem: String,
    id: Option<String>,
    issuer: Option<String>,
    thumbprint: Option<String>,
}

/// The fields of Google's key file that have an effect. Its URLs have none.
#[derive(Default, Deserialize)]
#[serde(default)]
struct KeyFile {
    r#type: String,
    private_key: String,
    private_key_id: Option<String>,
    client_email: Option<String>,
}

impl SigningKey {
    /// Reads the values of a Secret. An error continues a sentence about that Secret.
    pub(in crate::effects::endpoints) fn read(
        jwt: &SignedJwt,
        text: &str,
        certificate: Option<&str>,
    ) -> Result<Self, String> {
        let mut key = Self {
            pem: text.to_owned(),
            id: jwt.key_id.clone(),
            ..Self::default()
        };
        if jwt.is_key_file {
            let file: KeyFile = serde_json::from_str(text).unwrap_or_default();
            // The other types name files, URLs and programs.
            if file.r#type != "service_account" || file.client_email.is_none() {
                return Err(format!(
                    "must have a key file of the type `service_account` in {:?}; for a workload identity, name a ServiceAccount instead",
                    jwt.key
                ));
            }
            (key.pem, key.id, key.issuer) =
                (file.private_key, file.private_key_id, file.client_email);
        }
        if let Some((name, pem)) = jwt.certificate.as_ref().zip(certificate) {
            let der = CertificateDer::from_pem_slice(pem.as_bytes())
                .map_err(|_| format!("must have a certificate in PEM in {name:?}"))?;
            key.thumbprint = Some(BASE64_URL_SAFE_NO_PAD.encode(Sha256::digest(der)));
        }
        match key.signer(jwt.algorithm) {
            Some(_) => Ok(key),
            None => Err(format!(
                "must have an unencrypted private key in PEM in {:?}; {} needs {}",
                jwt.key,
                name_of(jwt.algorithm),
                match jwt.algorithm {
                    Algorithm::Es256 => "the curve P-256",
                    Algorithm::Rs256 | Algorithm::Ps256 => "RSA with 2048 to 4096 bits",
                }
            )),
        }
    }

    fn signer(&self, algorithm: Algorithm) -> Option<Box<dyn Signer>> {
        let der = PrivateKeyDer::from_pem_slice(self.pem.as_bytes()).ok()?;
        any_supported_type(&der)
            .ok()?
            .choose_scheme(&[match algorithm {
                Algorithm::Rs256 => SignatureScheme::RSA_PKCS1_SHA256,
                Algorithm::Ps256 => SignatureScheme::RSA_PSS_SHA256,
                Algorithm::Es256 => SignatureScheme::ECDSA_NISTP256_SHA256,
            }])
    }

    /// Returns `None` if the system has no random numbers.
    pub(super) fn sign(&self, jwt: &SignedJwt, now: Timestamp) -> Option<String> {
        let mut header = json!({"alg": name_of(jwt.algorithm), "typ": "JWT"});
        for (name, value) in [("kid", &self.id), ("x5t#S256", &self.thumbprint)] {
            if let Some(value) = value {
                header
                    .as_object_mut()?
                    .insert(name.to_owned(), json!(value));
            }
        }
        let start = now.as_millis() / 1000 - SKEW;
        let mut claims = Map::from_iter(
            jwt.claims
                .iter()
                .map(|(name, it)| (name.clone(), json!(it))),
        );
        let mut add = |name: &str, value: Value| claims.insert(name.to_owned(), value);
        add("iat", start.into());
        add("exp", (start + LIFETIME).into());
        if let Some(issuer) = &self.issuer {
            add("iss", json!(issuer));
        }
        if jwt.claims.contains_key("sub") {
            let mut id = [0; 16];
            getrandom::fill(&mut id).ok()?;
            add("nbf", start.into());
            add("jti", BASE64_URL_SAFE_NO_PAD.encode(id).into());
        }
        let parts = [header, claims.into()].map(|it| BASE64_URL_SAFE_NO_PAD.encode(it.to_string()));
        let message = parts.join(".");
        let mut signature = self.signer(jwt.algorithm)?.sign(message.as_bytes()).ok()?;
        if jwt.algorithm == Algorithm::Es256 {
            signature = concatenated(&signature)?;
        }
        Some(format!(
            "{message}.{}",
            BASE64_URL_SAFE_NO_PAD.encode(signature)
        ))
    }
}

const fn name_of(algorithm: Algorithm) -> &'static str {
    match algorithm {
        Algorithm::Rs256 => "RS256",
        Algorithm::Ps256 => "PS256",
        Algorithm::Es256 => "ES256",
    }
}

/// Turns the two integers of an ECDSA signature from DER, which TLS uses, into 32 bytes each.
fn concatenated(der: &[u8]) -> Option<Vec<u8>> {
    let (mut rest, mut bytes) = (der.get(2..)?, Vec::new());
    while let [_, length, tail @ ..] = rest {
        let integer;
        (integer, rest) = tail.split_at_checked((*length).into())?;
        bytes.extend([&[0; 32], integer].concat().last_chunk::<32>()?);
    }
    Some(bytes)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_integer_of_a_signature_gets_32_bytes() {
        let der = [&[0x30, 38, 2, 33, 0][..], &[0xff; 32], &[2, 1, 7]].concat();
        assert_eq!(
            concatenated(&der).unwrap(),
            [&[0xff; 32][..], &[0; 31], &[7]].concat()
        );
    }
}
