//! Merges the data segments of a core module.
//!
//! Instantiation has a cost per segment. The snapshot of a started module has thousands of segments, one for every few nonzero bytes.

use wasm_encoder::{ConstExpr, DataCountSection, DataSection, Module, RawSection};
use wasmparser::{DataKind, Operator, Parser, Payload};

/// The largest gap between two segments that a merge fills with zeros, in bytes. Merging helps engines that initialize memory segment by
/// segment.
const GAP: usize = 4096;

/// Bytes at an address in memory.
pub(crate) struct Segment {
    pub(crate) start: usize,
    pub(crate) bytes: Vec<u8>,
}

/// Returns the module with nearby segments merged. Drops passive segments, so code that uses them fails validation afterward.
///
/// # Errors
/// Fails if the input is malformed, or if the offset of a segment is not a 32-bit constant.
pub(crate) fn merge(core: &[u8]) -> Result<Vec<u8>, String> {
    replace(core, &read(core, GAP)?)
}

/// Returns the initial data of the memory. Merges segments that are at most `gap` bytes apart.
///
/// # Errors
/// Fails if the input is malformed, or if the offset of a segment is not a 32-bit constant.
pub(crate) fn read(core: &[u8], gap: usize) -> Result<Vec<Segment>, String> {
    let mut segments: Vec<Segment> = Vec::new();
    for payload in Parser::new(0).parse_all(core) {
        if let Payload::DataSection(section) = payload.map_err(format_error)? {
            for data in section {
                let data = data.map_err(format_error)?;
                if let DataKind::Active { offset_expr, .. } = data.kind {
                    add(&mut segments, gap, address_of(&offset_expr)?, data.data);
                }
            }
        }
    }
    Ok(segments)
}

/// Returns the module with its data segments replaced by these.
///
/// # Errors
/// Fails if the input is not a core module.
pub(crate) fn replace(core: &[u8], segments: &[Segment]) -> Result<Vec<u8>, String> {
    let mut module = Module::new();
    for payload in Parser::new(0).parse_all(core) {
        let payload = payload.map_err(format_error)?;
        match &payload {
            Payload::DataCountSection { .. } => {
                let count = u32::try_from(segments.len()).map_err(|error| error.to_string())?;
                module.section(&DataCountSection { count });
            }
            Payload::DataSection(_) => {
                let mut section = DataSection::new();
                for Segment { start, bytes } in segments {
                    let start = u32::try_from(*start).map_err(|error| error.to_string())?;
                    let offset = ConstExpr::i32_const(start.cast_signed());
                    section.active(0, &offset, bytes.iter().copied());
                }
                module.section(&section);
            }
            _ => {
                if let Some((id, range)) = payload.as_section() {
                    let bounds = |position: u64| {
                        usize::try_from(position).map_err(|error| error.to_string())
                    };
                    let range = bounds(range.start)?..bounds(range.end)?;
                    let data = core.get(range).unwrap_or_default();
                    module.section(&RawSection { id, data });
                }
            }
        }
    }
    Ok(module.finish())
}

/// Appends bytes after the existing segments.
fn add(segments: &mut Vec<Segment>, gap: usize, start: usize, bytes: &[u8]) {
    if let Some(last) = segments.last_mut() {
        let end = last.start + last.bytes.len();
        if start >= end && start - end <= gap {
            last.bytes.resize(start - last.start, 0);
            last.bytes.extend_from_slice(bytes);
            return;
        }
    }
    segments.push(Segment {
        start,
        bytes: bytes.to_vec(),
    });
}

fn address_of(offset: &wasmparser::ConstExpr<'_>) -> Result<usize, String> {
    match offset.get_operators_reader().read() {
        Ok(Operator::I32Const { value }) => Ok(value.cast_unsigned() as usize),
        _ => Err("the offset of a data segment is not a 32-bit constant".to_owned()),
    }
}

fn format_error(error: wasmparser::BinaryReaderError) -> String {
    error.to_string()
}

#[cfg(test)]
mod tests {
    use expect_test::{Expect, expect};

    use super::*;

    /// Checks the start and content of each merged segment, including the number of zeros.
    fn check(segments: &str, expected: Expect) {
        let core = wat::parse_str(format!("(module (memory 1) {segments})")).unwrap();
        let merged = merge(&core).unwrap();
        wasmparser::validate(&merged).unwrap();
        let mut lines = String::new();
        for payload in Parser::new(0).parse_all(&merged) {
            let Payload::DataSection(section) = payload.unwrap() else {
                continue;
            };
            for data in section {
                let data = data.unwrap();
                let DataKind::Active { offset_expr, .. } = data.kind else {
                    panic!("unexpected passive segment")
                };
                let start = address_of(&offset_expr).unwrap();
                let text = String::from_utf8_lossy(data.data);
                let zeros = text.matches('\0').count();
                lines.push_str(&format!(
                    "{start}: {}, {zeros} zeros\n",
                    text.replace('\0', "")
                ));
            }
        }
        expected.assert_eq(&lines);
    }

    #[test]
    fn adjacent_segments_are_merged() {
        check(
            r#"(data (i32.const 8) "ab") (data (i32.const 12) "cd") (data (i32.const 14) "e") (data (i32.const 4000) "f")"#,
            expect![[r#"
                8: abcdef, 3987 zeros
            "#]],
        );
    }

    #[test]
    fn distant_or_earlier_segments_are_not_merged() {
        check(
            r#"(data (i32.const 8) "a") (data (i32.const 4106) "b") (data (i32.const 0) "c") (data "passive")"#,
            expect![[r#"
                8: a, 0 zeros
                4106: b, 0 zeros
                0: c, 0 zeros
            "#]],
        );
    }
}
