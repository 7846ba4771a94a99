//! Handlers as text, which an interpreter runs.
//!
//! Text is encoded as a component without code. Whatever identifies, copies or records a module therefore works for text too. The digest
//! omits the interpreter, so that hosts of different versions agree on it.

use std::fmt;
use std::sync::Arc;

use serde::{Deserialize, Serialize};
use wasm_encoder::{Component, CustomSection};
use wasmparser::{Parser, Payload};

use crate::bytes::ModuleBytes;

/// The name of the only section of an encoded [`Source`].
const SECTION: &str = "configurator:source";

/// A language that has an interpreter.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum SourceLanguage {
    /// An ECMAScript module.
    JavaScript,
    /// A Python module.
    Python,
}

impl SourceLanguage {
    /// Returns the name of the interpreter's file in a release.
    #[must_use]
    pub const fn interpreter_file(self) -> &'static str {
        match self {
            Self::JavaScript => "javascript_interpreter.wasm",
            Self::Python => "python_interpreter.wasm",
        }
    }
}

impl fmt::Display for SourceLanguage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::JavaScript => "JavaScript",
            Self::Python => "Python",
        })
    }
}

/// The text of a module.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Source {
    /// The language of the files.
    pub language: SourceLanguage,
    /// The path and the text of each file. The first file declares the handlers.
    pub files: Vec<(String, String)>,
}

impl Source {
    /// Returns the bytes that the runtime loads. Manifests pin their digest, so the encoding never changes.
    #[must_use]
    pub fn encode(&self) -> ModuleBytes {
        let mut component = Component::new();
        component.section(&CustomSection {
            name: SECTION.into(),
            // Strings always serialize.
            data: serde_json::to_vec(self).unwrap_or_default().into(),
        });
        component.finish().into()
    }

    /// Returns the text that these bytes encode, or `None` if they are anything else, such as a built module.
    #[must_use]
    pub fn decode(bytes: &[u8]) -> Option<Self> {
        let mut payloads = Parser::new(0).parse_all(bytes).skip(1);
        let Payload::CustomSection(section) = payloads.next()?.ok()? else {
            return None;
        };
        if section.name() != SECTION || !matches!(payloads.next(), Some(Ok(Payload::End(_)))) {
            return None;
        }
        let source: Self = serde_json::from_slice(section.data()).ok()?;
        (!source.files.is_empty()).then_some(source)
    }
}

type Read = dyn Fn(SourceLanguage) -> Result<Vec<u8>, String> + Send + Sync;
type ReadChart = dyn Fn() -> Result<Vec<u8>, String> + Send + Sync;

/// The provider of a runtime's interpreters. The default has none.
#[derive(Clone)]
pub struct Interpreters {
    text: Arc<Read>,
    chart: Arc<ReadChart>,
}

impl Interpreters {
    /// Creates a provider from a function that returns the content of [an interpreter's file](SourceLanguage::interpreter_file), or the
    /// reason why it is unavailable. The runtime calls it when it loads text, until the language's interpreter has loaded. It may block.
    pub fn new(
        read: impl Fn(SourceLanguage) -> Result<Vec<u8>, String> + Send + Sync + 'static,
    ) -> Self {
        Self {
            text: Arc::new(read),
            chart: Arc::new(|| {
                Err("the program that embeds the host must provide chart.wasm, from the archive of a release, with Interpreters::with_charts".into())
            }),
        }
    }

    /// Adds the interpreter of Helm charts. `read` returns the content of [its file](crate::chart::INTERPRETER_FILE), as in
    /// [`new`](Self::new).
    #[must_use]
    pub fn with_charts(
        mut self,
        read: impl Fn() -> Result<Vec<u8>, String> + Send + Sync + 'static,
    ) -> Self {
        self.chart = Arc::new(read);
        self
    }

    pub(crate) fn read(&self, language: SourceLanguage) -> Result<Vec<u8>, String> {
        (self.text)(language)
    }

    pub(crate) fn read_chart(&self) -> Result<Vec<u8>, String> {
        (self.chart)()
    }
}

impl Default for Interpreters {
    fn default() -> Self {
        Self::new(|_| {
            Err("the program that embeds the host must set GuestOptions::interpreters".into())
        })
    }
}

impl fmt::Debug for Interpreters {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Interpreters").finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(configurator_tiers::cases(200, 20_000)))]

        #[test]
        fn a_source_survives_encoding_and_a_cut_or_extended_one_is_refused(
            files in prop::collection::vec(any::<(String, String)>(), 1..4),
            at in any::<prop::sample::Index>(),
            byte in any::<u8>(),
        ) {
            let source = Source { language: SourceLanguage::Python, files };
            let mut bytes = source.encode().to_vec();
            let at = at.index(bytes.len());
            prop_assert_eq!(Source::decode(&bytes), Some(source));
            prop_assert_eq!(Source::decode(&bytes[..at]), None);
            prop_assert_eq!(Source::decode(&[&bytes[..], &[byte][..]].concat()), None);
            bytes[at] = byte;
            if let Some(changed) = Source::decode(&bytes) {
                prop_assert_eq!(Source::decode(&changed.encode()), Some(changed));
            }
        }
    }
}
