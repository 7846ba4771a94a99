//! Creates an operator whose handler is one source file. It needs no build, so its copy of the SDK serves only editors.

use std::path::PathBuf;

use super::placeholders::Placeholders;
use super::{CustomKind, PLACEHOLDER, Scaffold, Sdks, embedded};
use crate::error::BuildError;
use crate::language::Language;
use crate::name;

/// The name of the handler's file in the templates' manifests.
const HANDLER: &str = "handler.py";

impl Scaffold {
    /// Works like [`create`](Self::create), for an operator in one Python or JavaScript file. It watches `kind`, or else Namespaces.
    ///
    /// # Errors
    /// Fails like [`create`](Self::create).
    pub fn create_plain(&self, kind: Option<&CustomKind>) -> Result<Vec<PathBuf>, BuildError> {
        // The name is that of no package.
        name::check(&self.name, Language::C)?;
        let is_python = self.language == Language::Python;
        let handler = if is_python { HANDLER } else { "handler.js" };
        let mut files = embedded::<Sdks>(match kind {
            Some(_) => "templates/plain/custom",
            None => "templates/plain/builtin",
        });
        files.retain(|(name, _)| !name.starts_with("handler.") || name == handler);
        for (_, content) in &mut files {
            *content = String::from_utf8_lossy(content)
                .replace(HANDLER, handler)
                .into();
        }
        if let Some(kind) = kind {
            let mut shared = embedded::<Sdks>("templates/graph/common");
            shared.retain(|(name, _)| name == "crd.yaml");
            let placeholders = Placeholders::new(kind, "App", &files);
            files = Vec::from_iter(
                files
                    .into_iter()
                    .chain(shared)
                    .map(|file| placeholders.apply(file)),
            );
        }
        let mut files = self.renamed(files, PLACEHOLDER);
        let (sources, target) = match is_python {
            true => ("python/configurator_sdk", ".sdk/configurator_sdk"),
            false => ("javascript/src", ".sdk"),
        };
        let mut sdk = embedded::<Sdks>(sources);
        sdk.retain(|(name, _)| is_python || name.ends_with(".d.ts"));
        let editor = embedded::<Sdks>(&format!("templates/plain/editor/{}", self.language.name()));
        let (types, settings): (Vec<_>, Vec<_>) = editor
            .into_iter()
            .partition(|(name, _)| name.ends_with(".d.ts"));
        files.extend(
            sdk.into_iter()
                .chain(types)
                .map(|(name, content)| (format!("{target}/{name}"), content)),
        );
        files.extend(settings);
        files.push((".gitignore".to_owned(), b"/data/\n".to_vec()));
        self.write_new(files)
    }
}
