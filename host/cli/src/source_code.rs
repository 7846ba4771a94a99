//! Finds the text of `spec.module.source` in the user's files.

use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::path::Path;

use anyhow::{Context as _, Result, bail, ensure};
use configurator_guest::bytes::ModuleBytes;
use configurator_host::internal::manifest_files;
use configurator_modules::source_code::{encode, encode_declared, file_name, text_in_manifest};
use configurator_modules::{MAX_MODULE_SIZE, chart};
use configurator_resource::{Configurator, LanguageSpec, SourceSpec};
use serde_json::{Value, json};

use crate::manifests::{self, Manifest};

/// Source code in a manifest.
pub struct Text<'a> {
    manifest: &'a Manifest,
    /// The name of the field that holds the text.
    field: &'a str,
    source: &'a SourceSpec,
    content: String,
}

impl<'a> Text<'a> {
    /// Finds the text of a Configurator's module. Returns `None` if its ConfigMap is not among `all`, and fails if the key has no text.
    pub fn find(
        source: &'a SourceSpec,
        configurator: &'a Manifest,
        all: &'a [Manifest],
    ) -> Result<Option<Self>> {
        let text = |manifest, field, content| Self {
            manifest,
            field,
            source,
            content,
        };
        let Some(location) = &source.config_map else {
            return Ok(source
                .inline
                .clone()
                .map(|content| text(configurator, "inline", content)));
        };
        // The last manifest wins, as it does when the user applies them.
        let found = all.iter().rev().find_map(|map| {
            let content = text_in_manifest(&map.object, location)?;
            Some(content.map(|content| text(map, &location.key, content)))
        });
        found.transpose().map_err(anyhow::Error::msg)
    }

    pub fn module(&self) -> ModuleBytes {
        encode_declared(self.source, &self.content)
    }

    /// Returns the manifest's `FILE:LINE` for an interpreter's error, which starts with its own `FILE:LINE`.
    pub fn locate(&self, error: &str) -> Option<String> {
        if self.source.name.is_some() {
            return None;
        }
        let rest = error.strip_prefix(file_name(self.source.language))?;
        let line = rest.split(':').nth(1)?.parse().ok()?;
        // A pipe cannot be read twice.
        let file = Some(&self.manifest.file).filter(|file| file.is_file())?;
        let bytes = manifest_files::load(file).ok()?;
        let (documents, _) = configurator_yaml::read::<Value>(&bytes).ok()?;
        let mut documents = documents.into_iter();
        let start = documents.find_map(|document| {
            let objects = configurator_yaml::list::objects(document.value);
            objects
                .contains(&self.manifest.object)
                .then_some(document.line)
        })?;
        let length = documents
            .next()
            .map_or(usize::MAX, |next| next.line.saturating_sub(start));
        let yaml = configurator_yaml::decode(&bytes).ok()?;
        let yaml = yaml.replace("\r\n", "\n").replace('\r', "\n");
        let lines = Vec::from_iter(
            yaml.lines()
                .skip(start.saturating_sub(1))
                .take(length)
                .map(str::trim),
        );
        let offset = [self.field, "python", "javascript"]
            .into_iter()
            .find_map(|field| offset_of(&lines, field, &self.content, line))
            .unwrap_or_default();
        Some(format!("{}:{}", file.display(), start + offset))
    }
}

/// Returns the index of a text's line among the trimmed lines of a document. Only a literal block keeps the lines apart, so for any other
/// style, returns the index of the field.
fn offset_of(document: &[&str], field: &str, text: &str, line: usize) -> Option<usize> {
    let text = Vec::from_iter(text.trim_end().lines().map(str::trim));
    let index = line.min(text.len()).checked_sub(1)?;
    let block = document.windows(text.len()).position(|lines| lines == text);
    block.map(|start| start + index).or_else(|| {
        let key = format!("{field}:");
        let has_key = |line: &&str| line.replace(['"', '\''], "").contains(&key);
        let first = document.iter().position(has_key);
        first.filter(|_| first == document.iter().rposition(has_key))
    })
}

/// Warns about each place where a file gives source code as a folded block, in which YAML joins the lines.
pub fn warn_about_folding(file: &Path) {
    // A pipe cannot be read twice.
    let bytes = file.is_file().then(|| manifest_files::load(file).ok());
    let Some(bytes) = bytes.flatten() else { return };
    let Ok(yaml) = configurator_yaml::decode(&bytes) else {
        return;
    };
    for (index, line) in yaml.lines().enumerate() {
        let mut words = line.split_whitespace();
        if let (Some(field @ ("inline:" | "python:" | "javascript:")), Some(">" | ">-" | ">+")) =
            (words.next(), words.next())
        {
            crate::input::warn(format_args!(
                "{}:{}: `>` joins the lines of the source code, so a comment swallows the next line; write `{field} |`",
                file.display(),
                index + 1
            ));
        }
    }
}

