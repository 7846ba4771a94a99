//! Fits derived names into a length limit.

/// Returns a name unchanged if it has at most `max` bytes. Otherwise replaces its end with a hyphen and a hash of the whole name.
pub(crate) fn shorten(name: &str, max: usize) -> String {
    if name.len() <= max {
        return name.to_owned();
    }
    // This is FNV-1a. The hash must never change, because users put it into labels.
    let hash = name.bytes().fold(0xcbf2_9ce4_8422_2325_u64, |hash, byte| {
        (hash ^ u64::from(byte)).wrapping_mul(0x0100_0000_01b3)
    });
    let suffix = format!("-{hash:016x}");
    let mut ends = (0..=max.saturating_sub(suffix.len())).rev();
    let prefix = ends.find_map(|end| name.get(..end)).unwrap_or_default();
    format!("{prefix}{suffix}")
}
