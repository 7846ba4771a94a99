//! Creates a new module as a renamed copy of a template in its language, with a copy of the SDK.
//!
//! This crate embeds the SDKs. A new module therefore matches the host that created it, and needs no published SDK or download.

mod kind;
mod placeholders;
mod plain;

use std::fs;
use std::path::{Path, PathBuf};

use rust_embed::Embed;
use toml::{Table, Value};

pub use self::kind::{CustomKind, InvalidKind};
use self::placeholders::Placeholders;
use crate::error::BuildError;
use crate::language::Language;
use crate::name;
use crate::template::Template;

/// The smallest module in each language, which is also the template `chain`.
#[derive(Embed)]
#[folder = "../../examples"]
#[include = "*-hello/*"]
#[exclude = "*/node_modules/*"]
#[exclude = "*/.venv/*"]
#[exclude = "*/__pycache__/*"]
#[exclude = "*/target/*"]
#[exclude = "*.wasm"]
#[exclude = "*.lock"]
#[exclude = "*/package-lock.json"]
struct Examples;

/// The SDK of each language, and the other templates.
#[derive(Embed)]
#[folder = "../../guest-sdk"]
#[exclude = "*/node_modules/*"]
#[exclude = "*/.venv/*"]
#[exclude = "*/__pycache__/*"]
#[exclude = "*/target/*"]
#[exclude = "*.lock"]
#[exclude = "*/package-lock.json"]
#[exclude = "rust/wit/*.md"]
pub(crate) struct Sdks;

/// The manifest that crates of this workspace inherit from.
pub(crate) const WORKSPACE: &str = include_str!("../../../Cargo.toml");
/// The folder of the SDK inside a new module.
const SDK: &str = "sdk";
/// The name of the module in the files of a template.
const PLACEHOLDER: &str = "my-module";
/// The files that every template takes from the example, in addition to the manifest.
const COMPILER_SETTINGS: [&str; 2] = ["compile_flags.txt", "tsconfig.json"];
/// The file of a Rust template that continues the table `[dependencies]` of the manifest.
const DEPENDENCIES: &str = "dependencies.toml";
/// The packages that the Python template `operator` needs besides the build tool.
const OPERATOR_PACKAGES: &str = "mashumaro==3.23 PyYAML==6.0.5";

/// A module to create.
#[derive(Debug, Clone)]
pub struct Scaffold {
    /// The language of the module.
    pub language: Language,
    /// Whether a module in [`Language::JavaScript`] starts as TypeScript. Default: false.
    pub typescript: bool,
    /// The template to copy. Default: [`Template::Chain`], which every language has.
    pub template: Template,
    /// The name: lower-case letters, digits and hyphens, starting with a letter.
    pub name: String,
    /// The folder to create.
    pub folder: PathBuf,
}

impl Scaffold {
    /// Returns the scaffold for a module in `folder/name`.
    #[must_use]
    pub fn within(folder: &Path, language: Language, name: &str) -> Self {
        Self {
            language,
            typescript: false,
            template: Template::Chain,
            name: name.to_owned(),
            folder: folder.join(name),
        }
    }

    /// Creates the module, and returns the sorted paths of its files, relative to the folder. Leaves a non-empty folder untouched. After a
    /// failure, no files remain. If the template defines a kind, `kind` replaces it.
    ///
    /// # Errors
    /// Fails if the name is invalid, the language lacks the template, the folder is not empty, or writing a file fails.
    pub fn create(&self, kind: Option<&CustomKind>) -> Result<Vec<PathBuf>, BuildError> {
        name::check(&self.name, self.language)?;
        match (self.template, self.language) {
            (Template::Operator, _) => self.check_operator()?,
            (Template::Set, Language::C) => return Err(BuildError::NoSetTemplate),
            _ => {}
        }
        let mut files = self.module_files(kind);
        files.extend(self.sdk());
        files.push((".gitignore".to_owned(), self.gitignore().into()));
        self.write_new(files)
    }

