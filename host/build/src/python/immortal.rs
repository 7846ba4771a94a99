//! Makes Python objects immortal if they live as long as the module.
//!
//! Python stores a reference count in each object. An instance therefore writes to nearly every page that it reads, and each written page
//! costs a page fault. Objects with a very large count are immortal, and Python no longer updates their count
//! (<https://peps.python.org/pep-0683/>). The SDK leaves a note in memory that lists all objects that exist at build time.

use wasm_encoder::{Component, RawSection};
use wasmparser::{Parser, Payload};

use crate::segments::{self, Segment};

/// The minimum gap between segments, which ensures that no word is split across two of them.
const GAP: usize = 8;
/// The marker before and after the numbers of a note.
const MARKER: &[u8] = b"CONFIGURATOR:IMMORTALIZE";
/// The count of numbers in a note: the number of objects, the address of their list, and the addresses of the first and last object.
const NUMBERS: usize = 4;
/// The reference count that Python gives immortal objects on 32-bit targets: `_Py_IMMORTAL_INITIAL_REFCNT`.
const IMMORTAL: u32 = 5 << 28;
/// The lowest reference count of an immortal object on 32-bit targets: `_Py_IMMORTAL_MINIMUM_REFCNT`.
const MIN_IMMORTAL: u32 = 1 << 30;
/// The offsets of a list's length and of the pointer to its elements.
const LENGTH: u32 = 8;
const ELEMENTS: u32 = 12;
/// The error message for a Python version with a different memory layout.
const UNKNOWN_LAYOUT: &str = "its objects do not have the memory layout of Python 3.15: build it with componentize-py 0.26, which includes that version";

/// Returns the component with the objects in its note marked as immortal. Leaves a component without a note unchanged.
///
/// # Errors
/// Fails if the input is not a component, or the note does not match the memory.
pub(super) fn immortalize(component: &[u8]) -> Result<Vec<u8>, String> {
    let mut rewritten = Component::new();
    let mut depth = 0_u32;
    for payload in Parser::new(0).parse_all(component) {
        let payload = payload.map_err(|error| error.to_string())?;
        if depth == 0
            && let Some((id, range)) = payload.as_section()
        {
            let bounds = |offset: u64| usize::try_from(offset).map_err(|error| error.to_string());
            let section = component.get(bounds(range.start)?..bounds(range.end)?);
            let section = section.unwrap_or_default();
            let changed = match payload {
                Payload::ModuleSection { .. } => immortalize_module(section)?,
                _ => None,
            };
            let data = changed.as_deref().unwrap_or(section);
            rewritten.section(&RawSection { id, data });
        }
        match payload {
            Payload::ModuleSection { .. } | Payload::ComponentSection { .. } => depth += 1,
            Payload::End(_) => depth = depth.saturating_sub(1),
            _ => {}
        }
    }
    Ok(rewritten.finish())
}

/// Returns the core module with the objects marked as immortal, or `None` if it has no note.
fn immortalize_module(core: &[u8]) -> Result<Option<Vec<u8>>, String> {
    // Most core modules have no memory, so skip those without the marker before parsing their data.
    if !contains(core, MARKER) {
        return Ok(None);
    }
    let mut memory = Memory::read(core)?;
    let Some([count, list, first, last]) = memory.note() else {
        return Ok(None);
    };
    let elements = memory
        .number(add_offset(list, ELEMENTS)?)
        .unwrap_or_default();
    let element = |index: u32| add_offset(elements, index.saturating_mul(4));
    let is_consistent = memory.number(add_offset(list, LENGTH)?) == Some(count)
        && memory.number(element(0)?) == Some(first)
        && memory.number(element(count.saturating_sub(1))?) == Some(last);
    if !is_consistent {
        return Err(UNKNOWN_LAYOUT.to_owned());
    }
    for index in 0..count {
        let Some(object) = memory.number(element(index)?) else {
            continue;
        };
        let reference_count = memory.number(object).unwrap_or_default();
        if (1..MIN_IMMORTAL).contains(&reference_count) {
            memory.write(object, IMMORTAL);
        }
    }
    segments::replace(core, &memory.0).map(Some)
}

fn add_offset(address: u32, offset: u32) -> Result<u32, String> {
    address.checked_add(offset).ok_or_else(|| {
        "the list of immortal objects has an address that is out of bounds".to_owned()
    })
}

pub(super) fn contains(bytes: &[u8], needle: &[u8]) -> bool {
    bytes.windows(needle.len()).any(|window| window == needle)
}

/// The initial contents of a memory.
struct Memory(Vec<Segment>);

impl Memory {
    /// Reads the memory of a core module. Pads segments to word boundaries, so the result omits only long runs of zeros.
    fn read(core: &[u8]) -> Result<Self, String> {
        let mut segments = segments::read(core, GAP)?;
        let apart = |before: &Segment, after: &Segment| {
            before.start.saturating_add(before.bytes.len() + GAP) < after.start
        };
        if !segments.is_sorted_by(apart) {
            return Err(UNKNOWN_LAYOUT.to_owned());
        }
        for Segment { start, bytes } in &mut segments {
            let missing = *start % 4;
            *start -= missing;
            bytes.splice(..0, std::iter::repeat_n(0, missing));
            bytes.resize(bytes.len().next_multiple_of(4), 0);
        }
        Ok(Self(segments))
    }

