//! Decides by its key and its shape whether a value of a Secret is a secret.

use std::net::{IpAddr, SocketAddr};

use super::{Reach, trimmed};

/// The texts that mark a key as a credential wherever they occur.
const CREDENTIAL_PARTS: &str =
    "apikey authorization cookie credential passcode passphrase passw pwd secret token";
/// The whole words that do so.
const CREDENTIAL_WORDS: &str = "keys otp pin psk pw salt seed";
/// The ends of the names of the fields in which a server hands out a credential. A plain `key` is usually an id there.
const CREDENTIAL_ENDS: [&str; 9] = [
    "token",
    "password",
    "passphrase",
    "secret",
    "apikey",
    "privatekey",
    "secretkey",
    "secretaccesskey",
    "secretid",
];
/// The words that make a following `key` or `token` harmless.
const HARMLESS_KINDS: &str = "cache continuation continue idempotency next page pagination paging partition public routing sync";
/// The last words of keys that only describe a credential, such as `token_url`.
const DESCRIPTIONS: &str =
    "at enabled endpoint expiration expires expiry name namespace timestamp ttl type uri url";
/// The last words of the keys under which Secrets hold public values by convention.
const PUBLIC_WORDS: &str = "arn bucket crt database db dbname host hostname id name namespace provider pub region type uid user username uuid version";
/// The length of the longest ordinary word.
const MAX_WORD: usize = 14;
/// The length of the longest public number. That of a payment card is longer.
const MAX_NUMBER: usize = 15;

/// Returns the reach of a value, or `None` if it is public. A value without a telling key is a credential.
pub(super) fn reach_of(key: &str, value: &str) -> Option<Reach> {
    let value = trimmed(value);
    let is_nameless = key.is_empty() || lists("content data value", key);
    if !is_nameless && !is_credential(key) && is_public(key, value) {
        return None;
    }
    Some(match is_word(value) {
        // The password `secret` would match the kind of a reference.
        true if lists("password secret", value) => Reach::Messages,
        true => Reach::Statuses,
        false => Reach::Names,
    })
}

/// Returns whether a key or a header names a credential.
pub(super) fn is_credential(key: &str) -> bool {
    let words = words_of(key);
    let last = words.last().map_or("", String::as_str);
    let mut previous = "";
    let has_mark = words.iter().any(|word| {
        let kind = std::mem::replace(&mut previous, word.as_str());
        let is_harmless = lists("key token", word) && lists(HARMLESS_KINDS, kind);
        !is_harmless
            && (CREDENTIAL_PARTS.split(' ').any(|part| word.contains(part))
                || lists(CREDENTIAL_WORDS, word)
                || word.ends_with("pass")
                || word.ends_with("key") && word != "valkey" && !lists("arn id pub", last)
                || word == "session" && last == "id")
    });
    last == "auth" || has_mark && !lists(DESCRIPTIONS, last)
}

/// Returns whether a text ends like the name of a credential in a response, whatever its case and its separators.
pub(super) fn ends_like_a_credential(text: &[u8]) -> bool {
    let letters = text.iter().rev().filter(|byte| !b"-_".contains(byte));
    CREDENTIAL_ENDS.iter().any(|end| {
        let last = letters.clone().take(end.len()).map(u8::to_ascii_lowercase);
        last.eq(end.bytes().rev())
    })
}

/// Returns whether a text looks like a word of a language: short, pronounceable, and not in mixed case.
pub(super) fn is_word(text: &str) -> bool {
    (1..=MAX_WORD).contains(&text.len())
        && text.starts_with(|first: char| first.is_ascii_alphabetic())
        && (text.bytes().skip(1).all(|byte| byte.is_ascii_lowercase())
            || text.bytes().all(|byte| byte.is_ascii_uppercase()))
        && text
            .split(|letter: char| "aeiouyAEIOUY".contains(letter))
            .all(|consonants| consonants.len() <= 5)
}

/// Returns the runs of letters and digits that are neither words nor numbers, nor a simple mix such as `utf8`, `64MB` or `maxWalSize`.
pub(super) fn odd_parts(text: &str) -> impl Iterator<Item = &str> {
    let is_plain = |part: &str| {
        let is_digit = |one: char| one.is_ascii_digit();
        let is_syllable = |word: &String| {
            word.len() >= 2 && is_word(word) && word.contains(['a', 'e', 'i', 'o', 'u', 'y'])
        };
        let stem = part.trim_end_matches(is_digit);
        // A timestamp has two letters.
        part.chars().all(|one| is_digit(one) || "TZ".contains(one))
            || part.trim_start_matches(is_digit).len() <= 2
            || is_word(stem)
            || !stem.contains(is_digit)
                && stem
                    .split(char::is_uppercase)
                    .skip(1)
                    .all(|rest| !rest.is_empty())
                && words_of(stem).iter().all(is_syllable)
    };
    text.split(|one: char| !one.is_ascii_alphanumeric())
        .filter(move |part| !is_plain(part))
}

fn is_public(key: &str, value: &str) -> bool {
    if holds_credential(value) {
        return false;
    }
    if let Some((scheme, rest)) = value.split_once("://") {
        return is_plain_url(scheme, rest);
    }
    words_of(key)
        .last()
        .is_some_and(|last| lists(PUBLIC_WORDS, last))
        || value.len() <= MAX_NUMBER && value.parse::<f64>().is_ok()
        || value.parse::<jiff::Timestamp>().is_ok()
        || value.parse::<jiff::civil::DateTime>().is_ok()
        || value.split(',').all(is_address)
        || is_phrase(value)
}