    /// Writes all files or none into the folder, which must be empty or absent. Returns their sorted paths.
    fn write_new(&self, mut files: Vec<(String, Vec<u8>)>) -> Result<Vec<PathBuf>, BuildError> {
        let is_taken = fs::read_dir(&self.folder).is_ok_and(|mut entries| entries.next().is_some());
        if is_taken || self.folder.is_file() {
            return Err(BuildError::NotEmpty {
                folder: self.folder.clone(),
            });
        }
        files.sort();
        let existed = self.folder.exists();
        if let Err(error) = self.write(&files) {
            // Remove the partial module, which would block the next attempt.
            let _ = fs::remove_dir_all(&self.folder);
            if existed {
                let _ = fs::create_dir(&self.folder);
            }
            return Err(error);
        }
        Ok(files.into_iter().map(|(name, _)| name.into()).collect())
    }

    /// Returns the command that installs the module's tools and packages, if it needs one.
    #[must_use]
    pub fn setup_command(&self) -> Option<String> {
        let command = self.language.setup_command()?;
        Some(match (self.language, self.template) {
            (Language::Python, Template::Operator) => format!("{command} {OPERATOR_PACKAGES}"),
            _ => command.to_owned(),
        })
    }

    /// Checks that the language has the template `operator`, and that the name hides none of its packages or files.
    fn check_operator(&self) -> Result<(), BuildError> {
        let (language, name) = (self.language, self.name.clone());
        let reserved: &[&str] = match self.dialect() {
            "rust" => &["k8s-openapi", "kube", "schemars", "serde-saphyr"],
            "python" => &[
                "app-types",
                "generate-crd",
                "mashumaro",
                "resource-types",
                "yaml",
            ],
            "go" | "typescript" => &[],
            _ => return Err(BuildError::NoOperatorTemplate { language }),
        };
        match reserved.contains(&name.as_str()) {
            true => Err(BuildError::Reserved { name, language }),
            false => Ok(()),
        }
    }

    fn write(&self, files: &[(String, Vec<u8>)]) -> Result<(), BuildError> {
        for (name, content) in files {
            let path = self.folder.join(name);
            if let Some(parent) = path.parent() {
                fs::create_dir_all(parent).map_err(BuildError::file("create", parent))?;
            }
            configurator_files::write(&path, content).map_err(BuildError::file("write", &path))?;
        }
        Ok(())
    }

