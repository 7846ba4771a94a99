//! Helm charts as modules. The bytes of such a module are the chart's archive, which only its interpreter unpacks, in the sandbox.

use serde::Deserialize;

/// The name of the interpreter's file in a release.
pub const INTERPRETER_FILE: &str = "chart.wasm";

/// Returns whether the runtime loads these bytes as a chart: a gzipped archive, or the plain tar of a folder.
#[must_use]
pub fn is_chart(bytes: &[u8]) -> bool {
    let is_tar = matches!(bytes.get(257..263), Some(b"ustar\0" | b"ustar "));
    bytes.starts_with(&[0x1f, 0x8b]) || (is_tar && !bytes.starts_with(b"\0asm"))
}

/// The fields of `Chart.yaml` that identify a chart.
#[derive(Debug, Clone, Default, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct ChartMetadata {
    /// The chart's name.
    pub name: String,
    /// The chart's version.
    pub version: String,
}

impl ChartMetadata {
    /// Reads the first line of the interpreter's program.
    pub(crate) fn of_program(program: &str) -> Self {
        /// The maximum length of a field, in bytes. Messages show the fields.
        const MAX_LENGTH: usize = 256;
        let line = program.lines().next().unwrap_or_default();
        let mut chart: Self = serde_json::from_str(line).unwrap_or_default();
        for field in [&mut chart.name, &mut chart.version] {
            field.truncate(field.floor_char_boundary(MAX_LENGTH));
        }
        chart
    }
}
