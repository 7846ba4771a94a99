//! Maps secret names to paths under the mount.

use std::fmt::Write as _;

use percent_encoding::percent_decode_str;

/// The characters that need no escaping in a URL path.
const UNRESERVED: &[u8] = b"-._~";

/// Returns the URL-encoded path of a secret under the mount.
///
/// A name that is valid in Vault is its own path. This function percent-encodes anything that Vault rejects or normalizes: empty segments,
/// `.` and `..`, and bytes other than printable ASCII. It also encodes `%`. Two names therefore never share a path, and no name escapes the
/// prefix.
pub fn path_of(prefix: &str, name: &str) -> String {
    let mut path = encode_path(prefix);
    for segment in name.split('/') {
        if !path.is_empty() {
            path.push('/');
        }
        path += &url_segment(&storage_segment(segment));
    }
    path
}

/// Returns the name of the secret that Vault lists at this path below the prefix.
pub fn name_of(path: &str) -> String {
    let segments = path.split('/').map(|segment| match segment {
        "%" => String::new(),
        _ => percent_decode_str(segment).decode_utf8_lossy().into_owned(),
    });
    Vec::from_iter(segments).join("/")
}

/// URL-encodes a path that the operator configured.
pub fn encode_path(path: &str) -> String {
    let segments: Vec<String> = path.split('/').map(url_segment).collect();
    segments.join("/")
}

/// Returns whether a path that the operator configured is valid in Vault.
pub fn is_path(path: &str) -> bool {
    path.split('/')
        .all(|segment| !segment.is_empty() && storage_segment(segment) == segment)
}

/// Encodes a segment for storage in Vault.
fn storage_segment(segment: &str) -> String {
    if segment.is_empty() {
        // No other segment encodes to this, because in all other segments two hexadecimal digits follow each `%`.
        return "%".into();
    }
    let has_dots = segment == "." || segment.contains("..");
    percent_encode(segment, |byte| match byte {
        b'%' => false,
        b'.' => !has_dots,
        _ => byte.is_ascii_graphic(),
    })
}

fn url_segment(segment: &str) -> String {
    percent_encode(segment, |byte| {
        byte.is_ascii_alphanumeric() || UNRESERVED.contains(&byte)
    })
}

fn percent_encode(text: &str, is_kept: impl Fn(u8) -> bool) -> String {
    let mut out = String::with_capacity(text.len());
    for byte in text.bytes() {
        if is_kept(byte) {
            out.push(char::from(byte));
        } else {
            // Writing to a String cannot fail.
            let _ = write!(out, "%{byte:02X}");
        }
    }
    out
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use expect_test::expect;

    use super::*;

    const NAMES: [&str; 22] = [
        "db",
        "shop/db",
        "Shop/DB",
        "a b",
        "a%20b",
        "a+b",
        "a*b@c:d=e",
        "a?b#c",
        "a\\b",
        "ü",
        "u\u{308}",
        "\u{1}",
        "",
        "/",
        "a/",
        "/a",
        "a//b",
        ".",
        "..",
        "../../sys",
        "a..b",
        "a.b",
    ];

    #[test]
    fn a_name_is_its_path_unless_it_is_invalid_in_vault() {
        let table: String = NAMES
            .into_iter()
            .map(|name| format!("{name:?}: {}\n", path_of("p", name)))
            .collect();
        expect![[r#"
            "db": p/db
            "shop/db": p/shop/db
            "Shop/DB": p/Shop/DB
            "a b": p/a%2520b
            "a%20b": p/a%252520b
            "a+b": p/a%2Bb
            "a*b@c:d=e": p/a%2Ab%40c%3Ad%3De
            "a?b#c": p/a%3Fb%23c
            "a\\b": p/a%5Cb
            "ü": p/%25C3%25BC
            "u\u{308}": p/u%25CC%2588
            "\u{1}": p/%2501
            "": p/%25
            "/": p/%25/%25
            "a/": p/a/%25
            "/a": p/%25/a
            "a//b": p/a/%25/b
            ".": p/%252E
            "..": p/%252E%252E
            "../../sys": p/%252E%252E/%252E%252E/sys
            "a..b": p/a%252E%252Eb
            "a.b": p/a.b
        "#]]
        .assert_eq(&table);
        expect!["a/b"].assert_eq(&path_of("", "a/b"));
        expect!["clusters/one/a"].assert_eq(&path_of("clusters/one", "a"));
    }

    #[test]
    fn paths_are_unique_and_survive_url_parsing() {
        let mut paths = BTreeMap::new();
        for name in NAMES.into_iter().chain(["%", "%2E%2E", "a%2Fb"]) {
            let path = path_of("p", name);
            let url: reqwest::Url = format!("https://a/v1/{path}").parse().unwrap();
            assert_eq!(url.path(), format!("/v1/{path}"), "{name:?}");
            assert_eq!(paths.insert(path, name), None, "{name:?}");
        }
    }

    #[test]
    fn mount_paths_are_validated() {
        for path in ["secret", "teams/a/kv", "kv-v2"] {
            assert!(is_path(path), "{path}");
        }
        for path in ["", "/secret", "secret/", "a//b", "../sys", "ü", "a b"] {
            assert!(!is_path(path), "{path}");
        }
    }
}
