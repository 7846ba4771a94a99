//! Reads the source files that a manifest names. Every command does that first, so a host only ever gets text.

use std::path::Path;

use configurator_resource::{self as resource, LanguageSpec};
use serde_json::{Map, Value, json};

/// Replaces each `file: handler.py` of a Configurator with the file's text. `folder` has the manifest. Leaves other objects alone.
///
/// # Errors
/// Fails if a file is unreadable, empty, or a link out of its folder. The message starts with the path of the field.
pub fn inline_source_files(manifest: &mut Value, folder: &Path) -> Result<(), String> {
    let is_configurator = resource::is_configurator(manifest);
    let Some(Value::Object(spec)) = manifest.get_mut("spec").filter(|_| is_configurator) else {
        return Ok(());
    };
    if let Some(Value::Object(module)) = spec.get_mut("module") {
        inline(module, folder).map_err(|error| format!("spec.module.file: {error}"))?;
    }
    let others = spec.get_mut("modules").and_then(Value::as_object_mut);
    for (key, module) in others.into_iter().flatten() {
        if let Value::Object(module) = module {
            inline(module, folder).map_err(|error| format!("spec.modules.{key}.file: {error}"))?;
        }
    }
    Ok(())
}

fn inline(module: &mut Map<String, Value>, folder: &Path) -> Result<(), String> {
    let file = module
        .get("file")
        .and_then(Value::as_str)
        .unwrap_or_default();
    let Some(language) = LanguageSpec::of_file(file) else {
        return Ok(());
    };
    if module.get("source").is_some_and(|source| !source.is_null()) {
        return Err("a module has only one of file and source".to_owned());
    }
    let path = folder.join(file);
    let unreadable = |error| format!("cannot read {}: {error}", path.display());
    let home = path
        .with_file_name(".")
        .canonicalize()
        .map_err(unreadable)?;
    if !path.canonicalize().map_err(unreadable)?.starts_with(home) {
        return Err(format!(
            "{} is a link out of its folder; name the file itself, or copy it",
            path.display()
        ));
    }
    let text = configurator_files::read_text(&path).map_err(unreadable)?;
    if text.is_empty() {
        return Err(format!("{} is empty", path.display()));
    }
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    // A checkout on Windows must give the same digest.
    let source = json!({"language": language, "name": name, "inline": text.replace("\r\n", "\n")});
    module.remove("file");
    module.insert("source".to_owned(), source);
    Ok(())
}
