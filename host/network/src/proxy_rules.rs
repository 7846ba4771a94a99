//! The proxy variables, as kubectl and other programs in Go read them.

use std::net::IpAddr;

use ipnet::IpNet;

/// Returns the value of an environment variable, or else of its twin in lower case.
#[must_use]
pub fn variable(name: &str) -> Option<String> {
    configurator_files::variable(name)
        .or_else(|| configurator_files::variable(&name.to_lowercase()))
}

/// Returns whether the server is on loopback, or matches an entry of `NO_PROXY`. An invalid entry matches nothing.
#[must_use]
pub fn is_exempt(host: &str, port: u16, no_proxy: &str) -> bool {
    let parse = |host: &str| {
        Some(
            host.trim_matches(['[', ']'])
                .parse::<IpAddr>()
                .ok()?
                .to_canonical(),
        )
    };
    let host = host.to_lowercase();
    let address = parse(&host);
    let matches = |entry: &str| {
        if let Ok(network) = entry.parse::<IpNet>() {
            return address.is_some_and(|address| network.contains(&address));
        }
        let name = match entry.rsplit_once(':').filter(|_| parse(entry).is_none()) {
            Some((name, only)) if only == port.to_string() => name,
            Some(_) => return false,
            None => entry,
        };
        match name.strip_prefix("*.").or(name.strip_prefix('.')) {
            _ if address.is_some() => parse(name) == address,
            Some(domain) => host.ends_with(&format!(".{domain}")),
            None => host == name || host.ends_with(&format!(".{name}")),
        }
    };
    let no_proxy = no_proxy.to_lowercase();
    let mut entries = no_proxy
        .split(',')
        .map(str::trim)
        .filter(|entry| !entry.is_empty());
    host == "localhost"
        || address.is_some_and(|address| address.is_loopback())
        || entries.any(|entry| entry == "*" || matches(entry))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_proxy_matches_domains_addresses_networks_and_ports() {
        for (server, no_proxy, expected) in [
            ("api.example", "", false),
            ("localhost:6443", "", true),
            ("127.0.0.2", "", true),
            ("[::1]:6443", "", true),
            ("api.example", "a,*", true),
            ("api.example:6443", "a b,, EXAMPLE ,", true),
            ("api.example", "ample", false),
            ("api.example", ".example", true),
            ("api.example", "*.example", true),
            ("api.example", ".api.example", false),
            ("api.example", "api.example:443", true),
            ("api.example:6443", "api.example:443", false),
            ("192.0.2.1", "192.0.2.9/24", true),
            ("192.0.2.1", "192.0.2.1:443", true),
            ("192.0.2.1", "192.0.2.10,2.1", false),
            ("[2001:db8::1]", "2001:db8:0::1", true),
            ("[2001:db8::1]", "[2001:db8::1]:443", true),
            ("[2001:db8::1]", "2001:db8::/32", true),
        ] {
            let server: reqwest::Url = format!("https://{server}").parse().unwrap();
            assert_eq!(
                is_exempt(
                    server.host_str().unwrap(),
                    server.port().unwrap_or(443),
                    no_proxy
                ),
                expected,
                "{server} {no_proxy}"
            );
        }
    }
}
