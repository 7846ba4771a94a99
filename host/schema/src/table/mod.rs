//! Objects as rows, the way `kubectl get` shows them.

use jiff::Timestamp;
use serde_json::{Value, json};

use crate::FieldError;

mod age;
mod builtin;
mod cluster;
pub(crate) mod jsonpath;
mod network;
mod workload;

use jsonpath::JsonPath;

/// The table layout for objects of one kind.
#[derive(Debug)]
pub struct Table {
    columns: Vec<Column>,
    rows: Rows,
}

#[derive(Debug)]
struct Column {
    name: String,
    /// An OpenAPI type (`string`, `integer`, `number` or `boolean`), or `date`.
    kind: String,
    format: String,
    description: String,
    /// The priority. Columns above 0 appear only in wide output.
    priority: i64,
}

/// The source of the cells.
#[derive(Debug)]
enum Rows {
    Builtin(builtin::Cells),
    /// The name, followed by one cell for each path.
    Paths(Vec<Option<JsonPath>>),
    /// The name and the creation time.
    Plain,
}

impl Table {
    /// Returns the table of a built-in kind. Any other kind gets the name and the creation time.
    pub fn builtin(group: &str, _version: &str, kind: &str) -> Table {
        match builtin::columns_of(group, kind) {
            Some((columns, cells)) => Table {
                columns: columns.split('|').map(Column::read).collect(),
                rows: Rows::Builtin(cells),
            },
            None => Table {
                columns: vec![
                    Column::read("Name"),
                    Column {
                        kind: "date".to_owned(),
                        ..Column::read("Created At")
                    },
                ],
                rows: Rows::Plain,
            },
        }
    }

    /// Returns the table of a custom kind from its `additionalPrinterColumns`. Without such columns, the table shows the age.
    ///
    /// # Errors
    /// Fails if a column has no name, an unknown type or a malformed path. The error paths start with `additionalPrinterColumns`.
    pub fn from_crd(columns: Option<&Value>) -> Result<Table, Vec<FieldError>> {
        let age =
            [json!({"name": "Age", "type": "date", "jsonPath": ".metadata.creationTimestamp"})];
        let given = columns
            .and_then(Value::as_array)
            .map(Vec::as_slice)
            .filter(|c| !c.is_empty())
            .unwrap_or(&age);
        let mut errors = Vec::new();
        let mut table = Table {
            columns: vec![Column::read("Name")],
            rows: Rows::Plain,
        };
        let mut paths = Vec::new();
        for (index, column) in given.iter().enumerate() {
            let text = |name: &str| {
                column
                    .get(name)
                    .and_then(Value::as_str)
                    .unwrap_or_default()
                    .to_owned()
            };
            let path_of = |name: &str| format!("additionalPrinterColumns[{index}].{name}");
            if text("name").is_empty() {
                errors.push(FieldError::required(path_of("name"), ""));
            }
            let kinds = ["boolean", "date", "integer", "number", "string"];
            match text("type").as_str() {
                "" => errors.push(FieldError::required(
                    path_of("type"),
                    &format!("must be one of {}", kinds.join(",")),
                )),
                kind if !kinds.contains(&kind) => {
                    let detail = format!("must be one of {}", kinds.join(","));
                    errors.push(FieldError::invalid(path_of("type"), &kind.into(), detail));
                }
                _ => {}
            }
            let path = text("jsonPath");
            if path.is_empty() {
                errors.push(FieldError::required(path_of("jsonPath"), ""));
            } else if !path.starts_with('.') {
                errors.push(FieldError::invalid(
                    path_of("jsonPath"),
                    &path.as_str().into(),
                    "must be a simple json path starting with .",
                ));
            } else {
                // Kubernetes accepts any path that starts with a dot. The cells of an unreadable path are empty.
                paths.push(JsonPath::parse(&path).ok());
            }
            let description = match text("description") {
                given if given.is_empty() => {
                    format!("Custom resource definition column (in JSONPath format): {path}")
                }
                given => given,
            };
            table.columns.push(Column {
                name: text("name"),
                kind: text("type"),
                format: text("format"),
                description,
                priority: column.get("priority").and_then(Value::as_i64).unwrap_or(0),
            });
        }
        if errors.is_empty() {
            table.rows = Rows::Paths(paths);
            Ok(table)
        } else {
            Err(errors)
        }
    }

    /// The `columnDefinitions` of a `Table`.
    pub fn columns(&self) -> Value {
        let definition = |c: &Column| json!({"name": c.name, "type": c.kind, "format": c.format, "description": c.description, "priority": c.priority});
        self.columns.iter().map(definition).collect()
    }

    /// The `cells` of the row of `object`: one for each column, wide ones included.
    pub fn cells(&self, object: &Value, now: Timestamp) -> Vec<Value> {
        let name = object
            .pointer("/metadata/name")
            .cloned()
            .unwrap_or_default();
        match &self.rows {
            Rows::Builtin(cells) => {
                let mut cells = cells(object, now);
                for (column, cell) in self.columns.iter().zip(&mut cells) {
                    // Send integers as JSON numbers.
                    if column.kind == "integer"
                        && let Some(number) =
                            cell.as_str().and_then(|text| text.parse::<i64>().ok())
                    {
                        *cell = Value::from(number);
                    }
                }
                cells
            }
            Rows::Plain => vec![
                name,
                object
                    .pointer("/metadata/creationTimestamp")
                    .cloned()
                    .unwrap_or_default(),
            ],
            Rows::Paths(paths) => {
                let mut cells = vec![name];
                for (column, path) in self.columns.iter().skip(1).zip(paths) {
                    cells.push(
                        path.as_ref()
                            .and_then(|path| path.first(object))
                            .map_or(Value::Null, |value| column.cell(value, now)),
                    );
                }
                cells
            }
        }
    }
}

impl Column {
    /// Parses a column in short form. The suffix `*` marks a wide column, `#` an integer, and `?` a boolean.
    fn read(short: &str) -> Column {
        let name = short.trim_end_matches(['*', '#', '?']);
        let kind = match short {
            s if s.contains('#') => "integer",
            s if s.contains('?') => "boolean",
            _ => "string",
        };
        let (format, description) = if name == "Name" {
            ("name", "Name must be unique within a namespace.")
        } else {
            ("", "")
        };
        Column {
            name: name.to_owned(),
            kind: kind.to_owned(),
            format: format.to_owned(),
            description: description.to_owned(),
            priority: i64::from(short.contains('*')),
        }
    }

    /// Converts a value of a custom object to the type of the column. Returns null if the types do not match.
    fn cell(&self, value: &Value, now: Timestamp) -> Value {
        match (self.kind.as_str(), value) {
            (_, Value::Null) => Value::Null,
            ("integer", Value::Number(n)) => n
                .as_i64()
                .map(Value::from)
                .or_else(|| truncate_to_integer(n.as_f64()))
                .unwrap_or_default(),
            ("number", Value::Number(n)) => n.as_f64().map(Value::from).unwrap_or_default(),
            ("boolean", Value::Bool(b)) => json!(b),
            ("string", Value::String(s)) => json!(s),
            ("string", other) => json!(other.to_string()),
            ("date", Value::String(_)) => match age::seconds_since(Some(value), now) {
                Some(seconds) => json!(age::human_duration(seconds)),
                None => json!("<invalid>"),
            },
            _ => Value::Null,
        }
    }
}

#[expect(
    clippy::cast_possible_truncation,
    reason = "an integer column drops the fraction"
)]
fn truncate_to_integer(number: Option<f64>) -> Option<Value> {
    number.map(|n| Value::from(n as i64))
}