    /// Returns the `.gitignore`. It lists build outputs, and the data folder that the documentation's examples use.
    fn gitignore(&self) -> &'static str {
        match self.language {
            Language::Rust => "*.wasm\n/data/\n/target/\n",
            Language::Go | Language::C => "*.wasm\n/data/\n/.venv/\n",
            Language::JavaScript => "*.wasm\n/data/\nnode_modules/\n",
            Language::Python => "*.wasm\n/data/\n/.venv/\n__pycache__/\n",
        }
    }

    /// Returns the name of the language in the folders of examples and templates.
    fn dialect(&self) -> &'static str {
        match self.language == Language::JavaScript && self.typescript {
            true => "typescript",
            false => self.language.name(),
        }
    }

    fn module_files(&self, kind: Option<&CustomKind>) -> Vec<(String, Vec<u8>)> {
        let example = format!("{}-hello", self.dialect());
        let mut files = self.renamed(embedded::<Examples>(&example), &example);
        if self.template != Template::Chain {
            files.retain(|(name, _)| {
                name == self.language.manifest() || COMPILER_SETTINGS.contains(&name.as_str())
            });
            let parts = ["common", self.dialect()].map(|part| {
                embedded::<Sdks>(&format!("templates/{}/{part}", self.template.name()))
            });
            let default = CustomKind::new(self.template, None, None, None).ok();
            let placeholders = default.map(|default| {
                Placeholders::new(kind.unwrap_or(&default), &default.kind, &parts.concat())
            });
            for mut part in parts {
                if let Some(placeholders) = &placeholders {
                    part = part
                        .into_iter()
                        .map(|file| placeholders.apply(file))
                        .collect();
                }
                let added = self.renamed(part, PLACEHOLDER);
                files.retain(|(name, _)| added.iter().all(|(other, _)| other != name));
                files.extend(added);
            }
        }
        let position = files.iter().position(|(name, _)| name == DEPENDENCIES);
        let (_, dependencies) = position
            .map(|index| files.remove(index))
            .unwrap_or_default();
        if let Some((_, content)) = files.iter_mut().find(|(name, _)| name == "Cargo.toml") {
            *content = self
                .manifest(&String::from_utf8_lossy(&dependencies))
                .into_bytes();
        }
        files
    }

    /// Replaces the module's old name and the path of the SDK, in file names and in text.
    fn renamed(&self, files: Vec<(String, Vec<u8>)>, old: &str) -> Vec<(String, Vec<u8>)> {
        let rename = |text: &str| {
            text.replace(old, &self.name)
                .replace(&old.replace('-', "_"), &self.name.replace('-', "_"))
                .replace("../../../../guest-sdk/", "../../guest-sdk/")
                .replace(&format!("../../guest-sdk/{}", self.language.name()), SDK)
        };
        let [plain, quoted] =
            [&self.name, &name::as_yaml(&self.name)].map(|name| format!("name: {name}}}"));
        let files = files.into_iter().map(|(name, content)| {
            let content = match String::from_utf8(content) {
                Ok(text) if name.ends_with(".yaml") => {
                    rename(&text).replace(&plain, &quoted).into_bytes()
                }
                Ok(text) => rename(&text).into_bytes(),
                Err(binary) => binary.into_bytes(),
            };
            (rename(&name), content)
        });
        files.collect()
    }

    fn sdk(&self) -> Vec<(String, Vec<u8>)> {
        let mut files = embedded::<Sdks>(self.language.name());
        for (name, content) in &mut files {
            if name.as_str() == "Cargo.toml" {
                *content = standalone_manifest(content).into_bytes();
            }
            *name = format!("{SDK}/{name}");
        }
        files
    }

    /// Returns the manifest of a Rust module. The crate is its own workspace, so an enclosing workspace does not affect it.
    fn manifest(&self, dependencies: &str) -> String {
        let name = &self.name;
        let workspace: Table = WORKSPACE.parse().unwrap_or_default();
        let setting = |path: &[&str]| -> String {
            let start = Some(&workspace).map(|table| Value::Table(table.clone()));
            let found = path
                .iter()
                .fold(start, |value, key| value?.get(key).cloned());
            found
                .and_then(|value| Some(value.as_str()?.to_owned()))
                .unwrap_or_default()
        };
        let edition = setting(&["workspace", "package", "edition"]);
        let serde = setting(&["workspace", "dependencies", "serde", "version"]);
        let serde_json = setting(&["workspace", "dependencies", "serde_json", "version"]);
        format!(
            r#"[package]
name = "{name}"
version = "0.1.0"
edition = "{edition}"
publish = false

[lib]
crate-type = ["cdylib", "rlib"]

[dependencies]
configurator-sdk = {{ path = "{SDK}" }}
serde = {{ version = "{serde}", features = ["derive"] }}
serde_json = "{serde_json}"
{dependencies}
[profile.release]
lto = true
codegen-units = 1
panic = "abort"
strip = true

[workspace]
"#
        )
    }
}

/// Returns the relative path and the content of each file below an embedded folder.
pub(crate) fn embedded<E: Embed>(folder: &str) -> Vec<(String, Vec<u8>)> {
    let files = E::iter().filter_map(|path| {
        let name = path.strip_prefix(folder)?.strip_prefix('/')?;
        Some((name.to_owned(), E::get(&path)?.data.into_owned()))
    });
    files.collect()
}

/// Returns the manifest of a crate of this workspace with inherited values resolved, and without lints and dev-dependencies.
fn standalone_manifest(manifest: &[u8]) -> String {
    let text = String::from_utf8_lossy(manifest);
    let (Ok(mut table), Ok(workspace)) = (text.parse::<Table>(), WORKSPACE.parse::<Table>()) else {
        return text.into_owned();
    };
    table.remove("lints");
    table.remove("dev-dependencies");
    for section in ["package", "dependencies"] {
        let inherited = workspace.get("workspace").and_then(|all| all.get(section));
        let Some(Value::Table(entries)) = table.get_mut(section) else {
            continue;
        };
        for (name, entry) in entries {
            let is_inherited = entry.get("workspace").is_some();
            if let Some(value) = inherited
                .and_then(|all| all.get(name))
                .filter(|_| is_inherited)
            {
                *entry = merged(value.clone(), entry);
            }
        }
    }
    table.to_string()
}