/// Warns about source code that the files seem to have, but that a host would not get as it is written.
pub fn warn_about_sources(all: &[Manifest]) {
    let configurators = || all.iter().filter(|manifest| manifest.is_configurator());
    for file in BTreeSet::from_iter(configurators().map(|manifest| &manifest.file)) {
        warn_about_folding(file);
    }
    let maps = all.iter().filter(|manifest| manifest.kind() == "ConfigMap");
    let maps = Vec::from_iter(maps.map(Manifest::name));
    for declared in configurators().filter_map(|manifest| manifest.configurator().ok()) {
        for module in declared.spec.all_modules() {
            let Some(wanted) = module.spec.source_config_map() else {
                continue;
            };
            let has_hash = |name: &&&str| {
                name.rsplit_once('-')
                    .is_some_and(|(start, hash)| start == wanted.name && hash.len() == 10)
            };
            if let Some(found) = maps
                .iter()
                .find(has_hash)
                .filter(|_| !maps.contains(&&*wanted.name))
            {
                crate::input::warn(format_args!(
                    "{}: {}.source.configMap names {}, but the files have {found}; if kustomize generates it, set `options: {{disableNameSuffixHash: true}}` there",
                    declared.key(),
                    module.path(),
                    wanted.name
                ));
            }
        }
    }
}

/// Moves the source code in the ConfigMap `map` into a Configurator's `manifest`. Returns false if no module refers to `map`.
pub fn inline(declared: &Configurator, map: &Value, manifest: &mut Value) -> Result<bool> {
    let mut is_used = false;
    for module in declared.spec.all_modules() {
        let location = module.spec.source_config_map();
        if let Some(text) = location.and_then(|location| text_in_manifest(map, location)) {
            let change =
                json!({"source": {"configMap": null, "inline": text.map_err(anyhow::Error::msg)?}});
            let spec = module.key.map_or_else(
                || json!({"module": change}),
                |key| json!({"modules": {key: change}}),
            );
            json_patch::merge(manifest, &json!({"spec": spec}));
            is_used = true;
        }
    }
    Ok(is_used)
}

/// Reads a file that stands for one module. See [`read_modules`].
pub fn read_module(file: &Path) -> Result<ModuleBytes> {
    match read_modules(file)?.as_slice() {
        [(_, module), others @ ..] if others.iter().all(|(_, other)| other == module) => {
            Ok(module.clone())
        }
        _ => bail!("it has several modules; pass a file with only one"),
    }
}

/// Reads a component, a chart, a JavaScript or Python file, or all source code that the Configurators in a manifest declare. Each of the latter
/// comes with the name of its field.
pub fn read_modules(file: &Path) -> Result<Vec<(Option<String>, ModuleBytes)>> {
    let text = || configurator_files::read_text(file);
    let module = match file.extension().and_then(OsStr::to_str) {
        _ if chart::is_folder(file) => chart::read(file)?,
        Some("yaml" | "yml" | "json") => return declared_modules(file),
        Some("js" | "mjs") => encode(LanguageSpec::JavaScript, &text()?),
        Some("py") => encode(LanguageSpec::Python, &text()?),
        _ => configurator_files::read(file, MAX_MODULE_SIZE)?.into(),
    };
    Ok(vec![(None, module)])
}

fn declared_modules(file: &Path) -> Result<Vec<(Option<String>, ModuleBytes)>> {
    let all = manifests::read(&[file.to_owned()])?;
    let mut modules = Vec::new();
    for manifest in all.iter().filter(|manifest| manifest.is_configurator()) {
        for declared in manifest.configurator()?.spec.all_modules() {
            if let Some(source) = &declared.spec.source {
                let name = format!("{} {}", manifest.name(), declared.path());
                let text = Text::find(source, manifest, &all)?;
                let text =
                    text.with_context(|| format!("{name}: its ConfigMap is not in the file"))?;
                modules.push((Some(name), text.module()));
            }
        }
    }
    ensure!(
        !modules.is_empty(),
        "it has no Configurator with module.source; pass the file of the module"
    );
    Ok(modules)
}

#[cfg(test)]
mod tests {
    use super::offset_of;

    #[test]
    fn a_line_is_exact_in_a_block_and_otherwise_that_of_the_field() {
        for (document, line, expected) in [
            (&["a", "inline: |", "a", "", "b"][..], 3, Some(4)),
            (&["inline: |", "a", "", "b", "next: 1"], 9, Some(3)),
            (&["{", r#""inline": "a\n\n  b\n""#], 3, Some(1)),
            (&["inline: *one", "inline: *two"], 1, None),
            (&["inline: |", "a", "", "b"], 0, None),
        ] {
            assert_eq!(
                offset_of(document, "inline", "a\n\n  b\n", line),
                expected,
                "{document:?}"
            );
        }
    }
}