/// Returns whether a value has a private key, userinfo, or a setting such as `password=`.
fn holds_credential(value: &str) -> bool {
    // The base64 of a certificate or a public key also has `=`.
    let is_encoded = ["-----BEGIN", "ssh-", "ecdsa-"]
        .iter()
        .any(|start| value.starts_with(*start));
    let mut settings = value
        .split([' ', '\n', ';', ',', '?', '&'])
        .filter_map(|part| part.split_once('='));
    value.contains("PRIVATE KEY")
        || value
            .rsplit_once('@')
            .is_some_and(|(user, _)| user.contains(':'))
        || !is_encoded && settings.any(|(name, _)| is_credential(name))
}

/// Returns whether a URL has nothing that looks like a token.
fn is_plain_url(scheme: &str, rest: &str) -> bool {
    let (server, path) = rest.split_once(['/', '?', '#', ';']).unwrap_or((rest, ""));
    let is_plain = |part: &str| {
        let stem = part.strip_suffix(|last: char| last.is_ascii_digit());
        part.len() <= 3 || is_word(stem.unwrap_or(part)) || is_camel_case(part)
    };
    consists_of(scheme, "+:")
        && consists_of(&server.to_ascii_lowercase(), ".-_:,[]")
        && path
            .split(['/', '?', '#', ';', '&', '=', '.', '-', '_'])
            .all(is_plain)
}

/// Returns whether a text is a host name, an IP address or an e-mail address.
fn is_address(text: &str) -> bool {
    let before_number = |separator: char| {
        let (start, number) = text.rsplit_once(separator)?;
        number.parse::<u16>().is_ok().then_some(start)
    };
    let has_domain = text.rsplit_once('.').is_some_and(|(_, top)| is_word(top));
    text.parse::<SocketAddr>().is_ok()
        || before_number('/').unwrap_or(text).parse::<IpAddr>().is_ok()
        || before_number(':').is_some_and(|host| consists_of(host, ".-"))
        || has_domain && consists_of(text, ".-_+@")
}

/// Returns whether a text has only a few words, such as `verify-full` or `prod-eu-1`.
fn is_phrase(text: &str) -> bool {
    let parts = || text.split(['-', '_', '.', '/', ' ']);
    parts().count() <= 4
        && parts().all(|part| {
            is_word(part) || is_camel_case(part) || part.len() <= 2 && consists_of(part, "")
        })
        && !is_credential(text)
}

fn is_camel_case(text: &str) -> bool {
    text.len() <= MAX_WORD
        && text.bytes().all(|byte| byte.is_ascii_alphabetic())
        && text
            .split(char::is_uppercase)
            .skip(1)
            .all(|rest| rest.len() >= 2)
        && words_of(text)
            .iter()
            .all(|word| word.len() >= 3 && is_word(word))
}

/// Returns whether a text has only lowercase letters, digits and these marks.
fn consists_of(text: &str, marks: &str) -> bool {
    text.chars()
        .all(|one| one.is_ascii_lowercase() || one.is_ascii_digit() || marks.contains(one))
}

/// Splits a key such as `DB_PASS` or `clientId` into lowercase words.
fn words_of(key: &str) -> Vec<String> {
    let (mut spaced, mut follows_lowercase) = (String::new(), false);
    for character in key.chars() {
        if follows_lowercase && character.is_ascii_uppercase() {
            spaced.push(' ');
        }
        follows_lowercase = character.is_ascii_lowercase();
        spaced.push(character.to_ascii_lowercase());
    }
    spaced
        .split(|character: char| !character.is_ascii_alphabetic())
        .filter(|word| !word.is_empty())
        .map(str::to_owned)
        .collect()
}

fn lists(list: &str, word: &str) -> bool {
    list.split(' ')
        .any(|listed| listed.eq_ignore_ascii_case(word))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_key_and_the_shape_decide_the_reach() {
        let public = "project=1234567|token_expiry=2027-01-01T00:00:00Z|env=development|sslmode=verify-full|cluster=prod-eu-1|\
            endpoint=db.prod.svc:5432|a=10.0.0.0/8|a=[::1]:80|email=ops@example.org|clientId=8f3a09c1|DB_USER=app7x9|\
            token_uri=https://example.org/oauth2/token|url=mongodb://a:1,b:2/shop?replicaSet=rs0";
        let words = "DB_PASS=swordfish|pwd=swordfish|apiKey=Swordfish|PASSWORD_DB=postgres";
        let secrets = "pin=123456|a=hunter22|a=xKqPzLmWab|secret_id=8f3a09c1|password=db.example.org|database=pg://u:p@db/x|\
            db=u:p@tcp(db)/x|db=host=a password=b|tls.crt=-----BEGIN PRIVATE KEY-----|host=https://example.org/hooks/x7Kq92mZ|\
            url=https://example.org?token=swordfish";
        for (pairs, reach) in [
            (public, None),
            (words, Some(Reach::Statuses)),
            (secrets, Some(Reach::Names)),
        ] {
            for pair in pairs.split('|') {
                let (key, value) = pair.split_once('=').unwrap();
                assert_eq!(reach_of(key, value), reach, "{pair}");
            }
        }
        for header in ["X-Page-Token", "Idempotency-Key", "X-Auth-User"] {
            assert!(!is_credential(header), "{header}");
        }
    }
}
