//! Colors that text from users and servers cannot imitate.
//!
//! A [`Style`] displays as a random marker and an ANSI code. [`render`] keeps the codes that follow a marker, and escapes all others.

use std::fmt::{self, Write as _};
use std::hash::{BuildHasher as _, RandomState};
use std::sync::LazyLock;

use anstyle::AnsiColor;

use crate::escape::EscapedLines;

pub const GOOD: Style = Style(AnsiColor::Green.on_default());
pub const BAD: Style = Style(AnsiColor::Red.on_default());
pub const WAITING: Style = Style(AnsiColor::Yellow.on_default());
pub const FAINT: Style = Style(AnsiColor::BrightBlack.on_default());
pub const NAME: Style = Style(AnsiColor::Cyan.on_default());

/// The marker has the form of a color code, so that it disappears wherever colors are stripped.
static MARKER: LazyLock<String> =
    LazyLock::new(|| format!("\x1b[{}m", RandomState::new().hash_one(())));

/// A color, which `{style}` starts and `{style:#}` ends. The default is no color.
#[derive(Clone, Copy, Default)]
pub struct Style(pub anstyle::Style);

impl fmt::Display for Style {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if !self.0.is_plain() {
            f.write_str(&MARKER)?;
        }
        self.0.fmt(f)
    }
}

/// Returns the text with ANSI codes for its styles, and with all other control characters escaped, except line breaks and tabs.
pub fn render(text: &str) -> String {
    render_with(text, true)
}

/// Works like [`render`], but drops the styles unless `has_colors` is set.
pub fn render_with(text: &str, has_colors: bool) -> String {
    let mut parts = text.split(MARKER.as_str());
    let mut rendered = String::with_capacity(text.len());
    let _ = write!(
        rendered,
        "{}",
        EscapedLines(parts.next().unwrap_or_default())
    );
    for (code, rest) in parts.filter_map(|part| part.split_once('m')) {
        if has_colors {
            rendered.extend([code, "m"]);
        }
        let _ = write!(rendered, "{}", EscapedLines(rest));
    }
    rendered
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_styles_become_colors() {
        let plain = Style::default();
        let text = format!("\r{GOOD}m\x1b[32m{GOOD:#}{plain}\u{9b}m\n\t{plain:#}");
        assert_eq!(render_with(&text, false), "\\rm\\u{1b}[32m\\u{9b}m\n\t");
        assert_eq!(render(&text), "\\r\x1b[32mm\\u{1b}[32m\x1b[0m\\u{9b}m\n\t");
    }
}