    /// Returns the numbers between two markers. Ignores a partial copy of the note that lacks its closing marker.
    fn note(&self) -> Option<[u32; NUMBERS]> {
        let length = NUMBERS * 4;
        for Segment { bytes, .. } in &self.0 {
            for window in bytes.windows(2 * MARKER.len() + length) {
                let inner = window
                    .strip_prefix(MARKER)
                    .and_then(|rest| rest.strip_suffix(MARKER));
                let Some(inner) = inner else {
                    continue;
                };
                let mut numbers = [0; NUMBERS];
                for (number, bytes) in numbers.iter_mut().zip(inner.as_chunks().0) {
                    *number = u32::from_le_bytes(*bytes);
                }
                return Some(numbers);
            }
        }
        None
    }

    fn word(&mut self, address: u32) -> Option<&mut [u8]> {
        let address = usize::try_from(address).ok()?;
        let after = self.0.partition_point(|segment| segment.start <= address);
        let segment = self.0.get_mut(after.checked_sub(1)?)?;
        let offset = address.checked_sub(segment.start)?;
        segment.bytes.get_mut(offset..offset.checked_add(4)?)
    }

    /// Returns the number at an address, or `None` if the address is outside all segments, where memory is zero.
    fn number(&mut self, address: u32) -> Option<u32> {
        let bytes = self.word(address)?;
        Some(u32::from_le_bytes((*bytes).try_into().ok()?))
    }

    fn write(&mut self, address: u32, number: u32) {
        if let Some(word) = self.word(address) {
            word.copy_from_slice(&number.to_le_bytes());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A memory with a list at address 256, whose two elements are at 512 and 768. The second element is already immortal.
    const MEMORY: &str = r#"
        (data (i32.const 256) "\01\00\00\00typ\00\02\00\00\00\00\04\00\00")
        (data (i32.const 512) "\07\00\00\00typ\00")
        (data (i32.const 768) "\00\00\00\60typ\00")
        (data (i32.const 1025) "\02")
        (data (i32.const 1029) "\03")"#;
    const VALID_NOTE: &str = r"\02\00\00\00\00\01\00\00\00\02\00\00\00\03\00\00";

    fn component(note: &str) -> Vec<u8> {
        let marker = String::from_utf8_lossy(MARKER);
        let note = format!(r#"(data (i32.const 2048) "{marker}{note}{marker}")"#);
        let text = format!(
            "(component
                (core module (func (export \"f\")))
                (core module (memory (export \"m\") 1) {MEMORY} {note})
                (core instance (instantiate 0)))"
        );
        wat::parse_str(text).unwrap()
    }

    /// Returns the words at these addresses of the second core module.
    fn words(component: &[u8], addresses: [u32; 3]) -> [Option<u32>; 3] {
        let mut modules =
            Parser::new(0)
                .parse_all(component)
                .filter_map(|payload| match payload.unwrap() {
                    Payload::ModuleSection {
                        unchecked_range, ..
                    } => Some(unchecked_range),
                    _ => None,
                });
        let range = modules.nth(1).unwrap();
        let range = usize::try_from(range.start).unwrap()..usize::try_from(range.end).unwrap();
        let mut memory = Memory::read(&component[range]).unwrap();
        addresses.map(|address| memory.number(address))
    }

    #[test]
    fn objects_listed_in_the_note_become_immortal() {
        let rewritten = immortalize(&component(VALID_NOTE)).unwrap();
        wasmparser::Validator::new_with_features(wasmparser::WasmFeatures::all())
            .validate_all(&rewritten)
            .unwrap();
        let after = words(&rewritten, [256, 512, 768]);
        assert_eq!(after, [Some(1), Some(IMMORTAL), Some(0x6000_0000)]);
    }

    #[test]
    fn a_component_without_a_note_is_unchanged() {
        let half = r"\02\00\00\00";
        for note in ["", half] {
            let component = component(note);
            let rewritten = immortalize(&component).unwrap();
            let addresses = [256, 512, 768];
            assert_eq!(words(&rewritten, addresses), words(&component, addresses));
        }
    }

    #[test]
    fn data_that_is_not_in_order_is_refused() {
        let marker = String::from_utf8_lossy(MARKER);
        let late = format!(r#"{VALID_NOTE}{marker}") (data (i32.const 100) "late"#);
        immortalize(&component(&late)).unwrap_err();
    }

    #[test]
    fn a_note_that_does_not_match_the_memory_is_refused() {
        let invalid_notes = [
            r"\03\00\00\00\00\01\00\00\00\02\00\00\00\03\00\00",
            r"\02\00\00\00\00\f1\00\00\00\02\00\00\00\03\00\00",
            r"\02\00\00\00\ff\ff\ff\ff\00\02\00\00\00\03\00\00",
            r"\02\00\00\00\00\01\00\00\04\02\00\00\00\03\00\00",
            r"\02\00\00\00\00\01\00\00\00\02\00\00\04\03\00\00",
        ];
        for note in invalid_notes {
            immortalize(&component(note)).unwrap_err();
        }
        immortalize(b"no component").unwrap_err();
    }
}
