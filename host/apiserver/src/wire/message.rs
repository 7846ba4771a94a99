//! The table of protobuf messages.

use std::collections::HashMap;
use std::sync::OnceLock;

/// The fields of each message, by its name.
#[derive(Debug)]
pub(super) struct Table(HashMap<&'static str, Vec<Field>>);

#[derive(Debug)]
pub(super) struct Field {
    pub(super) number: u32,
    /// The name in JSON. A dot means that the fields of the nested message are inlined. A trailing asterisk matches all members with that
    /// prefix.
    pub(super) name: String,
    pub(super) shape: Shape,
    /// True if a zero value differs from an absent one.
    pub(super) keeps_zero: bool,
    pub(super) scalar: Scalar,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Shape {
    One,
    List,
    Map,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Scalar {
    Text,
    Boolean,
    Integer,
    Float,
    Bytes,
    Message(String),
    Time,
    MicroTime,
    Quantity,
    IntOrString,
    /// A message that wraps JSON.
    Raw,
    /// A message that contains only a list of strings.
    Strings,
    /// A JSON schema, or a list of them.
    Schemas,
    /// A JSON schema, or a boolean.
    SchemaOrBoolean,
    /// A JSON schema, or a list of strings.
    SchemaOrTexts,
    /// A message that wraps YAML.
    Yaml,
    /// A parameter of an operation in OpenAPI v2.
    Parameter,
}

/// The message of an OpenAPI v2 document.
pub(super) const OPENAPI: &str = "openapi.v2.Document";
/// The message of a JSON schema.
pub(super) const SCHEMA: &str = "apiextensions.k8s.io/v1.JSONSchemaProps";

impl Table {
    pub(super) fn fields(&self, message: &str) -> Option<&[Field]> {
        self.0.get(message).map(Vec::as_slice)
    }
}

/// The files of the table.
const FILES: [&str; 2] = [include_str!("messages.txt"), include_str!("openapi.txt")];

/// Returns the table. The first call parses it.
pub(super) fn table() -> &'static Table {
    static TABLE: OnceLock<Table> = OnceLock::new();
    TABLE.get_or_init(|| read(&FILES))
}

/// Parses the table. Skips invalid lines. A test ensures that all lines are valid.
fn read(files: &[&'static str]) -> Table {
    let mut messages: HashMap<&'static str, Vec<Field>> = HashMap::new();
    let mut current = "";
    let lines = files.iter().flat_map(|text| text.lines());
    for line in lines.filter(|line| !line.starts_with('#')) {
        match line.strip_prefix(' ') {
            None => {
                current = line;
                messages.entry(current).or_default();
            }
            Some(field) => {
                if let (Some(field), Some(fields)) = (read_field(field), messages.get_mut(current))
                {
                    fields.push(field);
                }
            }
        }
    }
    Table(messages)
}

fn read_field(line: &str) -> Option<Field> {
    let mut words = line.split(' ');
    let (number, name, mut kind) = (words.next()?, words.next()?, words.next()?);
    let mut shape = Shape::One;
    let mut keeps_zero = false;
    loop {
        if let Some(rest) = kind.strip_prefix("[]") {
            (shape, kind) = (Shape::List, rest);
        } else if let Some(rest) = kind.strip_prefix("{}") {
            (shape, kind) = (Shape::Map, rest);
        } else if let Some(rest) = kind.strip_prefix('*') {
            (keeps_zero, kind) = (true, rest);
        } else {
            break;
        }
    }
    let scalar = match kind {
        "s" => Scalar::Text,
        "b" => Scalar::Boolean,
        "i" => Scalar::Integer,
        "f" => Scalar::Float,
        "y" => Scalar::Bytes,
        "time" => Scalar::Time,
        "micro" => Scalar::MicroTime,
        "quantity" => Scalar::Quantity,
        "intstr" => Scalar::IntOrString,
        "raw" => Scalar::Raw,
        "items" => Scalar::Strings,
        "schemas" => Scalar::Schemas,
        "schema-or-bool" => Scalar::SchemaOrBoolean,
        "schema-or-texts" => Scalar::SchemaOrTexts,
        "any" => Scalar::Yaml,
        "parameter" => Scalar::Parameter,
        other => Scalar::Message(other.strip_prefix(':')?.to_owned()),
    };
    Some(Field {
        number: number.parse().ok()?,
        name: name.to_owned(),
        shape,
        keeps_zero,
        scalar,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The host relies on that list to skip writes.
    #[test]
    fn no_field_whose_zero_counts_is_listed_as_omitted() {
        fn has_plain_field(message: &str, name: &str) -> bool {
            table()
                .fields(message)
                .unwrap()
                .iter()
                .any(|field| match &field.scalar {
                    Scalar::Message(inlined) if field.name == "." => has_plain_field(inlined, name),
                    _ => field.name == name && !field.keeps_zero,
                })
        }
        let list = include_str!("../../../schema/src/builtin/omitted.txt");
        for line in list.lines().filter(|line| !line.starts_with('#')) {
            let (definition, fields) = line.split_once(' ').unwrap();
            let (group, kind) = definition.split_once('.').unwrap();
            let message = match group {
                "core" => kind.to_owned(),
                "meta" => kind.replace("v1", "meta"),
                "apps" | "autoscaling" | "batch" | "policy" => format!("{group}/{kind}"),
                "flowcontrol" => format!("flowcontrol.apiserver.k8s.io/{kind}"),
                "rbac" => format!("rbac.authorization.k8s.io/{kind}"),
                _ => format!("{group}.k8s.io/{kind}"),
            };
            for name in fields.split(' ') {
                assert!(has_plain_field(&message, name), "{definition}.{name}");
            }
        }
    }

    #[test]
    fn every_line_parses_and_every_referenced_message_exists() {
        let lines = FILES.iter().flat_map(|text| text.lines());
        let lines = lines.filter(|line| line.starts_with(' ')).count();
        assert_eq!(table().0.values().map(Vec::len).sum::<usize>(), lines);
        for field in table().0.values().flatten() {
            if let Scalar::Message(name) = &field.scalar {
                assert!(table().fields(name).is_some(), "{name}");
            }
        }
        for resource in crate::builtin::resources() {
            let name = format!("{}.{}", resource.api_version(), resource.kind);
            assert!(table().fields(&name).is_some(), "{name}");
        }
    }
}
