//! The result of a list command, in the format that `--output` selects.

use anyhow::Result;
use clap::{Args, ValueEnum};
use serde_json::{Value, json};

use crate::escape::Escaped;
use crate::serialized::Serialized;
use crate::table::table;

/// The output format of a list.
#[derive(Args, Clone, Copy)]
pub struct OutputArgs {
    /// Output format.
    #[arg(short, long, value_name = "FORMAT", default_value = "table")]
    output: Format,
}

#[derive(Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Format {
    /// Aligned columns.
    Table,
    /// Aligned columns, with more details.
    Wide,
    /// One name per line.
    Name,
    /// A JSON List of the items.
    Json,
    /// A YAML List of the items.
    Yaml,
}

/// A list with `N` columns.
pub struct Listing<const N: usize> {
    pub header: [&'static str; N],
    /// The number of trailing columns that only the wide format shows.
    pub wide_columns: usize,
    pub rows: Vec<Row<N>>,
}

/// One item of a list.
pub struct Row<const N: usize> {
    /// The name, in the form that other commands accept.
    pub name: String,
    /// The cells. They may contain untrusted text.
    pub cells: [String; N],
    /// The item, for JSON and YAML.
    pub item: Value,
}

impl OutputArgs {
    /// Returns whether the format is a table. A summary may follow only a table.
    pub fn is_table(self) -> bool {
        matches!(self.output, Format::Table | Format::Wide)
    }
}

impl<const N: usize> Listing<N> {
    /// Prints the list to standard output.
    ///
    /// # Errors
    /// Fails if an item cannot be serialized.
    pub fn print(&self, args: OutputArgs) -> Result<()> {
        crate::output::data(&self.text(args.output)?);
        Ok(())
    }

    fn text(&self, format: Format) -> Result<Serialized> {
        let list = || {
            let items = Vec::from_iter(self.rows.iter().map(|row| &row.item));
            json!({"apiVersion": "v1", "kind": "List", "items": items})
        };
        let line = |row: &Row<N>| format!("{}\n", Escaped(&row.name));
        Ok(match format {
            Format::Table => Serialized::verbatim(self.table(N - self.wide_columns)),
            Format::Wide => Serialized::verbatim(self.table(N)),
            Format::Name => Serialized::verbatim(String::from_iter(self.rows.iter().map(line))),
            Format::Json => Serialized::json(&list())?,
            Format::Yaml => Serialized::yaml(&list())?,
        })
    }

    fn table(&self, columns: usize) -> String {
        let header = self.header.map(str::to_owned);
        let rows = std::iter::once(&header).chain(self.rows.iter().map(|row| &row.cells));
        let escaped = |cells: &[String; N]| {
            let shown = cells.iter().take(columns);
            Vec::from_iter(shown.map(|cell| Escaped(cell).to_string()))
        };
        table(&Vec::from_iter(rows.map(escaped)))
    }
}

#[cfg(test)]
mod tests {
    use expect_test::expect;

    use super::*;

    #[test]
    fn each_format_shows_the_rows_without_control_characters() {
        let row = |name: &str, state: &str| Row {
            name: name.to_owned(),
            cells: [name, state, "detail"].map(str::to_owned),
            item: json!({"state": state}),
        };
        let listing = Listing {
            header: ["NAME", "STATE", "MORE"],
            wide_columns: 1,
            rows: vec![row("shop/web", "Ready"), row("db", "a\n\u{1b}[2J")],
        };
        let texts = Format::value_variants().iter();
        let texts = Serialized::join(texts.map(|format| listing.text(*format).unwrap()), "\n");
        expect![[r#"
            NAME      STATE
            shop/web  Ready
            db        a\n\u{1b}[2J

            NAME      STATE         MORE
            shop/web  Ready         detail
            db        a\n\u{1b}[2J  detail

            shop/web
            db

            {
              "apiVersion": "v1",
              "items": [
                {
                  "state": "Ready"
                },
                {
                  "state": "a\n\u001b[2J"
                }
              ],
              "kind": "List"
            }

            apiVersion: v1
            items:
            - state: Ready
            - state: "a\n\e[2J"
            kind: List
        "#]]
        .assert_eq(str::from_utf8(texts.as_ref()).unwrap());
    }
}
