//! Selects the proxy for a server, by the rules of kubectl.
//!
//! kube's selection differs: it compares `NO_PROXY` with the address of the proxy, and drops the login for SOCKS5.

mod stream;

use configurator_network::proxy_rules::is_exempt;
use http::uri::Authority;
use http::{HeaderValue, Uri};
use percent_encoding::percent_decode_str;

pub(crate) use self::stream::Stream;
use crate::credential::basic;
use crate::error::AccessError;

#[derive(Clone, PartialEq, Eq)]
pub(crate) struct Proxy {
    protocol: Protocol,
    /// The address, without the login. Its scheme is `https` if the proxy expects TLS, and `http` otherwise.
    address: Uri,
    /// The user's name and password.
    login: Option<(String, String)>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Protocol {
    /// An HTTP proxy that opens a tunnel to a server with TLS.
    Tunnel,
    /// An HTTP proxy that forwards each request to a server without TLS.
    Forward,
    Socks5,
}

impl Proxy {
    /// Returns the configured proxy, or else the proxy from the environment. `NO_PROXY` applies only to the latter.
    pub fn select(
        server: &Uri,
        configured: Option<&str>,
        variable: impl Fn(&str) -> Option<String>,
    ) -> Result<Option<Self>, AccessError> {
        let (name, protocol) = match server.scheme_str() {
            Some("http") => ("HTTP_PROXY", Protocol::Forward),
            _ => ("HTTPS_PROXY", Protocol::Tunnel),
        };
        let host = server.host().unwrap_or_default();
        let no_proxy = variable("NO_PROXY").unwrap_or_default();
        let (origin, url) = match (configured, variable(name)) {
            (Some(url), _) => ("proxy-url", url.to_owned()),
            (None, Some(url)) if !is_exempt(host, port_of(server), &no_proxy) => (name, url),
            (None, _) => return Ok(None),
        };
        Self::parse(url.trim(), protocol).map(Some).ok_or_else(|| {
            AccessError::new(format!(
                "{origin} is invalid; write SCHEME://[USER:PASSWORD@]HOST[:PORT] with the scheme http, https or socks5"
            ))
        })
    }

    fn parse(url: &str, http: Protocol) -> Option<Self> {
        let (scheme, rest) = url.split_once("://").unwrap_or(("http", url));
        let (protocol, scheme, default_port) = match &*scheme.to_lowercase() {
            "http" => (http, "http", 80),
            "https" => (http, "https", 443),
            "socks5" | "socks5h" => (Protocol::Socks5, "http", 1080),
            _ => return None,
        };
        let (login, rest) = rest.rsplit_once('@').unwrap_or(("", rest));
        let (name, password) = login.split_once(':').unwrap_or((login, ""));
        let decode = |text: &str| percent_decode_str(text).decode_utf8_lossy().into_owned();
        let authority: Authority = rest.split('/').next()?.parse().ok()?;
        let port = match authority.as_str() == authority.host() {
            true => default_port,
            false => authority.port_u16()?,
        };
        Some(Self {
            protocol,
            address: format!("{scheme}://{}:{port}", authority.host())
                .parse()
                .ok()?,
            login: (!login.is_empty()).then(|| (decode(name), decode(password))),
        })
    }

    /// Returns the header `Proxy-Authorization`, if each request needs it.
    pub(crate) fn request_authorization(&self) -> Option<HeaderValue> {
        self.authorization()
            .filter(|_| self.protocol == Protocol::Forward)
    }

    fn authorization(&self) -> Option<HeaderValue> {
        let (name, password) = self.login.as_ref()?;
        basic(name, password).ok()
    }
}

fn port_of(server: &Uri) -> u16 {
    server.port_u16().unwrap_or(match server.scheme_str() {
        Some("http") => 80,
        _ => 443,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_kubeconfig_takes_precedence_over_the_environment() {
        let variable = |name: &str| match name {
            "HTTPS_PROXY" => Some("secure:3128/".to_owned()),
            "HTTP_PROXY" => Some("https://plain".to_owned()),
            _ => Some("near,secure".to_owned()),
        };
        let select = |server: &str, configured: Option<&str>| match Proxy::select(
            &server.parse().unwrap(),
            configured,
            variable,
        ) {
            Ok(Some(proxy)) => format!("{:?} {}", proxy.protocol, proxy.address),
            Ok(None) => "direct".to_owned(),
            Err(error) => error.to_string(),
        };
        assert_eq!(select("https://far", None), "Tunnel http://secure:3128/");
        assert_eq!(select("http://far", None), "Forward https://plain:443/");
        assert_eq!(select("https://near", None), "direct");
        assert_eq!(
            select("https://near", Some("socks5://a:b@own")),
            "Socks5 http://own:1080/"
        );
        for url in ["ftp://a:secret@own", "http://a:secret"] {
            let error = select("https://far", Some(url));
            assert!(
                error.starts_with("proxy-url is invalid") && !error.contains("secret"),
                "{error}"
            );
        }
    }
}
