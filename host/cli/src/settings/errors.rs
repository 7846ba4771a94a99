//! Errors in the settings. A message never quotes a line of the file or a value of the wrong type, because either may be a password.

use figment::Source;
use figment::error::Kind;
use figment::providers::Format;
use serde::de::Error as _;

use super::names;

/// The format of the settings file. Figment's own would add a second version of the parser.
pub struct Toml;

impl Format for Toml {
    type Error = toml::de::Error;
    const NAME: &'static str = "TOML";

    fn from_path<T: serde::de::DeserializeOwned>(path: &std::path::Path) -> Result<T, Self::Error> {
        let bytes = configurator_files::read(path, configurator_files::MAX_TEXT)
            .map_err(Self::Error::custom)?;
        Self::from_str(&configurator_yaml::decode(&bytes).map_err(Self::Error::custom)?)
    }

    fn from_str<T: serde::de::DeserializeOwned>(text: &str) -> Result<T, Self::Error> {
        toml::from_str(text).map_err(|error: Self::Error| {
            let start = error.span().unwrap_or_default().start;
            let lines = text.get(..start).unwrap_or_default().rsplit('\n');
            let column = lines.clone().next().unwrap_or_default().chars().count() + 1;
            let problem = match error.message() {
                // The message about a number of more than 64 bits contains the number.
                message if message.starts_with("invalid type") => {
                    "the number is too large; write text in quotes"
                }
                message => message,
            };
            Self::Error::custom(format!(
                "line {}, column {column}: {problem}",
                lines.count()
            ))
        })
    }
}

/// Rewrites a settings error to name the file key or the environment variable that the user wrote.
pub fn explain(error: figment::Error) -> anyhow::Error {
    let problem = match &error.kind {
        Kind::UnknownField(name, known) => {
            let all = names::all();
            let all = all.iter().map(String::as_str);
            match names::near_miss(name, known.iter().copied().chain(all)) {
                Some(suggestion) => format!("unknown setting; did you mean {suggestion}?"),
                None => format!("unknown setting; expected one of {}", known.join(", ")),
            }
        }
        Kind::UnknownVariant(found, known) => format!(
            "unknown value {found:?}; expected one of {}",
            known.join(", ")
        ),
        Kind::InvalidType(_, expected) | Kind::InvalidValue(_, expected) => match expected.as_str()
        {
            "a sequence" => "expected a list; write it in brackets".to_owned(),
            "a string" | "path string" => "expected text; write it in quotes".to_owned(),
            "u64" | "usize" => "expected a whole number, 0 or more".to_owned(),
            "u32" => format!("expected a whole number, 0 to {}", u32::MAX),
            "u16" => format!("expected a whole number, 0 to {}", u16::MAX),
            other => format!("expected {other}"),
        },
        kind => kind.to_string().trim_end().to_owned(),
    };
    let setting = error.path.join(".");
    let source = error
        .origins()
        .first()
        .and_then(|origin| origin.metadata.source.as_ref());
    match (source, setting.as_str()) {
        (Some(Source::File(file)), "") => anyhow::anyhow!("{}: {problem}", file.display()),
        (Some(Source::File(file)), _) => {
            anyhow::anyhow!("{}: {setting}: {problem}", file.display())
        }
        _ => anyhow::anyhow!(
            "CONFIGURATOR_{}: {problem}",
            setting.replace('.', "__").to_uppercase()
        ),
    }
}
