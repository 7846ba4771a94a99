//! Signs requests with AWS Signature Version 4. The core has already checked the request and spelled its URL.

use std::time::UNIX_EPOCH;

use aws_sigv4::http_request::{
    PayloadChecksumKind, PercentEncodingMode, SignableBody, SignableRequest, SigningSettings,
    UriPathNormalizationMode, sign,
};
use aws_sigv4::sign::v4::SigningParams;
use configurator_core::capability::host_of;
use configurator_core::endpoint::login::SigV4;
use configurator_core::request::HttpRequest;
use configurator_core::result::HttpResponse;
use configurator_core::time::Timestamp;
use tracing::dispatcher::{Dispatch, with_default};

use super::echo::Spellings;
use crate::telemetry::redaction::MIN_LENGTH;

/// The length of the shortest key ID that AWS issues. A shorter one is a user name, which also occurs in data.
const MIN_RANDOM_ID: usize = 16;
/// The headers that the client or a proxy may change, besides those that the library leaves unsigned.
const UNSIGNED_HEADERS: [&str; 6] = [
    "content-length",
    "expect",
    "keep-alive",
    "proxy-connection",
    "via",
    "x-forwarded-for",
];
/// The error codes with which services refuse expired or revoked keys.
const REFUSALS: [&str; 7] = [
    "ExpiredToken",
    "InvalidAccessKeyId",
    "InvalidClientTokenId",
    "InvalidToken",
    "RequestExpired",
    "TokenRefreshRequired",
    "UnrecognizedClient",
];

#[derive(Clone, Hash)]
pub(super) struct Keys {
    pub(super) id: String,
    pub(super) secret: String,
    pub(super) session_token: Option<String>,
    /// The credentials for which STS has issued the keys. The endpoint may be the same server, and echo them.
    pub(super) earlier: Vec<String>,
}

/// The headers to add to a request.
pub(super) struct Signed {
    pub(super) headers: Vec<(&'static str, String)>,
    /// The signature within them.
    pub(super) signature: Option<String>,
}

impl Keys {
    /// Signs a request with its final URL. The headers that the sink adds stay unsigned. Returns `None` for an invalid URL or header.
    pub(super) fn sign(
        self,
        login: &SigV4,
        request: &HttpRequest,
        now: Timestamp,
    ) -> Option<Signed> {
        let mut settings = SigningSettings::default();
        settings
            .excluded_headers
            .get_or_insert_default()
            .extend(UNSIGNED_HEADERS.map(Into::into));
        if login.is_s3() {
            settings.percent_encoding_mode = PercentEncodingMode::Single;
            settings.uri_path_normalization_mode = UriPathNormalizationMode::Disabled;
        }
        if login.is_s3() || matches!(&*login.service, "aoss" | "glacier") {
            settings.payload_checksum_kind = PayloadChecksumKind::XAmzSha256;
        }
        let identity = aws_credential_types::Credentials::new(
            self.id,
            self.secret,
            self.session_token,
            None,
            "endpoint",
        )
        .into();
        let parameters = SigningParams::builder()
            .identity(&identity)
            .region(&login.region)
            .name(&login.service)
            .time(UNIX_EPOCH + now.since(Timestamp::default()))
            .settings(settings)
            .build()
            .ok()?
            .into();
        let host = host_of(&request.url)?;
        let headers = request
            .headers
            .iter()
            .map(|(name, value)| (&**name, &**value));
        let body = SignableBody::Bytes(request.body.as_deref().unwrap_or_default());
        let signable = SignableRequest::new(
            &request.method,
            &request.url,
            headers.chain([("host", &*host)]),
            body,
        )
        .ok()?;
        // The library traces the URL and the headers, which may hold a handler's secrets.
        let signed = with_default(&Dispatch::none(), || sign(signable, &parameters).ok())?;
        let (instructions, signature) = signed.into_parts();
        let (headers, _) = instructions.into_parts();
        Some(Signed {
            headers: headers
                .iter()
                .map(|header| (header.name(), header.value().to_owned()))
                .collect(),
            signature: Some(signature),
        })
    }

    /// Returns the texts that must not appear in a response.
    pub(super) fn confidential(&self) -> Vec<String> {
        let id = Some(&self.id).filter(|id| id.len() >= MIN_RANDOM_ID);
        let texts = [id, Some(&self.secret), self.session_token.as_ref()]
            .into_iter()
            .flatten();
        Vec::from_iter(
            texts
                .chain(&self.earlier)
                .filter(|text| text.len() >= MIN_LENGTH)
                .cloned(),
        )
    }

