//! Checks a request that the host signs with SigV4, and spells its URL so that the signer, the client and the server read it alike.

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_decode, percent_encode};

use super::login::SigV4;
use crate::request::HttpRequest;

/// The headers that belong to the signature, or that name an object outside the base URL.
pub(super) const RESERVED_HEADERS: [&str; 8] = [
    "authorization",
    "x-amz-content-sha256",
    "x-amz-copy-source",
    "x-amz-date",
    "x-amz-region-set",
    "x-amz-rename-source",
    "x-amz-s3session-token",
    "x-amz-security-token",
];
/// The maximum length of a URL. The signing library panics on huge URLs and lists of headers.
const MAX_URL: usize = 16 << 10;
const MAX_HEADERS: usize = 256;
const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC
    .remove(b'-')
    .remove(b'.')
    .remove(b'_')
    .remove(b'~');
const ESCAPED_IN_KEY: &AsciiSet = &ESCAPED.remove(b'/');

/// Returns the URL to sign and send, or the end of a sentence about the request.
pub(super) fn of(login: &SigV4, request: &HttpRequest, url: &str) -> Result<String, &'static str> {
    // The client would drop a `.` segment, and so address another object.
    let (url, query) = url.split_once('?').unwrap_or((url, ""));
    let start = url.match_indices('/').nth(2);
    let (origin, path) = start.map_or((url, "/"), |(start, _)| url.split_at(start));
    let key = Vec::from_iter(percent_decode(path.as_bytes()));
    if key
        .split(|byte| *byte == b'/')
        .any(|segment| segment == b".")
    {
        return Err("cannot have the segment `.` in its path; remove the segment");
    }
    if names(query.as_bytes()).any(|name| name.starts_with(b"x-amz-") || name == b"awsaccesskeyid")
    {
        return Err(
            "cannot have `X-Amz-…` or `AWSAccessKeyId` in its query; remove the parameter, or use a header",
        );
    }
    if login.is_s3() && asks_for_keys(&key, query, request) {
        return Err(
            "cannot ask for a session or call STS, because only the host logs in; remove the request",
        );
    }
    let mut url = origin.to_owned();
    match login.is_s3() {
        true => url.extend(percent_encode(&key, ESCAPED_IN_KEY)),
        // Other services sign the path as it arrives, and may tell a delimiter from its escape.
        false => path
            .bytes()
            .for_each(|byte| match b"/%!$&'()*+,;=:@".contains(&byte) {
                true => url.push(byte.into()),
                false => url.extend(percent_encode(&[byte], ESCAPED)),
            }),
    }
    for (index, pair) in query.split('&').filter(|pair| !pair.is_empty()).enumerate() {
        let separators = [if index == 0 { '?' } else { '&' }, '='];
        for (separator, part) in separators.into_iter().zip(pair.splitn(2, '=')) {
            let part = part.replace('+', " ");
            let part = percent_decode(part.as_bytes()).decode_utf8();
            let part = part.map_err(|_| "must have a query in UTF-8; write `%` as `%25`")?;
            url.push(separator);
            url.extend(percent_encode(part.as_bytes(), ESCAPED));
        }
    }
    match url.len() > MAX_URL || request.headers.len() > MAX_HEADERS {
        true => Err("can have at most 256 headers and a URL of 16 KiB; move data to the body"),
        false => Ok(url),
    }
}

/// Returns whether an S3 server may respond with keys. S3 Express has sessions, and compatible servers offer STS at their root.
fn asks_for_keys(key: &[u8], query: &str, request: &HttpRequest) -> bool {
    let (query, body) = (
        query.as_bytes(),
        request.body.as_deref().unwrap_or_default(),
    );
    let is_root = key.iter().all(|byte| *byte == b'/');
    names(query).any(|name| name == b"session")
        || (is_root
            && names(query)
                .chain(names(body))
                .any(|name| name == b"action"))
}

/// Returns the names of a form's parameters, decoded and in lower case.
fn names(form: &[u8]) -> impl Iterator<Item = Vec<u8>> {
    form.split(|byte| *byte == b'&')
        .filter_map(|pair| pair.split(|byte| *byte == b'=').next())
        .map(|name| {
            percent_decode(name)
                .map(|byte| byte.to_ascii_lowercase())
                .collect()
        })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::endpoint::login::AwsKeys;
    use crate::request::ObjectRef;

    fn spelled(service: &str, rest: &str, body: &str) -> Result<String, &'static str> {
        let login = SigV4 {
            region: "r".into(),
            service: service.into(),
            keys: AwsKeys::Secret(ObjectRef::default()),
            role: None,
        };
        let request = HttpRequest {
            method: "POST".into(),
            url: String::new(),
            headers: Vec::new(),
            body: Some(body.into()),
        };
        of(&login, &request, &format!("http://a:1{rest}"))
    }

    #[test]
    fn a_url_has_one_spelling() {
        for (service, written, sent) in [
            ("s3", "", "/"),
            ("s3", "/a b+c=d@é\\", "/a%20b%2Bc%3Dd%40%C3%A9%5C"),
            ("s3", "/a%20b%2bc%7E%2Fd//", "/a%20b%2Bc~/d//"),
            ("s3", "/100%/50%2520", "/100%25/50%2520"),
            ("s3", "?acl&&p=a+b%2B/=;&q=", "/?acl&p=a%20b%2B%2F%3D%3B&q="),
            ("es", "/a,b*/c%2Fd é{", "/a,b*/c%2Fd%20%C3%A9%7B"),
            ("sqs", "?Action=ListQueues", "/?Action=ListQueues"),
        ] {
            for url in [written, sent] {
                assert_eq!(spelled(service, url, ""), Ok(format!("http://a:1{sent}")));
            }
        }
    }

    #[test]
    fn a_request_cannot_be_ambiguous_or_bring_or_obtain_a_credential() {
        for (rest, body, reason) in [
            ("/a/%2e/b", "", "segment"),
            ("/a?b=%ff", "", "UTF-8"),
            ("/a?b&%58-Amz-Signature=1", "", "X-Amz-"),
            ("/a?session", "", "logs in"),
            ("?Action=AssumeRole", "", "logs in"),
            ("//", "a=b&%41ction=AssumeRole", "logs in"),
            (&"/+".repeat(5000), "", "16 KiB"),
        ] {
            assert!(
                spelled("s3", rest, body).unwrap_err().contains(reason),
                "{rest}"
            );
        }
        assert!(spelled("s3", "/a", "Action=data").is_ok());
    }
}
