//! Documents for other programs, such as JSON and YAML.

use serde::Serialize;

/// The text of documents, in which every character counts. It has no `Display`, because printing for people escapes some characters.
/// Print it with [`output::data`](crate::output::data), or write it to a file.
#[derive(Default)]
pub struct Serialized(String);

impl Serialized {
    /// Returns indented JSON.
    pub fn json(value: &impl Serialize) -> anyhow::Result<Self> {
        Ok(Self(serde_json::to_string_pretty(value)? + "\n"))
    }

    /// Returns one line of JSON.
    pub fn json_line(value: &impl Serialize) -> anyhow::Result<Self> {
        Ok(Self(serde_json::to_string(value)? + "\n"))
    }

    /// Returns one YAML document.
    pub fn yaml(value: &impl Serialize) -> anyhow::Result<Self> {
        Ok(Self(configurator_yaml::to_string(value)?))
    }

    /// Returns a YAML document for each value.
    pub fn yaml_stream<T: Serialize>(values: impl IntoIterator<Item = T>) -> anyhow::Result<Self> {
        let documents = values.into_iter().map(|value| Self::yaml(&value));
        Ok(Self::join(
            documents.collect::<Result<Vec<_>, _>>()?,
            "---\n",
        ))
    }

    /// Takes a text that has its final form, such as a file, a script or a comment.
    pub fn verbatim(text: impl Into<String>) -> Self {
        Self(text.into())
    }

    /// Joins the parts.
    pub fn join(parts: impl IntoIterator<Item = Self>, separator: &str) -> Self {
        Self(Vec::from_iter(parts.into_iter().map(|part| part.0)).join(separator))
    }

    /// Indents each line by two spaces.
    pub fn indented(self) -> Self {
        Self(String::from_iter(
            self.0.split_inclusive('\n').flat_map(|line| ["  ", line]),
        ))
    }
}

impl AsRef<[u8]> for Serialized {
    fn as_ref(&self) -> &[u8] {
        self.0.as_bytes()
    }
}