    pub(super) fn spellings(&self) -> Spellings {
        let spellings = Spellings::of(&self.confidential());
        match self
            .session_token
            .as_ref()
            .filter(|token| token.len() >= MIN_LENGTH)
        {
            Some(token) => spellings.and_bytes_of(token),
            None => spellings,
        }
    }

    /// Returns whether a response says that the keys have expired or are unknown.
    pub(super) fn are_refused_by(method: &str, response: &HttpResponse) -> bool {
        if !matches!(response.status, 400 | 403) {
            return false;
        }
        let has_code = |text: &str| REFUSALS.iter().any(|code| text.contains(code));
        let start = response.body.get(..1024).unwrap_or(&response.body);
        // The response to `HEAD` has no body for a code.
        (method == "HEAD" && response.status == 400)
            || has_code(&String::from_utf8_lossy(start))
            || response
                .headers
                .iter()
                .any(|(name, value)| name == "x-amzn-errortype" && has_code(value))
    }
}

#[cfg(test)]
mod tests {
    use configurator_core::endpoint::login::AwsKeys;
    use configurator_core::request::ObjectRef;

    use super::*;

    /// Signs `METHOD URL [BODY]` with the keys and the time of AWS's examples.
    fn signature(
        service: &str,
        line: &str,
        headers: &[(&str, &str)],
        token: Option<&str>,
    ) -> String {
        let (secret, now) = match service {
            "s3" => (
                "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY",
                "2013-05-24T00:00:00Z",
            ),
            _ => (
                "wJalrXUtnFEMI/K7MDENG+bPxRfiCYEXAMPLEKEY",
                "2015-08-30T12:36:00Z",
            ),
        };
        let keys = Keys {
            id: "AKIDEXAMPLE".into(),
            secret: secret.into(),
            session_token: token.map(Into::into),
            earlier: Vec::new(),
        };
        let login = SigV4 {
            region: "us-east-1".into(),
            service: service.into(),
            keys: AwsKeys::Secret(ObjectRef::default()),
            role: None,
        };
        let mut parts = line.splitn(3, ' ');
        let request = HttpRequest {
            method: parts.next().unwrap().into(),
            url: parts.next().unwrap().into(),
            headers: headers
                .iter()
                .map(|&(name, value)| (name.into(), value.into()))
                .collect(),
            body: parts.next().map(Into::into),
        };
        keys.sign(&login, &request, now.parse().unwrap())
            .unwrap()
            .signature
            .unwrap()
    }

    #[test]
    fn signatures_match_the_test_suite_of_aws() {
        let repeated = ["value2", "value2", "value1"].map(|value| ("My-Header1", value));
        let spaced = [("My-Header1", " value1"), ("My-Header2", "\"a   b   c\"")];
        let token = "6e86291e8372ff2a2260956d9b8aae1d763fbf315fa00fa31553b73ebf194267";
        for (rest, headers, token, start) in [
            (":443/", &[("Expect", "a")][..], None, "5fa00fa31553b73e"),
            ("/", &repeated, None, "c9d5ea9f3f72853a"),
            ("/", &spaced, None, "acc3ed3afb60bb29"),
            ("//example//", &[], None, "9a624bd73a37c9a3"),
            ("/?%E1%88%B4=bar", &[], None, "2cdec8eed098649f"),
            ("/", &[], Some(token), "07ec1639c89043aa"),
        ] {
            let line = format!("GET https://Example.amazonaws.com{rest}");
            assert_eq!(&signature("service", &line, headers, token)[..16], start);
        }
    }

    #[test]
    fn signatures_match_the_examples_of_s3() {
        let put = [
            ("Date", "Fri, 24 May 2013 00:00:00 GMT"),
            ("x-amz-storage-class", "REDUCED_REDUNDANCY"),
        ];
        for (method, rest, headers, start) in [
            (
                "PUT",
                "test%24file.text Welcome to Amazon S3.",
                &put[..],
                "98ad721746da40c6",
            ),
            ("GET", "?lifecycle", &[], "fea454ca298b7da1"),
            ("GET", "?prefix=J&max-keys=2", &[], "34b48302e7b5fa45"),
        ] {
            let line = format!("{method} https://examplebucket.s3.amazonaws.com/{rest}");
            assert_eq!(&signature("s3", &line, headers, None)[..16], start);
        }
    }
}
