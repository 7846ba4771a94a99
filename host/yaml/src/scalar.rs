//! The meaning of scalars. kubectl reads them as YAML 1.1 with Go's number syntax, and converts the result to JSON.

use std::borrow::Cow;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde_saphyr::granit_parser::{ScalarStyle, Tag};

use crate::error::Error;

/// The prefix for which `!!` stands.
const STANDARD_TAGS: &str = "tag:yaml.org,2002:";

/// A scalar. It keeps its text, because a field that takes only strings reads `1.10` as written.
#[derive(Debug, Clone)]
pub(crate) struct Scalar<'a> {
    pub text: Cow<'a, str>,
    pub meaning: Meaning,
}

#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) enum Meaning {
    Null,
    Bool(bool),
    Integer(i64),
    /// An integer above `i64::MAX`.
    Large(u64),
    Float(f64),
    Text,
    /// `<<`, which is a string unless it is a key.
    Merge,
}

impl<'a> Scalar<'a> {
    pub fn new(
        mut text: Cow<'a, str>,
        style: ScalarStyle,
        tag: Option<&Tag>,
    ) -> Result<Self, Error> {
        let standard_tag = tag.and_then(|tag| tag.suffix_in_namespace(STANDARD_TAGS));
        let meaning = match standard_tag.as_deref() {
            None if tag.is_none() && matches!(style, ScalarStyle::Plain { .. }) => {
                Meaning::of(&text)
            }
            Some("merge") if text == "<<" => Meaning::Merge,
            Some("binary") => {
                let bytes = STANDARD.decode(String::from_iter(text.split_ascii_whitespace()));
                let decoded = bytes.ok().and_then(|bytes| String::from_utf8(bytes).ok());
                let message = "a !!binary value must be UTF-8 text in base64; remove the tag to keep the value as written";
                text = decoded.ok_or_else(|| Error::new(message))?.into();
                Meaning::Text
            }
            Some(tag @ ("null" | "bool" | "int" | "float")) => match (tag, Meaning::of(&text)) {
                ("float", Meaning::Integer(number)) => Meaning::Float(number as f64),
                ("null", meaning @ Meaning::Null)
                | ("bool", meaning @ Meaning::Bool(_))
                | ("int", meaning @ (Meaning::Integer(_) | Meaning::Large(_)))
                | ("float", meaning @ Meaning::Float(_)) => meaning,
                _ => {
                    return Err(Error::new(format!(
                        "the value is not a valid !!{tag}; correct it, or remove the tag"
                    )));
                }
            },
            _ => Meaning::Text,
        };
        Ok(Self { text, meaning })
    }

    /// Returns the name of this key in JSON.
    pub(crate) fn key_name(&self) -> Cow<'a, str> {
        match self.meaning {
            Meaning::Bool(value) => value.to_string().into(),
            Meaning::Integer(number) => number.to_string().into(),
            Meaning::Float(number) => float_key(number as f32).into(),
            Meaning::Null | Meaning::Large(_) | Meaning::Text | Meaning::Merge => self.text.clone(),
        }
    }
}

impl Meaning {
    /// Returns the meaning of a text without quotes or a tag. Timestamps and numbers in base 60 are strings.
    pub fn of(text: &str) -> Self {
        match text {
            "" | "~" | "null" | "Null" | "NULL" => Self::Null,
            "true" | "True" | "TRUE" | "yes" | "Yes" | "YES" | "y" | "Y" | "on" | "On" | "ON" => {
                Self::Bool(true)
            }
            "false" | "False" | "FALSE" | "no" | "No" | "NO" | "n" | "N" | "off" | "Off"
            | "OFF" => Self::Bool(false),
            ".inf" | ".Inf" | ".INF" | "+.inf" | "+.Inf" | "+.INF" => Self::Float(f64::INFINITY),
            "-.inf" | "-.Inf" | "-.INF" => Self::Float(f64::NEG_INFINITY),
            ".nan" | ".NaN" | ".NAN" => Self::Float(f64::NAN),
            "<<" => Self::Merge,
            _ => number(text).unwrap_or(Self::Text),
        }
    }
}

fn number(text: &str) -> Option<Meaning> {
    let is_misplaced_underscore =
        |pair: &[u8]| matches!(pair, [b'_', other] | [other, b'_'] if !other.is_ascii_digit());
    match text.as_bytes() {
        [b'0'..=b'9' | b'+' | b'-', ..] => {}
        // After a leading point, an underscore must stand between two digits. In other numbers it can stand anywhere.
        bytes @ [b'.', .., b'0'..=b'9'] if !bytes.windows(2).any(is_misplaced_underscore) => {}
        _ => return None,
    }
    let text = text.replace('_', "");
    // A number that overflows is a string, such as the commit `12e4567`.
    let float = || text.parse().ok().filter(|number: &f64| number.is_finite());
    integer(&text).or_else(|| float().map(Meaning::Float))
}

fn integer(text: &str) -> Option<Meaning> {
    let unsigned = text.strip_prefix(['+', '-']).unwrap_or(text);
    let (radix, digits) = match unsigned.split_at_checked(2) {
        Some(("0x" | "0X", digits)) => (16, digits),
        Some(("0o" | "0O", digits)) => (8, digits),
        Some(("0b" | "0B", digits)) => (2, digits),
        _ if unsigned.starts_with('0') => (8, unsigned),
        _ => (10, unsigned),
    };
    // kubectl accepts a sign after the prefix only in `0b-1`.
    if digits.starts_with(['+', '-']) && !text.starts_with("0b") {
        return None;
    }
    let magnitude = i128::from_str_radix(digits, radix).ok()?;
    let number = if text.starts_with('-') {
        -magnitude
    } else {
        magnitude
    };
    match i64::try_from(number) {
        Ok(number) => Some(Meaning::Integer(number)),
        Err(_) if text == unsigned => u64::try_from(number).ok().map(Meaning::Large),
        Err(_) => None,
    }
}

/// Formats a key as Go's shortest `%g` does.
fn float_key(number: f32) -> String {
    let scientific = format!("{number:e}");
    let Some((digits, exponent)) = scientific.split_once('e') else {
        return scientific.replace("inf", ".inf").replace("NaN", ".nan");
    };
    match exponent.parse::<i32>() {
        Ok(exponent @ (..-4 | 6..)) => format!("{digits}e{exponent:+03}"),
        _ => number.to_string(),
    }
}
