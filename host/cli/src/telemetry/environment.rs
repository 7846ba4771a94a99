//! The standard variables of OpenTelemetry that its library leaves to the program.

use anyhow::{Result, bail};
use opentelemetry_sdk::resource::{EnvResourceDetector, ResourceDetector as _};

use crate::style::WAITING;

const PROTOCOL: &str = "http/protobuf";

/// The address that receives traces.
pub struct Endpoint {
    pub url: String,
    /// The scheme and the host. The other parts may hold credentials.
    pub shown: String,
}

impl Endpoint {
    /// Returns the endpoint of the setting or else of the variables, or `None` if traces are off.
    ///
    /// # Errors
    /// Fails if the setting is invalid. A variable only causes a warning, because a platform may set it for all its programs.
    pub fn find(
        setting: Option<&str>,
        variable: impl Fn(&str) -> Option<String>,
    ) -> Result<Option<Self>> {
        let is = |name, expected| {
            variable(name).is_some_and(|value| value.eq_ignore_ascii_case(expected))
        };
        if is("OTEL_SDK_DISABLED", "true") || is("OTEL_TRACES_EXPORTER", "none") {
            return Ok(None);
        }
        if let Some(base) = setting {
            return Self::below(base).map(Some);
        }
        let exact = variable("OTEL_EXPORTER_OTLP_TRACES_ENDPOINT").map(|url| Self::parse(&url));
        let Some(endpoint) =
            exact.or_else(|| Some(Self::below(&variable("OTEL_EXPORTER_OTLP_ENDPOINT")?)))
        else {
            return Ok(None);
        };
        let protocol = variable("OTEL_EXPORTER_OTLP_TRACES_PROTOCOL")
            .or_else(|| variable("OTEL_EXPORTER_OTLP_PROTOCOL"));
        if let Some(protocol) = protocol.filter(|protocol| !protocol.eq_ignore_ascii_case(PROTOCOL))
        {
            errln!(
                "{WAITING}warning:{WAITING:#} the OTLP protocol {protocol:?} is unsupported; the host sends {PROTOCOL}"
            );
        }
        if let Err(error) = &endpoint {
            errln!(
                "{WAITING}warning:{WAITING:#} ignoring the endpoint in OTEL_EXPORTER_OTLP_*: {error}"
            );
        }
        Ok(endpoint.ok())
    }

    fn below(base: &str) -> Result<Self> {
        let url = format!("{}/v1/traces", base.trim_end_matches('/'));
        Ok(Self {
            url,
            ..Self::parse(base)?
        })
    }

    fn parse(url: &str) -> Result<Self> {
        let parsed = url.parse::<http::Uri>().unwrap_or_default();
        let (Some(scheme @ ("http" | "https")), Some(authority)) =
            (parsed.scheme_str(), parsed.authority())
        else {
            let shown = match url.contains(['@', '?']) {
                true => "the URL".to_owned(),
                false => format!("{url:?}"),
            };
            bail!("{shown} is not a valid collector address; try http://127.0.0.1:4318");
        };
        let host = authority.as_str().rsplit('@').next().unwrap_or_default();
        Ok(Self {
            url: url.to_owned(),
            shown: format!("{scheme}://{host}"),
        })
    }
}

/// Returns the name under which the host reports its spans.
pub fn service_name() -> String {
    let attribute = EnvResourceDetector::new()
        .detect()
        .get(&"service.name".into());
    let name = variable("OTEL_SERVICE_NAME").or(attribute.map(|name| name.to_string()));
    name.unwrap_or_else(|| "configurator".to_owned())
}

/// Reads a variable. An empty one counts as unset.
pub fn variable(name: &str) -> Option<String> {
    configurator_files::variable(name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_most_specific_endpoint_wins_unless_traces_are_off() {
        let base = ("OTEL_EXPORTER_OTLP_ENDPOINT", "http://base/otlp/");
        let exact = ("OTEL_EXPORTER_OTLP_TRACES_ENDPOINT", "http://exact/in");
        let own = Some("http://own");
        for (setting, variables, expected) in [
            (None, vec![], None),
            (None, vec![base], Some("http://base/otlp/v1/traces")),
            (None, vec![base, exact], Some("http://exact/in")),
            (own, vec![base, exact], Some("http://own/v1/traces")),
            (own, vec![("OTEL_SDK_DISABLED", "TRUE")], None),
            (own, vec![("OTEL_TRACES_EXPORTER", "none")], None),
            (None, vec![(base.0, "base:4317")], None),
        ] {
            let variable =
                |name: &str| Some(variables.iter().find(|pair| pair.0 == name)?.1.to_owned());
            let found = Endpoint::find(setting, variable).unwrap();
            assert_eq!(found.map(|found| found.url).as_deref(), expected);
        }
    }

    #[test]
    fn credentials_are_not_shown() {
        let endpoint = Endpoint::parse("https://me:secret@host:1/in?key=secret").unwrap();
        assert_eq!(endpoint.shown, "https://host:1");
        let error = Endpoint::parse("me:secret@host").err().unwrap();
        assert!(!error.to_string().contains("secret"));
    }
}
