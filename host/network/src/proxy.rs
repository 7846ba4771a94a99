//! Selects the proxy of the environment for an HTTP client.

use reqwest::Url;

use crate::proxy_rules::{self, variable};

/// Returns the proxy for a URL, if any. The result may contain a password.
#[must_use]
pub fn for_url(url: &Url) -> Option<String> {
    let name = if url.scheme() == "https" {
        "HTTPS_PROXY"
    } else {
        "HTTP_PROXY"
    };
    let proxy = variable(name).filter(|_| !is_exempt(url))?;
    Some(resolving_remotely(&proxy))
}

/// Rewrites the URL of a SOCKS proxy so that the proxy resolves names, as it does for clients in Go.
#[must_use]
pub fn resolving_remotely(proxy: &str) -> String {
    proxy.replacen("socks5://", "socks5h://", 1)
}

pub(crate) fn is_exempt(url: &Url) -> bool {
    proxy_rules::is_exempt(
        url.host_str().unwrap_or_default(),
        url.port_or_known_default().unwrap_or_default(),
        &variable("NO_PROXY").unwrap_or_default(),
    )
}
