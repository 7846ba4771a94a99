//! The completion indexes of an indexed Job, written as in `0-2,5`.

use std::collections::BTreeSet;

use crate::api::Pod;

/// The key of the label and annotation that hold a Pod's index.
pub const INDEX: &str = "batch.kubernetes.io/job-completion-index";

pub fn index_of(pod: &Pod) -> Option<u32> {
    pod.metadata.annotation(INDEX).parse().ok()
}

/// Parses indexes, and skips malformed parts.
pub fn parse(text: &str) -> BTreeSet<u32> {
    let ranges = text.split(',').filter_map(|part| {
        let (first, last) = part.split_once('-').unwrap_or((part, part));
        Some(first.parse::<u32>().ok()?..=last.parse().ok()?)
    });
    ranges.flatten().collect()
}

pub fn format(indexes: BTreeSet<u32>) -> String {
    let indexes = Vec::from_iter(indexes);
    let parts = indexes
        .chunk_by(|first, second| first + 1 == *second)
        .flat_map(|run| match run {
            [first, _, .., last] => vec![format!("{first}-{last}")],
            short => short.iter().map(u32::to_string).collect(),
        });
    parts.collect::<Vec<_>>().join(",")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn three_or_more_consecutive_indexes_form_a_range() {
        assert_eq!(format(parse("7,0-1,x,2,4-5")), "0-2,4,5,7");
        assert_eq!(format(parse("")), "");
    }
}
