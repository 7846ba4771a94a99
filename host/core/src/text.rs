//! Quotes text from modules in human-readable messages.

/// The maximum length of quoted text, in characters. The limit exists because messages end up in conditions and Events.
const MAX_QUOTED: usize = 80;

/// Quotes text from a module, and truncates it if it is long.
pub(crate) fn quoted(text: &str) -> String {
    let short = format!("{text:.MAX_QUOTED$}");
    let dots = if short.len() < text.len() { "…" } else { "" };
    format!("{short:?}{dots}")
}
