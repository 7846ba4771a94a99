//! The certificate that all replicas share through a Secret.
//!
//! The host's own certificates are self-signed. The Secret holds the current one and the next one, and `ca.crt` lists both and the previous
//! one. The API server therefore trusts a certificate long before a replica presents it, and replicas need not switch at the same time.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use configurator_core::time::Timestamp;
use k8s_openapi::ByteString;
use rcgen::{CertificateParams, DnType, ExtendedKeyUsagePurpose, KeyPair};
use rustls::ServerConfig;
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use tokio::sync::watch;
use tower::BoxError;

use super::trust::{Chain, Flaw};

const DAY: Duration = Duration::from_hours(24);
const ROTATION_INTERVAL: Duration = DAY.saturating_mul(90);
const VALIDITY: Duration = DAY.saturating_mul(365);

type Data = BTreeMap<String, ByteString>;

/// The certificate that the host presents.
#[derive(Default)]
pub(super) struct Certificate(watch::Sender<Option<Loaded>>);

#[derive(Clone)]
struct Loaded {
    config: Arc<ServerConfig>,
    bundle: String,
    chain: Chain,
    is_valid: bool,
}

impl Certificate {
    /// Uses the certificate in a Secret for new connections, and returns its flaw. A flawed certificate never replaces a valid one. It
    /// does serve as the first one, so that the host registers its webhooks and writes do not pass unchecked.
    pub(super) fn load(&self, data: &Data, server_name: &str, now: Timestamp) -> Option<Flaw> {
        let config = server_config(data, "tls").map_err(|error| error.to_string());
        let (config, chain) = match (config, chain(data)) {
            (Ok(config), Ok(chain)) => (Arc::new(config), chain),
            (Err(error), _) | (_, Err(error)) => return Some(Flaw::Unusable(error)),
        };
        let flaw = chain.check(server_name, now).err();
        self.0.send_modify(|loaded| {
            if flaw.is_none() || loaded.as_ref().is_none_or(|earlier| !earlier.is_valid) {
                *loaded = Some(Loaded {
                    config,
                    bundle: STANDARD.encode(pem(data, "ca.crt")),
                    chain,
                    is_valid: flaw.is_none(),
                });
            }
        });
        flaw
    }

    /// Checks the presented certificate again, because it may have expired.
    pub(super) fn recheck(&self, server_name: &str, now: Timestamp) -> Option<Flaw> {
        let mut flaw = None;
        self.0.send_modify(|loaded| {
            if let Some(loaded) = loaded {
                flaw = loaded.chain.check(server_name, now).err();
                loaded.is_valid = flaw.is_none();
            }
        });
        flaw
    }

    pub(super) fn expiry(&self, now: Timestamp) -> Option<Timestamp> {
        self.0.borrow().as_ref()?.chain.expiry(now)
    }

    /// Waits until the host presents a certificate that an API server accepts.
    pub(super) async fn usable(&self) {
        let mut changes = self.0.subscribe();
        while !changes
            .borrow_and_update()
            .as_ref()
            .is_some_and(|loaded| loaded.is_valid)
        {
            // `self` holds the sender.
            let _ = changes.changed().await;
        }
    }

    /// Waits for the first certificate, and returns the `caBundle` in Base64.
    pub(super) async fn bundle(&self) -> String {
        self.loaded().await.bundle
    }

    pub(super) async fn server_config(&self) -> Arc<ServerConfig> {
        self.loaded().await.config
    }

    async fn loaded(&self) -> Loaded {
        let mut changes = self.0.subscribe();
        loop {
            if let Some(loaded) = &*changes.borrow_and_update() {
                return loaded.clone();
            }
            // `self` holds the sender.
            let _ = changes.changed().await;
        }
    }
}

fn text<'a>(data: &'a Data, key: &str) -> &'a str {
    data.get(key)
        .and_then(|value| str::from_utf8(&value.0).ok())
        .unwrap_or_default()
}

fn pem(data: &Data, key: &str) -> Vec<u8> {
    data.get(key)
        .map(|value| configurator_files::to_utf8(&value.0))
        .unwrap_or_default()
}

fn certificates(data: &Data, key: &str) -> Result<Vec<CertificateDer<'static>>, String> {
    let parsed: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(&pem(data, key)).collect();
    parsed
        .ok()
        .filter(|chain| !chain.is_empty())
        .ok_or_else(|| format!("{key} must hold certificates in PEM"))
}

fn chain(data: &Data) -> Result<Chain, String> {
    Ok(Chain {
        presented: certificates(data, "tls.crt")?,
        roots: certificates(data, "ca.crt")?,
    })
}

fn server_config(data: &Data, stem: &str) -> Result<ServerConfig, BoxError> {
    let chain = certificates(data, &format!("{stem}.crt"))?;
    let key = PrivateKeyDer::from_pem_slice(&pem(data, &format!("{stem}.key")));
    let key = key.map_err(|_| format!("{stem}.key must hold a private key in PEM"))?;
    let builder =
        ServerConfig::builder_with_provider(Arc::new(configurator_network::ring_provider()));
    Ok(builder
        .with_safe_default_protocol_versions()?
        .with_no_client_auth()
        .with_single_cert(chain, key)
        .map_err(|error| format!("{stem}.key does not fit {stem}.crt ({error})"))?)
}

