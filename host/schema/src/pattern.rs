//! Translates regular expressions from the syntax of Go, which Kubernetes uses, to that of the `regex` crate.

/// Returns a pattern with the same meaning.
///
/// In Go, `\d`, `\s` and `\w` match only ASCII, classes neither nest nor have operators, and a brace that starts no count is a literal.
pub(crate) fn from_go(source: &str) -> String {
    let mut translated = String::with_capacity(source.len());
    let mut rest = source;
    while !rest.is_empty() {
        if let Some(quoted) = rest.strip_prefix(r"\Q") {
            let (literal, tail) = quoted.split_once(r"\E").unwrap_or((quoted, ""));
            translated.push_str(&regex::escape(literal));
            rest = tail;
            continue;
        }
        match take_token(&mut rest) {
            "[" => class(&mut rest, &mut translated),
            "{" if !starts_with_count(rest) => translated.push_str(r"\{"),
            token => push_token(token, &mut translated),
        }
    }
    translated
}

/// Translates a class, whose opening bracket the caller has taken.
fn class(rest: &mut &str, translated: &mut String) {
    let push_member = |token: &str, translated: &mut String| {
        if matches!(token, "[" | "]" | "-" | "&" | "~") {
            translated.push('\\');
        }
        push_token(token, translated);
    };
    translated.push('[');
    if rest.starts_with('^') {
        translated.push_str(take_token(rest));
    }
    while !rest.is_empty() {
        let name = rest
            .strip_prefix("[:")
            .map(|name| name.trim_start_matches(|c: char| c.is_ascii_lowercase() || c == '^'));
        if let Some(tail) = name.and_then(|end| end.strip_prefix(":]")) {
            translated.push_str(take(rest, rest.len() - tail.len()));
        } else {
            let token = take_token(rest);
            push_member(token, translated);
            let is_class =
                matches!(token.as_bytes(), [b'\\', letter, ..] if b"dDsSwWpP".contains(letter));
            if !is_class && rest.starts_with('-') && !rest.starts_with("-]") {
                translated.push_str(take_token(rest));
                push_member(take_token(rest), translated);
            }
        }
        if rest.starts_with(']') {
            return translated.push_str(take_token(rest));
        }
    }
}

fn push_token(token: &str, translated: &mut String) {
    if let Some(Ok(code)) = token
        .strip_prefix('\\')
        .filter(|digits| digits.len() > 1 || *digits == "0")
        .map(|digits| u32::from_str_radix(digits, 8))
    {
        return translated.push_str(&format!(r"\x{{{code:x}}}"));
    }
    translated.push_str(match token {
        r"\d" => "[0-9]",
        r"\D" => "[^0-9]",
        r"\s" => r"[\t\n\f\r ]",
        r"\S" => r"[^\t\n\f\r ]",
        r"\w" => "[[:word:]]",
        r"\W" => "[[:^word:]]",
        r"\<" => "<",
        r"\>" => ">",
        other => other,
    });
}

/// Takes one character or one escape sequence.
fn take_token<'a>(rest: &mut &'a str) -> &'a str {
    let length = match rest.as_bytes() {
        [b'\\', b'p' | b'P' | b'x', b'{', ..] => rest.find('}').map_or(rest.len(), |end| end + 1),
        [b'\\', b'x', ..] | [b'\\', b'0'..=b'7', b'0'..=b'7', b'0'..=b'7', ..] => 4,
        [b'\\', b'p' | b'P', ..] | [b'\\', b'0'..=b'7', b'0'..=b'7', ..] => 3,
        [b'\\', ..] => 2,
        _ => rest.chars().next().map_or(0, char::len_utf8),
    };
    take(rest, length)
}

/// Takes `length` bytes, or everything if a malformed pattern has no boundary there.
fn take<'a>(rest: &mut &'a str, length: usize) -> &'a str {
    let (taken, tail) = rest.split_at_checked(length).unwrap_or((rest, ""));
    *rest = tail;
    taken
}

/// Returns whether the text after an opening brace completes a count, such as `2}` or `1,3}`.
fn starts_with_count(text: &str) -> bool {
    let is_digit = |c: char| c.is_ascii_digit();
    let after_minimum = text.trim_start_matches(is_digit);
    let maximum = after_minimum.strip_prefix(',').unwrap_or(after_minimum);
    text.starts_with(is_digit) && maximum.trim_start_matches(is_digit).starts_with('}')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn patterns_match_as_in_go() {
        for (pattern, matching, other) in [
            (r"^[\w-.]{1,3}$", "a-.", "é"),
            (r"^{{\d{2}}}$", "{{12}}", "12"),
            (r"^[][a&&b]+$", "[&]", "c"),
            (r"^[+--]$", ",", "."),
            (r"^[^[:alpha:]\s-]$", "1", "-"),
            (r"^\<\Qa.\E\>$", "<a.>", "<ab>"),
            (r"^[\0-\037\x41-\x{43}]\p{Lu}$", "BÉ", "DÉ"),
        ] {
            let regex = regex::Regex::new(&from_go(pattern)).unwrap();
            assert!(
                regex.is_match(matching) && !regex.is_match(other),
                "{pattern}"
            );
        }
    }

    #[test]
    fn malformed_patterns_stay_malformed() {
        for pattern in ["[", "[a-", "[]", "\\", r"\p{", r"\é", r"(a)\1"] {
            assert!(regex::Regex::new(&from_go(pattern)).is_err(), "{pattern}");
        }
    }
}
