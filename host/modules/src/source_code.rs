//! Turns `spec.module.source` into a module. The host and the commands share these functions, so that they agree on the digest.

use configurator_core::field;
use configurator_guest::bytes::ModuleBytes;
use configurator_guest::source::{Source, SourceLanguage};
use configurator_resource::{LanguageSpec, SourceConfigMapSpec, SourceSpec};
use k8s_openapi::api::core::v1::ConfigMap;
use serde::Deserialize as _;
use serde_json::Value;

/// Returns the module for a text. Its digest does not depend on where the text is stored.
#[must_use]
pub fn encode(language: LanguageSpec, text: &str) -> ModuleBytes {
    encode_file(language, file_name(language), text)
}

/// Works like [`encode`], with the name that a Configurator gives the text.
#[must_use]
pub fn encode_declared(source: &SourceSpec, text: &str) -> ModuleBytes {
    let name = source.name.as_deref().unwrap_or(file_name(source.language));
    encode_file(source.language, name, text)
}

fn encode_file(language: LanguageSpec, name: &str, text: &str) -> ModuleBytes {
    let text = text.trim_start_matches('\u{feff}');
    let files = vec![(name.to_owned(), text.to_owned())];
    let language = match language {
        LanguageSpec::JavaScript => SourceLanguage::JavaScript,
        LanguageSpec::Python => SourceLanguage::Python,
    };
    Source { language, files }.encode()
}

/// Returns the name by which errors refer to the text. It counts in the digest, so it never changes.
#[must_use]
pub const fn file_name(language: LanguageSpec) -> &'static str {
    match language {
        LanguageSpec::JavaScript => "source.js",
        LanguageSpec::Python => "source.py",
    }
}

/// Returns the text in a ConfigMap.
///
/// # Errors
/// Fails if the ConfigMap or its key is missing, or if the value is not text.
pub fn text_in(map: Option<&ConfigMap>, location: &SourceConfigMapSpec) -> Result<String, String> {
    let (name, key) = (location.object(), &location.key);
    let map = map.ok_or_else(|| format!("the ConfigMap {name} does not exist; if kustomize generates it, set `options: {{disableNameSuffixHash: true}}` there"))?;
    if let Some(text) = map.data.as_ref().and_then(|data| data.get(key)) {
        return Ok(text.clone());
    }
    // kubectl stores a file in UTF-16 here.
    let bytes = map.binary_data.as_ref().and_then(|data| data.get(key));
    let bytes = bytes.ok_or_else(|| format!("the ConfigMap {name} has no key {key:?}"))?;
    configurator_files::decode(&bytes.0).map(String::from).map_err(|_| {
        format!("the key {key:?} of the ConfigMap {name} is not text; save the source code as UTF-8, or use module.configMap for a built module")
    })
}

/// Returns the text in the manifest of a ConfigMap, like [`text_in`]. Returns `None` for any other object than the one at `location`. A
/// manifest without a namespace matches, because the user chooses one when applying it.
#[must_use]
pub fn text_in_manifest(
    manifest: &Value,
    location: &SourceConfigMapSpec,
) -> Option<Result<String, String>> {
    let field = |pointer| field::text(manifest, pointer);
    let matches = ["/apiVersion", "/kind", "/metadata/name"].map(field)
        == ["v1", "ConfigMap", &location.name]
        && ["", &location.namespace].contains(&field("/metadata/namespace"));
    matches.then(|| match ConfigMap::deserialize(manifest) {
        Ok(map) => text_in(Some(&map), location),
        Err(error) => Err(format!(
            "the ConfigMap {} is invalid: {error}",
            location.object()
        )),
    })
}
