//! The cryptography behind TLS and signatures.

use rustls::crypto::CryptoProvider;

/// Returns the algorithms of ring.
#[must_use]
#[expect(
    deprecated,
    reason = "ring has no post-quantum key exchange, but aws-lc-rs would add a second, large C library to each build"
)]
pub fn ring_provider() -> CryptoProvider {
    rustls::crypto::ring::default_provider()
}

/// Makes ring the provider of the process, unless it has one. Clients of reqwest panic without a provider.
pub fn ensure_crypto_provider() {
    if CryptoProvider::get_default().is_none() {
        // An error means that other code has just installed one.
        let _ = ring_provider().install_default();
    }
}
