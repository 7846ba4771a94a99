//! Finds the name of a project's module without running a compiler.

use std::path::Path;

use serde_json::Value;

use crate::error::BuildError;
use crate::language::Language;
use crate::{go, name};

impl Language {
    /// Returns the name of the file that a build of this folder writes.
    ///
    /// # Errors
    /// Fails if the manifest is unreadable, or has no valid name.
    pub fn module_file(self, folder: &Path) -> Result<String, BuildError> {
        let path = folder.join(self.manifest());
        let text = configurator_files::read_text(&path).map_err(BuildError::file("read", &path))?;
        let stem = module_name(self, &text).and_then(|name| name::file_stem(&name));
        Ok(stem.map_err(|message| BuildError::manifest(path, message))? + ".wasm")
    }
}

fn module_name(language: Language, manifest: &str) -> Result<String, String> {
    let toml = || toml::from_str::<Value>(manifest).map_err(|error| error.to_string());
    let json = || serde_json::from_str::<Value>(manifest).map_err(|error| error.to_string());
    let at = |value: Value, pointer| Some(value.pointer(pointer)?.as_str()?.to_owned());
    let name = match language {
        Language::Rust => at(toml()?, "/package/name"),
        Language::Python => at(toml()?, "/project/name"),
        Language::C => at(toml()?, "/name"),
        Language::JavaScript => at(json()?, "/name"),
        Language::Go => {
            let lines = manifest.lines().filter_map(|line| line.split("//").next());
            let words = lines.flat_map(|line| line.split([' ', '\t', '(', '"', '`']));
            let words = words.filter(|word| !word.is_empty());
            let path = words.skip_while(|word| *word != "module").nth(1);
            path.map(|path| go::name_of(path).to_owned())
        }
    };
    name.ok_or_else(|| "the manifest has no name: specify the folder of one module".to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Scaffold;

    #[test]
    fn the_file_is_the_one_that_a_new_configurator_names() {
        for language in Language::ALL {
            let parent = tempfile::tempdir().unwrap();
            let scaffold = Scaffold::within(parent.path(), language, "my-app");
            scaffold.create(None).unwrap();
            let file = language.module_file(&scaffold.folder).unwrap();
            assert_eq!(file, "my_app.wasm", "{language}");
        }
    }

    #[test]
    fn a_go_manifest_may_have_comments_quotes_and_blocks() {
        let manifest =
            "// A module of ours.\r\nmodule (\r\n\t\"example.org/app/v2\" // New.\r\n)\r\n";
        assert_eq!(module_name(Language::Go, manifest).unwrap(), "app");
    }
}
