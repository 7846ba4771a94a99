//! The connector of tests. It runs after the guard, and refuses every destination except loopback.
//!
//! reqwest has no replaceable connector, so these checks sit where an address reaches its connector: in a URL, and in a resolver's result.

use std::io;
use std::net::IpAddr;
use std::sync::OnceLock;

use reqwest::dns::{Addrs, Name, Resolve, Resolving};
use reqwest::{ClientBuilder, Url};

static RECORD: OnceLock<fn(&str)> = OnceLock::new();

/// Confines the clients that this process creates from now on to loopback. Passes each refused destination to the `record` of the first
/// call. This function serves the project's tests, and is outside the stable API.
pub fn confine_to_loopback(record: fn(&str)) {
    RECORD.get_or_init(|| record);
}

/// Records and refuses a name or an address outside loopback, if the process is confined.
pub(crate) fn check(host: &str) -> io::Result<()> {
    match RECORD.get() {
        Some(record) if !is_loopback(host) => {
            record(host);
            Err(io::Error::other("a test may connect only to loopback"))
        }
        _ => Ok(()),
    }
}

fn is_loopback(host: &str) -> bool {
    host == "localhost" || address(host).is_some_and(|address| address.is_loopback())
}

fn address(host: &str) -> Option<IpAddr> {
    host.trim_matches(['[', ']']).parse().ok()
}

/// Checks the addresses in the URLs of a server and its proxy, and replaces the default resolver, if the process is confined.
pub(crate) fn confine(
    builder: ClientBuilder,
    url: &Url,
    proxy: Option<&str>,
) -> io::Result<ClientBuilder> {
    if RECORD.get().is_none() {
        return Ok(builder);
    }
    let proxy = proxy.and_then(|proxy| {
        Url::parse(proxy)
            .or_else(|_| Url::parse(&format!("http://{proxy}")))
            .ok()
    });
    let hosts = proxy.iter().chain([url]).filter_map(Url::host_str);
    hosts
        .filter(|host| address(host).is_some())
        .try_for_each(check)?;
    Ok(builder.dns_resolver(Confined(Unguarded)))
}

/// A resolver whose results must be on loopback, if the process is confined.
pub(crate) struct Confined<R>(pub(crate) R);

impl<R: Resolve> Resolve for Confined<R> {
    fn resolve(&self, name: Name) -> Resolving {
        let resolving = self.0.resolve(name);
        if RECORD.get().is_none() {
            return resolving;
        }
        Box::pin(async move {
            let found = Vec::from_iter(resolving.await?);
            for address in &found {
                check(&address.ip().to_string())?;
            }
            Ok(Box::new(found.into_iter()) as Addrs)
        })
    }
}

/// The resolver of a client without a guard.
struct Unguarded;

impl Resolve for Unguarded {
    fn resolve(&self, name: Name) -> Resolving {
        Box::pin(async move {
            check(name.as_str())?;
            let found = Vec::from_iter(tokio::net::lookup_host((name.as_str(), 0)).await?);
            Ok(Box::new(found.into_iter()) as Addrs)
        })
    }
}

#[cfg(test)]
mod tests {
    use std::net::SocketAddr;
    use std::sync::Mutex;

    use super::*;

    struct Fixed([&'static str; 2]);

    impl Resolve for Fixed {
        fn resolve(&self, _: Name) -> Resolving {
            let found = self
                .0
                .map(|address| SocketAddr::new(address.parse().unwrap(), 0));
            Box::pin(async move { Ok(Box::new(found.into_iter()) as Addrs) })
        }
    }

    /// The test builds no client, so it cannot connect if a check fails.
    #[tokio::test]
    async fn everything_but_loopback_is_recorded_and_refused() {
        static REFUSED: Mutex<Vec<String>> = Mutex::new(Vec::new());
        confine_to_loopback(|host| REFUSED.lock().unwrap().push(host.to_owned()));
        for (url, proxy, is_accepted) in [
            ("http://127.0.0.1", None, true),
            ("http://[::1]", Some("http://127.0.0.1"), true),
            ("http://192.0.2.1", None, false),
            ("http://[2001:db8::1]", None, false),
            ("http://localhost", Some("192.0.2.2:3128"), false),
        ] {
            let result = confine(ClientBuilder::new(), &url.parse().unwrap(), proxy);
            assert_eq!(result.is_ok(), is_accepted, "{url}");
        }
        for (second, is_accepted) in [("::1", true), ("192.0.2.3", false)] {
            let result = Confined(Fixed(["127.0.0.1", second]))
                .resolve("a".parse().unwrap())
                .await;
            assert_eq!(result.is_ok(), is_accepted, "{second}");
        }
        // The label is too long for a DNS query.
        let name = "a".repeat(64);
        assert!(Unguarded.resolve(name.parse().unwrap()).await.is_err());
        assert_eq!(
            *REFUSED.lock().unwrap(),
            [
                "192.0.2.1",
                "[2001:db8::1]",
                "192.0.2.2",
                "192.0.2.3",
                name.as_str()
            ]
        );
    }
}
