//! Escapes untrusted text from handlers and servers.

use std::fmt;

/// A wrapper that displays text on one line, so that the text cannot forge log lines of the host. It escapes characters that end the line,
/// move the cursor, change colors or reverse the text direction, for example as `\n` and `\u{1b}`.
pub struct Escaped<T>(pub T);

impl<T: fmt::Display> fmt::Display for Escaped<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut escaping = EscapingWriter(f);
        fmt::Write::write_fmt(&mut escaping, format_args!("{}", self.0))
    }
}

/// A wrapper like [`Escaped`] that keeps line breaks and tabs.
pub struct EscapedLines<'a>(pub &'a str);

impl fmt::Display for EscapedLines<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        const KEPT: [char; 2] = ['\n', '\t'];
        self.0.split_inclusive(KEPT).try_for_each(|part| {
            let (text, end) = part.split_at(part.trim_end_matches(KEPT).len());
            write!(f, "{}{end}", Escaped(text))
        })
    }
}

struct EscapingWriter<'a, 'f>(&'a mut fmt::Formatter<'f>);

impl fmt::Write for EscapingWriter<'_, '_> {
    fn write_str(&mut self, text: &str) -> fmt::Result {
        let mut rest = text;
        while let Some(index) = rest.find(is_escaped) {
            let (plain, end) = rest.split_at(index);
            self.0.write_str(plain)?;
            let mut characters = end.chars();
            if let Some(character) = characters.next() {
                write!(self.0, "{}", character.escape_debug())?;
            }
            rest = characters.as_str();
        }
        self.0.write_str(rest)
    }
}

fn is_escaped(character: char) -> bool {
    character.is_control()
        || matches!(
            character,
            // Line and paragraph separators, and bidirectional marks, embeddings and isolates.
            '\u{2028}' | '\u{2029}' | '\u{200e}' | '\u{200f}' | '\u{61c}' | '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}'
            // XML forbids these two.
            | '\u{fffe}' | '\u{ffff}'
        )
}

/// Quotes a path for a shell, if needed.
pub fn shell_word(path: &std::path::Path) -> String {
    let text = path.display().to_string();
    match text
        .chars()
        .all(|c| c.is_alphanumeric() || "/._-".contains(c))
    {
        true => text,
        false => format!("'{}'", text.replace('\'', r"'\''")),
    }
}

#[cfg(test)]
mod tests {
    use expect_test::expect;

    use super::*;

    #[test]
    fn control_and_direction_characters_are_escaped() {
        let text =
            "a\n2026 ERROR b\r\tc \u{1b}[31mred\u{9b}0m\u{7f} \u{202e}d\u{2028}e \\n \"é\" 日本";
        expect![[
            r#"a\n2026 ERROR b\r\tc \u{1b}[31mred\u{9b}0m\u{7f} \u{202e}d\u{2028}e \n "é" 日本"#
        ]]
        .assert_eq(&Escaped(text).to_string());
    }
}
