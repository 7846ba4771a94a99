//! `configurator schema`: JSON Schemas (draft 7) of the files that users write, for editors and linters.

mod resource;

use std::fs;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use anyhow::{Context as _, Result};
use clap::{Args, ValueEnum};
use configurator_build::CManifest;
use configurator_simulator::scenario::Scenario;
use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::CustomResourceDefinition;
use schemars::generate::SchemaSettings;
use schemars::transform::{RecursiveTransform, Transform as _};
use schemars::{JsonSchema, Schema};
use serde_json::{Value, json};

use crate::listing::{Listing, OutputArgs, Row};
use crate::manifests;
use crate::serialized::Serialized;
use crate::settings::Settings;

/// The folder of the schemas in a new module. It is hidden, so `dev` and `simulate` ignore it.
pub const FOLDER: &str = ".schemas";

/// Print the JSON Schema of a file.
#[derive(Args)]
pub struct SchemaArgs {
    /// Kind of file. Default: list the kinds.
    #[arg(value_enum, ignore_case = true, conflicts_with = "output")]
    kind: Option<FileKind>,
    /// Write the schema to KIND.json in this folder. Without a kind, write all schemas.
    #[arg(long, value_name = "DIR", conflicts_with = "output")]
    dir: Option<PathBuf>,
    #[command(flatten)]
    output: OutputArgs,
}

/// A kind of file that has a schema. A variant for a Kubernetes resource is named after the resource's kind.
#[derive(Debug, Clone, Copy, ValueEnum)]
#[value(rename_all = "verbatim")]
enum FileKind {
    Configurator,
    ClusterConfigurator,
    Flow,
    ClusterFlow,
    BareFlow,
    Command,
    ConfiguratorPolicy,
    IntegrationTest,
    LoadTest,
    CustomResourceDefinition,
    Scenario,
    Settings,
    HostPolicy,
    CModule,
}

impl FileKind {
    fn name(self) -> String {
        format!("{self:?}")
    }

    fn file_name(self) -> String {
        format!("{self:?}.json")
    }

    /// Returns the schema as indented JSON.
    fn json(self) -> Result<Serialized> {
        let mut schema = match self {
            Self::BareFlow => resource::bare_flow()?,
            Self::CustomResourceDefinition => definition_schema(),
            Self::Scenario => derive_schema::<Scenario>(),
            Self::Settings => derive_schema::<Settings>(),
            Self::HostPolicy => resource::host_policy()?,
            Self::CModule => derive_schema::<CManifest>(),
            _ => resource::manifest(&self.name())?,
        };
        RecursiveTransform(resource::translate).transform(&mut schema);
        let dialect = Value::from("http://json-schema.org/draft-07/schema#");
        schema.insert("$schema".to_owned(), dialect);
        schema.insert("title".to_owned(), Value::from(self.name()));
        Serialized::json(&schema)
    }

    /// Writes the schema into a folder, and creates the folder if it is missing.
    fn write(self, folder: &Path) -> Result<()> {
        let (file, json) = (folder.join(self.file_name()), self.json()?);
        fs::create_dir_all(folder)
            .and_then(|()| configurator_files::write(&file, json))
            .with_context(|| format!("cannot write {}", file.display()))
    }
}

fn derive_schema<T: JsonSchema>() -> Schema {
    let generator = SchemaSettings::draft07().into_generator();
    generator.into_root_schema_for::<T>()
}

/// Returns the schema of a CustomResourceDefinition.
fn definition_schema() -> Schema {
    let mut schema = derive_schema::<CustomResourceDefinition>();
    // k8s-openapi declares types such as `JSON` and `JSONSchemaPropsOrBool` as objects, although they also accept other values.
    if let Some(Value::Object(types)) = schema.get_mut("definitions") {
        for (name, subschema) in types {
            if name.ends_with(".JSON") || name.contains(".JSONSchemaPropsOr") {
                *subschema = Value::Bool(true);
            }
            // The placeholder for a conversion has `url: null`.
            if name.ends_with(".WebhookClientConfig")
                && let Some(url) = subschema.pointer_mut("/properties/url/type")
            {
                *url = json!(["string", "null"]);
            }
        }
    }
    schema
}

/// Lists the kinds, prints one schema, or writes schemas into a folder.
///
/// # Errors
/// Fails if the output cannot be written.
pub fn schema(args: &SchemaArgs) -> Result<ExitCode> {
    let all = FileKind::value_variants();
    match (args.kind, &args.dir) {
        (None, None) => listing(all).print(args.output),
        (None, Some(folder)) => all.iter().try_for_each(|kind| kind.write(folder)),
        (Some(kind), None) => kind.json().map(|json| crate::output::data(&json)),
        (Some(kind), Some(folder)) => kind.write(folder),
    }?;
    Ok(ExitCode::SUCCESS)
}

fn listing(kinds: &[FileKind]) -> Listing<2> {
    let row = |kind: &FileKind| Row {
        name: kind.name(),
        cells: [kind.name(), kind.file_name()],
        item: json!({"name": kind.name(), "file": kind.file_name()}),
    };
    Listing {
        header: ["KIND", "FILE"],
        wide_columns: 1,
        rows: kinds.iter().map(row).collect(),
    }
}

/// Writes the schemas of a new module's manifests and scenarios into [`FOLDER`], and names the schema in the first line of each file.
///
/// # Errors
/// Fails if a file cannot be read or written.
pub fn add_to_module(module: &Path) -> Result<()> {
    let declaration = module.join("configurator.yaml");
    let declared = manifests::read(std::slice::from_ref(&declaration))?;
    let kind = match declared.first().map(manifests::Manifest::kind) {
        Some("Configurator") => FileKind::Configurator,
        _ => FileKind::ClusterConfigurator,
    };
    kind.write(&module.join(FOLDER))?;
    prepend_comment(&declaration, ".", kind)?;
    let definition = module.join("crd.yaml");
    if definition.exists() {
        FileKind::CustomResourceDefinition.write(&module.join(FOLDER))?;
        prepend_comment(&definition, ".", FileKind::CustomResourceDefinition)?;
    }
    FileKind::Scenario.write(&module.join(FOLDER))?;
    for scenario in Scenario::files(&module.join("scenarios"))? {
        prepend_comment(&scenario, "..", FileKind::Scenario)?;
    }
    Ok(())
}

/// Prepends the comment that tells editors the schema of a YAML file. `module` is the path from the file's folder to the module.
fn prepend_comment(file: &Path, module: &str, kind: FileKind) -> Result<()> {
    let schema = format!("{module}/{FOLDER}/{}", kind.file_name());
    let comment = format!("# yaml-language-server: $schema={schema}\n");
    configurator_files::read_text(file)
        .and_then(|text| configurator_files::write(file, comment + text.as_str()))
        .with_context(|| format!("cannot write {}", file.display()))
}
