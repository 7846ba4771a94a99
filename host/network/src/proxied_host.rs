//! Hosts to which an operator assigns a proxy.

use std::fmt;
use std::str::FromStr;

use configurator_core::glob;
use reqwest::Url;
use serde::{Serialize, Serializer};

use crate::clients::authority;

/// A host pattern and its proxy: `HOST = URL`.
///
/// `HOST` has the format of [`InternalHost`](crate::InternalHost). The URL has the scheme `http` or `socks5`. It may contain a login, which
/// formatting and serialization omit.
#[derive(Clone, PartialEq, Eq)]
pub struct ProxiedHost {
    pattern: String,
    proxy: Url,
}

impl ProxiedHost {
    /// Returns the proxy, with its login, if the pattern matches the server of a URL.
    pub(crate) fn proxy_for(&self, url: &Url) -> Option<String> {
        glob::matches(&self.pattern, &authority(url))
            .then(|| crate::proxy::resolving_remotely(self.proxy.as_str()))
    }
}

impl FromStr for ProxiedHost {
    /// The message omits the text, which may contain a password.
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let (pattern, proxy) = text.split_once('=').ok_or(
            "must be HOST = URL, such as `api.example.com = http://proxy.example.com:3128`",
        )?;
        let pattern = pattern.trim().to_ascii_lowercase();
        let is_allowed = |c: char| c.is_ascii_alphanumeric() || "*.-_:[]".contains(c);
        if pattern.is_empty() || !pattern.chars().all(is_allowed) {
            return Err("must start with one host, without a scheme or a path");
        }
        if pattern.ends_with(":443") || pattern.ends_with(":80") {
            return Err("must omit the host's port if it is 80 or 443");
        }
        // A client has one set of TLS settings, so a proxy with `https` would get the authority and the certificate of the server.
        let proxy = Url::parse(proxy.trim())
            .ok()
            .filter(|url| matches!(url.scheme(), "http" | "socks5") && url.has_host())
            .filter(|url| matches!(url.path(), "" | "/") && url.query().or(url.fragment()).is_none())
            .ok_or("must end with an http:// or socks5:// URL without a path; percent-encode a password")?;
        Ok(Self { pattern, proxy })
    }
}

impl fmt::Display for ProxiedHost {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "{} = {}://{}",
            self.pattern,
            self.proxy.scheme(),
            authority(&self.proxy)
        )
    }
}

impl fmt::Debug for ProxiedHost {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

impl Serialize for ProxiedHost {
    fn serialize<S: Serializer>(&self, output: S) -> Result<S::Ok, S::Error> {
        output.collect_str(self)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_client_sees_the_login() {
        let entry: ProxiedHost = " *.Example = socks5://ada:hunter22@proxy:1080 "
            .parse()
            .unwrap();
        assert_eq!(format!("{entry:?}"), "*.example = socks5://proxy:1080");
        let proxy = |url: &str| entry.proxy_for(&url.parse().unwrap());
        assert_eq!(
            proxy("https://a.example/").unwrap(),
            "socks5h://ada:hunter22@proxy:1080"
        );
        assert_eq!(proxy("https://a.example:8443/"), None);
    }

    #[test]
    fn an_entry_that_could_not_work_is_refused() {
        for text in [
            "a.example",
            "= http://proxy",
            "https://a.example = http://proxy",
            "a.example b.example = http://proxy",
            "a.example:443 = http://proxy",
            "a.example = proxy:3128",
            "a.example = https://proxy",
            "a.example = http://ada:12/34@proxy",
        ] {
            assert!(text.parse::<ProxiedHost>().is_err(), "{text}");
        }
    }
}
