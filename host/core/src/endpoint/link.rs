//! Links that a server has returned. A handler follows one as `endpoint://NAME@LINK`.

use std::sync::Arc;

use super::{Endpoint, SCHEME, stays_below};
use crate::capability::host_of;
use crate::fault::{Fault, FaultKind};

/// Rewrites a URL with a link to `endpoint://NAME/PATH`. Leaves any other URL unchanged.
///
/// # Errors
/// Fails if the link leaves the base URL. A server has chosen the link, so the handler's output is still valid.
pub(crate) fn resolve(url: &mut String, endpoints: &[Arc<Endpoint>]) -> Result<(), Fault> {
    if let Some((name, link)) = split(url)
        && let Some(endpoint) = endpoints.iter().find(|endpoint| endpoint.name == name)
    {
        let rest = below(&endpoint.url, link).ok_or_else(|| {
            let message = format!("the link is not at or below the base URL of the endpoint {name}; it must have the same scheme, host and port, and a relative link must come from the `Link` header of one URL in this run");
            Fault::new(FaultKind::ResourceGeneric, message)
        })?;
        let rest = rest.split('#').next().unwrap_or_default();
        *url = format!("{SCHEME}{name}{rest}");
    }
    Ok(())
}

/// Splits a URL into the name and the link, if it has this form.
pub(crate) fn split(url: &str) -> Option<(&str, &str)> {
    // The part before an `@` could otherwise be a path or a password.
    url.strip_prefix(SCHEME)?
        .split_once('@')
        .filter(|(name, _)| crate::partition::is_namespace(name))
}

/// Returns the part of a link that follows the base URL, or `None` if the link leads elsewhere.
fn below<'a>(base: &str, link: &'a str) -> Option<&'a str> {
    let (scheme, base_path) = scheme_and_path(base)?;
    let path = if link.starts_with('/') && !link.starts_with("//") {
        link
    } else if let Some(rest) = link.strip_prefix("//") {
        let path = rest.get(rest.find(['/', '?', '#', '\\']).unwrap_or(rest.len())..)?;
        (host_of(&format!("{scheme}:{link}"))? == host_of(base)?).then_some(path)?
    } else {
        let (link_scheme, path) = scheme_and_path(link)?;
        let is_same_server =
            link_scheme.eq_ignore_ascii_case(scheme) && host_of(link)? == host_of(base)?;
        is_same_server.then_some(path)?
    };
    let rest = path.strip_prefix(base_path.trim_end_matches('/'))?;
    let segments = rest.split(['?', '#']).next()?;
    ((segments.is_empty() || segments.starts_with('/')) && stays_below(segments)).then_some(rest)
}

/// Resolves a link against the URL of its response (RFC 3986, section 5.2). Returns `None` for a link that needs no base.
pub(crate) fn join(url: &str, link: &str) -> Option<String> {
    let (link_path, rest) = link.split_at(link.find(['?', '#']).unwrap_or(link.len()));
    if link.starts_with('/') || link_path.split('/').next()?.contains(':') {
        return None;
    }
    let (_, path) = scheme_and_path(url)?;
    let (origin, path) = (url.strip_suffix(path)?, path.split(['?', '#']).next()?);
    if link_path.is_empty() {
        return Some(match rest.starts_with('?') {
            true => format!("{origin}{path}{rest}"),
            false => url.to_owned(),
        });
    }
    let mut segments = Vec::from_iter(path.split('/').skip(1));
    for segment in link_path.split('/') {
        // The last segment names a file, or is empty after a slash.
        segments.pop();
        match segment {
            "." => {}
            ".." => drop(segments.pop()),
            name => segments.push(name),
        }
        segments.push("");
    }
    if !matches!(link_path.rsplit('/').next(), Some("." | "..")) {
        segments.pop();
    }
    Some(format!("{origin}/{}{rest}", segments.join("/")))
}

/// Returns the scheme of a URL, and all that follows its host.
fn scheme_and_path(url: &str) -> Option<(&str, &str)> {
    let (scheme, rest) = url.split_once("://")?;
    let end = rest.find(['/', '?', '#', '\\']).unwrap_or(rest.len());
    Some((scheme, rest.split_at(end).1))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_link_needs_the_server_and_the_whole_segments_of_the_base_url() {
        for base in ["https://api.example/v1", "https://API.example:443/v1/"] {
            for (link, expected) in [
                ("https://api.example/v1", Some("")),
                ("https://api.example/v1?page=2", Some("?page=2")),
                ("HTTPS://Api.Example:443/v1/a%2Fb", Some("/a%2Fb")),
                ("/v1/a@b?next=https://c", Some("/a@b?next=https://c")),
                ("http://api.example/v1/a", None),
                ("https://api.example:8443/v1/a", None),
                ("https://api.example.other.example/v1/a", None),
                ("https://api.example@other.example/v1/a", None),
                ("https://api.example\\@other.example/v1/a", None),
                ("https://api.example/v10", None),
                ("https://api.example/V1/a", None),
                ("https://api.example?/v1/a", None),
                ("//other.example/v1/a", None),
                ("//api.example/v1/a", Some("/a")),
                ("/v2/a", None),
                ("/v1/%2e%2e/v2", None),
                ("v1/a", None),
                ("", None),
            ] {
                assert_eq!(below(base, link), expected, "{base} {link}");
            }
        }
    }

    #[test]
    fn a_relative_link_counts_from_its_response() {
        for (link, expected) in [
            ("?page=2", Some("/b/c/d?page=2")),
            ("g?y#s", Some("/b/c/g?y#s")),
            ("./g/", Some("/b/c/g/")),
            ("..", Some("/b/")),
            ("../../../g", Some("/g")),
            ("", Some("/b/c/d?q")),
            ("/g", None),
            ("https://other.example", None),
        ] {
            let expected = expected.map(|path| format!("https://a{path}"));
            assert_eq!(join("https://a/b/c/d?q", link), expected, "{link}");
        }
    }

    #[test]
    fn only_a_name_precedes_a_link() {
        assert_eq!(split("endpoint://api@/a@b"), Some(("api", "/a@b")));
        for target in ["api/users/a@b", "api?a@b", "ada:password@api", "api"] {
            assert_eq!(split(&format!("{SCHEME}{target}")), None, "{target}");
        }
    }
}