/// Merges the keys that a crate sets next to `workspace = true` into the inherited value.
fn merged(inherited: Value, overrides: &Value) -> Value {
    let Value::Table(overrides) = overrides else {
        return inherited;
    };
    let mut overrides = overrides.clone();
    overrides.remove("workspace");
    if overrides.is_empty() {
        return inherited;
    }
    let mut table = match inherited {
        Value::Table(table) => table,
        version => Table::from_iter([("version".to_owned(), version)]),
    };
    table.extend(overrides);
    Value::Table(table)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns each language with each of its templates, except `operator`.
    fn combinations() -> impl Iterator<Item = (Language, Template)> {
        Language::ALL.into_iter().flat_map(|language| {
            let set = (language != Language::C).then_some(Template::Set);
            let templates = Template::ALL.into_iter().chain(set);
            templates.map(move |template| (language, template))
        })
    }

    #[test]
    fn a_standalone_manifest_inherits_nothing_from_the_workspace() {
        let sdk = Sdks::get("rust/Cargo.toml").unwrap();
        let text = standalone_manifest(&sdk.data);
        assert!(!text.contains("workspace"), "{text}");
        assert!(text.contains("optional = true"), "{text}");
    }

    #[test]
    fn a_new_module_contains_no_template_names() {
        for (language, template) in combinations() {
            let folder = tempfile::tempdir().unwrap();
            let mut scaffold = Scaffold::within(folder.path(), language, "my-own");
            scaffold.template = template;
            let files = scaffold.create(None).unwrap();
            assert_eq!(Language::of(&scaffold.folder).unwrap(), language);
            assert!(files.contains(&PathBuf::from("configurator.yaml")));
            for file in files.iter().filter(|file| !file.starts_with(SDK)) {
                let content = fs::read_to_string(scaffold.folder.join(file)).unwrap();
                let mentions = [file.display().to_string(), content];
                for leftover in ["-hello", "_hello", "my-module", "my_module", "guest-sdk"] {
                    assert!(
                        mentions.iter().all(|text| !text.contains(leftover)),
                        "{}",
                        file.display()
                    );
                }
            }
            let again = scaffold.create(None).unwrap_err().to_string();
            assert!(again.contains("is not empty"), "{again}");
        }
    }

    #[test]
    fn an_operator_has_its_generator_or_is_refused() {
        let create = |language, typescript, name: &str| {
            let folder = tempfile::tempdir().unwrap();
            let mut scaffold = Scaffold::within(folder.path(), language, name);
            (scaffold.template, scaffold.typescript) = (Template::Operator, typescript);
            let files = scaffold.create(None).map_err(|error| error.to_string())?;
            assert!(files.contains(&PathBuf::from("crds/example.org_apps.yaml")));
            Ok::<_, String>(
                fs::read_to_string(scaffold.folder.join(scaffold.language.manifest())).unwrap(),
            )
        };
        let generators = [
            (Language::Rust, "schemars"),
            (Language::Go, "controller-gen"),
            (Language::JavaScript, "zod"),
        ];
        let packages = OPERATOR_PACKAGES
            .split(' ')
            .map(|package| (Language::Python, package));
        for (language, generator) in packages.chain(generators) {
            let manifest = create(language, true, "shop").unwrap();
            assert!(
                manifest.contains(generator) && !manifest.contains("../"),
                "{manifest}"
            );
        }
        for language in [Language::C, Language::JavaScript] {
            assert!(
                create(language, false, "shop")
                    .unwrap_err()
                    .contains("use rust, go, typescript")
            );
        }
        assert!(
            create(Language::Python, false, "app-types")
                .unwrap_err()
                .contains("reserved")
        );
    }

    #[test]
    fn a_name_that_yaml_reads_as_a_boolean_is_quoted() {
        for (language, template) in combinations() {
            let mut scaffold = Scaffold::within(Path::new(""), language, "off");
            scaffold.template = template;
            let files = scaffold.module_files(None).into_iter();
            let yaml = files.filter(|(name, _)| name.ends_with(".yaml"));
            let text = String::from_utf8(yaml.flat_map(|(_, content)| content).collect()).unwrap();
            assert!(
                text.contains("name: \"off\"") && !text.contains("name: off"),
                "{text}"
            );
        }
    }
}
