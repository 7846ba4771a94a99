//! The URLs of the console. They are relative to the token, which each page declares as its base.

use std::collections::BTreeMap;
use std::fmt;

use configurator_core::request::ObjectRef;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_decode_str, utf8_percent_encode};

/// The segment that stands for an empty namespace.
const NO_NAMESPACE: &str = "-";
const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_');

/// A page. The first field is the key of a Configurator.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Route {
    Overview,
    Configurator(ObjectRef),
    Object(ObjectRef, ObjectRef),
    /// A member of an object's set, by its name in the status.
    Member(ObjectRef, ObjectRef, String),
    Runs(ObjectRef),
    /// A run, by the file name of its recording.
    Run(ObjectRef, String),
    Plan(ObjectRef),
}

impl Route {
    /// Parses a path. The name of a Configurator, a namespace and a file name are safe to use as one segment of another path.
    pub(crate) fn parse(path: &str) -> Option<Self> {
        let decoded = Vec::from_iter(
            path.split_terminator('/')
                .map(|part| percent_decode_str(part).decode_utf8_lossy()),
        );
        let parts: Vec<&str> = decoded.iter().map(|part| &**part).collect();
        let ["configurators", namespace, name, rest @ ..] = parts.as_slice() else {
            return parts.is_empty().then_some(Self::Overview);
        };
        let configurator = key(namespace, name).filter(|_| is_plain(name))?;
        Some(match rest {
            [] => Self::Configurator(configurator),
            ["objects", namespace, name] => Self::Object(configurator, key(namespace, name)?),
            ["objects", namespace, name, "members", member] => {
                Self::Member(configurator, key(namespace, name)?, (*member).to_owned())
            }
            ["runs"] => Self::Runs(configurator),
            ["runs", file] if is_plain(file) => Self::Run(configurator, (*file).to_owned()),
            ["plan"] => Self::Plan(configurator),
            _ => return None,
        })
    }

    pub(crate) const fn configurator(&self) -> Option<&ObjectRef> {
        match self {
            Self::Overview => None,
            Self::Configurator(key)
            | Self::Object(key, _)
            | Self::Member(key, ..)
            | Self::Runs(key)
            | Self::Run(key, _)
            | Self::Plan(key) => Some(key),
        }
    }

    /// Returns whether an open page follows the cluster.
    pub(crate) const fn is_live(&self) -> bool {
        matches!(
            self,
            Self::Overview | Self::Configurator(_) | Self::Object(..)
        )
    }

    /// Returns the URL with one parameter.
    pub(crate) fn with(&self, name: &str, value: impl ToString) -> String {
        format!("{self}{}", Query::default().with(name, value))
    }
}

fn is_plain(name: &str) -> bool {
    !name.is_empty()
        && !name.starts_with('.')
        && name
            .chars()
            .all(|letter| letter.is_ascii_alphanumeric() || "-._".contains(letter))
}

fn key(namespace: &str, name: &str) -> Option<ObjectRef> {
    (is_plain(namespace) && !name.is_empty()).then(|| ObjectRef {
        namespace: if namespace == NO_NAMESPACE {
            String::new()
        } else {
            namespace.to_owned()
        },
        name: name.to_owned(),
    })
}

fn segments(key: &ObjectRef) -> String {
    let namespace = if key.namespace.is_empty() {
        NO_NAMESPACE
    } else {
        key.namespace.as_str()
    };
    format!(
        "{}/{}",
        utf8_percent_encode(namespace, ESCAPED),
        utf8_percent_encode(&key.name, ESCAPED)
    )
}

impl fmt::Display for Route {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(key) = self.configurator() {
            write!(f, "configurators/{}", segments(key))?;
        }
        match self {
            Self::Overview => f.write_str("./"),
            Self::Configurator(_) => Ok(()),
            Self::Object(_, key) => write!(f, "/objects/{}", segments(key)),
            Self::Member(_, key, member) => write!(
                f,
                "/objects/{}/members/{}",
                segments(key),
                utf8_percent_encode(member, ESCAPED)
            ),
            Self::Runs(_) => f.write_str("/runs"),
            Self::Run(_, file) => write!(f, "/runs/{}", utf8_percent_encode(file, ESCAPED)),
            Self::Plan(_) => f.write_str("/plan"),
        }
    }
}

/// The parameters of a URL or a form. An empty value counts as absent.
#[derive(Debug, Clone, Default)]
pub(crate) struct Query(BTreeMap<String, String>);

impl Query {
    pub(crate) fn parse(text: &[u8]) -> Self {
        Self(form_urlencoded::parse(text).into_owned().collect())
    }

    pub(crate) fn get(&self, name: &str) -> &str {
        self.0.get(name).map_or("", |value| value.trim())
    }

    /// Returns a number from 1 to `last`. The default is 1.
    pub(crate) fn position(&self, name: &str, last: usize) -> usize {
        self.get(name)
            .parse::<usize>()
            .unwrap_or(1)
            .clamp(1, last.max(1))
    }

    /// Returns a copy with another value, and without the parameters that belong to one action.
    pub(crate) fn with(&self, name: &str, value: impl ToString) -> Self {
        let mut all = self.0.clone();
        all.retain(|name, _| !matches!(name.as_str(), "confirm" | "seen" | "done"));
        all.insert(name.to_owned(), value.to_string());
        Self(all)
    }

    /// Returns whether one of the texts contains the parameter `filter`, in any case.
    pub(crate) fn matches(&self, texts: &[&str]) -> bool {
        let filter = self.get("filter").to_lowercase();
        filter.is_empty()
            || texts
                .iter()
                .any(|text| text.to_lowercase().contains(&filter))
    }
}

/// Formats with a leading `?`, unless there is no parameter.
impl fmt::Display for Query {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let pairs = self.0.iter().filter(|(_, value)| !value.is_empty());
        let text = form_urlencoded::Serializer::new(String::new())
            .extend_pairs(pairs)
            .finish();
        if text.is_empty() {
            Ok(())
        } else {
            write!(f, "?{text}")
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn any_object_name_survives_its_url() {
        for name in ["web", "system:node", "<b> ?#%/é", "-"] {
            let route = Route::Object(key("shop", "web").unwrap(), ObjectRef::cluster_scoped(name));
            assert_eq!(Route::parse(&route.to_string()), Some(route));
        }
    }

    #[test]
    fn a_segment_cannot_leave_its_folder() {
        assert!(Route::parse("configurators/-/a/runs/b.json").is_some());
        for path in [
            "-/a/runs/..%2Fb.json",
            "-/a/runs/%2Fb.json",
            "-/../runs/b.json",
            "-//runs/b.json",
            "-/a/objects/b%2Fc/d",
        ] {
            assert_eq!(
                Route::parse(&format!("configurators/{path}")),
                None,
                "{path}"
            );
        }
    }
}
