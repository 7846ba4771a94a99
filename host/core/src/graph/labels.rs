//! The names under which people see entries.

/// Returns the event and the object of a chart's hook, whose entry has a name such as `transient#1 post-install Job.batch shop/seed`.
#[must_use]
pub fn hook_of(entry: &str) -> Option<(&str, &str)> {
    let name = entry
        .strip_prefix("transient#")?
        .trim_start_matches(|c: char| c.is_ascii_digit() || c == ' ');
    name.split_once(' ')
        .filter(|(event, _)| event.starts_with("pre-") || event.starts_with("post-"))
}

/// Names an entry beside its object.
#[must_use]
pub fn caption(entry: &str) -> String {
    hook_of(entry).map_or_else(|| entry.to_owned(), |(event, _)| format!("{event} hook"))
}

/// Names a hook in a sentence. Returns `None` for another entry.
#[must_use]
pub fn hook_name(entry: &str) -> Option<String> {
    hook_of(entry).map(|(event, object)| format!("{event} hook {object}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_hook_has_another_name() {
        for (entry, expected) in [
            ("transient#12 pre-install Job.batch a/b", "pre-install hook"),
            ("transient#pre-delete Pod a/b", "pre-delete hook"),
            ("transient#migrate", "transient#migrate"),
            ("pre-install job", "pre-install job"),
        ] {
            assert_eq!(caption(entry), expected);
        }
    }
}
