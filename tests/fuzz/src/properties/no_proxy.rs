//! Each entry of `NO_PROXY` acts alone and in any letter case, and a name covers only itself and its subdomains.

use super::two_parts;
use crate::proxy_rules::is_exempt;

/// Checks a line with a host, followed by the variable.
pub fn check(input: &[u8]) {
    let Some((host, list)) = two_parts(input) else {
        return;
    };
    let covers = |list: &str| is_exempt(host, 443, list);
    assert_eq!(covers(list), list.split(',').any(covers));
    assert_eq!(covers(list), covers(&list.to_ascii_uppercase()));
    assert!(covers(&format!("{list},*")));
    let is_label =
        |label: &str| !label.is_empty() && label.bytes().all(|byte| byte.is_ascii_alphabetic());
    if host.split('.').all(is_label) {
        let subdomain = format!("a.{host}");
        assert!(covers(host));
        assert!(is_exempt(&subdomain, 443, &format!("{host}:443")));
        assert!(!is_exempt(&subdomain, 80, &format!("{host}:443")));
        assert!(!is_exempt(&format!("a{host}"), 443, host));
    }
}