/// Returns the new data of the host's own Secret, or `None` if no rotation is due.
pub(super) fn rotated(
    data: &Data,
    server_name: &str,
    now: Timestamp,
) -> Result<Option<Data>, rcgen::Error> {
    let is_intact = ["tls", "next"]
        .iter()
        .all(|stem| server_config(data, stem).is_ok())
        && certificates(data, "ca.crt").is_ok();
    let mut names = Vec::from_iter(text(data, "names").split_whitespace().map(str::to_owned));
    let has_name = names.iter().any(|name| name == server_name);
    if !has_name {
        // Earlier names stay. Otherwise, replicas with different settings would replace each other's certificates forever.
        names.push(server_name.to_owned());
    }
    // A replica whose clock is behind must not replace the certificate of the others.
    let is_valid = chain(data).is_ok_and(|chain| {
        matches!(
            chain.check(server_name, now),
            Ok(()) | Err(Flaw::NotYetValid(_))
        )
    });
    let rotated_at = text(data, "rotated-at")
        .parse::<Timestamp>()
        .ok()
        .filter(|_| is_intact && has_name && is_valid);
    let (certificate, key) = match rotated_at.map(|at| now.since(at)) {
        Some(age) if age < ROTATION_INTERVAL => return Ok(None),
        Some(age) if age < 2 * ROTATION_INTERVAL => (
            text(data, "next.crt").to_owned(),
            text(data, "next.key").to_owned(),
        ),
        _ => issue(&names, now)?,
    };
    let (next_certificate, next_key) = issue(&names, now)?;
    let previous = if is_intact { text(data, "tls.crt") } else { "" };
    let fields = [
        (
            "ca.crt",
            format!("{previous}{certificate}{next_certificate}"),
        ),
        ("tls.crt", certificate),
        ("tls.key", key),
        ("next.crt", next_certificate),
        ("next.key", next_key),
        ("names", names.join(" ")),
        ("rotated-at", now.to_string()),
    ];
    Ok(Some(
        fields
            .map(|(key, value)| (key.to_owned(), ByteString(value.into_bytes())))
            .into(),
    ))
}

/// Returns a certificate and its key in PEM.
fn issue(names: &[String], now: Timestamp) -> Result<(String, String), rcgen::Error> {
    let key = KeyPair::generate()?;
    let mut params = CertificateParams::new(names)?;
    let now = rcgen::date_time_ymd(1970, 1, 1) + now.since(Timestamp::from_millis(0));
    params.not_before = now - DAY;
    params.not_after = now + VALIDITY;
    params
        .distinguished_name
        .push(DnType::CommonName, "configurator webhooks");
    params.extended_key_usages = vec![ExtendedKeyUsagePurpose::ServerAuth];
    Ok((params.self_signed(&key)?.pem(), key.serialize_pem()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_bundles_before_and_after_a_rotation_trust_both_certificates() {
        let on_day = |data: &Data, name: &str, day: u32| {
            rotated(
                data,
                name,
                Timestamp::from_millis(0).after(DAY * (20_000 + day)),
            )
            .unwrap()
        };
        let trusts =
            |bundle: &Data, server: &Data| text(bundle, "ca.crt").contains(text(server, "tls.crt"));
        let first = on_day(&Data::new(), "a", 0).unwrap();
        assert!(on_day(&first, "a", 89).is_none());
        let second = on_day(&first, "a", 90).unwrap();
        assert!(
            first["tls.key"] != second["tls.key"]
                && trusts(&first, &second)
                && trusts(&second, &first)
        );
        assert!(!trusts(&on_day(&second, "a", 180).unwrap(), &first));
        // The prepared certificate has expired by then.
        assert!(!trusts(&first, &on_day(&first, "a", 400).unwrap()));

        let mut renamed = on_day(&first, "b", 1).unwrap();
        assert!(on_day(&renamed, "a", 1).is_none());
        renamed.remove("tls.key");
        let load = |data: &Data| {
            Certificate::default().load(data, "a", Timestamp::from_millis(0).after(DAY * 20_001))
        };
        assert!(matches!(load(&renamed), Some(Flaw::Unusable(_))));
        renamed.insert("tls.key".to_owned(), first["tls.key"].clone());
        assert!(
            load(&renamed)
                .unwrap()
                .to_string()
                .starts_with("tls.key does not fit")
        );
        assert_eq!(load(&on_day(&renamed, "a", 1).unwrap()), None);

        let mut untrusted = first;
        untrusted.insert("ca.crt".to_owned(), renamed["next.crt"].clone());
        assert_eq!(load(&untrusted), Some(Flaw::Untrusted));
        assert_eq!(load(&on_day(&untrusted, "a", 1).unwrap()), None);
    }

    #[test]
    fn a_valid_certificate_stays_until_it_expires() {
        use futures::FutureExt as _;

        let now = Timestamp::from_millis(0).after(DAY * 20_000);
        let certificate = Certificate::default();
        for (name, is_usable) in [("other", false), ("a", true), ("other", true)] {
            let data = rotated(&Data::new(), name, now).unwrap().unwrap();
            assert_eq!(certificate.load(&data, "a", now).is_none(), name == "a");
            assert_eq!(certificate.usable().now_or_never().is_some(), is_usable);
        }
        let expiry = now.after(VALIDITY);
        assert_eq!(
            certificate.recheck("a", expiry.after(DAY)),
            Some(Flaw::Expired(expiry))
        );
        assert!(certificate.usable().now_or_never().is_none());
    }
}
