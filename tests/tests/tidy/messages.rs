//! Lists the messages of the host in `messages.txt`, so that you can review them as one page.

use configurator_tests::guests::workspace;
use expect_test::expect_file;
use proc_macro2::{TokenStream, TokenTree};
use regex::Regex;

use crate::invariants::sources;
use crate::writing::violations;

/// Returns the literals as written, except those of doc comments, lint attributes and inline tests.
fn literals(tokens: TokenStream) -> Vec<String> {
    let (mut found, mut previous) = (Vec::new(), [String::new(), String::new()]);
    for token in tokens {
        let mut word = String::new();
        match token {
            TokenTree::Group(_) if previous == ["mod", "tests"] => {}
            TokenTree::Group(_) if matches!(&*previous[1], "allow" | "expect") => {}
            TokenTree::Group(group) => found.extend(literals(group.stream())),
            TokenTree::Literal(_) if previous == ["doc", "="] => {}
            TokenTree::Literal(literal) => found.push(literal.to_string()),
            other => word = other.to_string(),
        }
        let [_, last] = previous;
        previous = [last, word];
    }
    found
}

/// Returns the literals that contain several words, one per line, below the path of their file.
fn page() -> String {
    let words = Regex::new(r"[A-Za-z]{2}\S* (\S+ )*[A-Za-z]{2}|\b[A-Za-z]{2,} [`{]").unwrap();
    let line_break = Regex::new(r"\s*\\?\n\s*").unwrap();
    let mut page = String::new();
    for (path, text) in sources("host") {
        let mut messages = literals(text.parse().unwrap());
        messages.retain(|literal| words.is_match(literal));
        if !messages.is_empty() && !path.ends_with("/fixtures.rs") {
            page += &format!("{path}\n");
            for message in messages {
                page += &format!("    {}\n", line_break.replace_all(&message, " "));
            }
        }
    }
    page
}

#[test]
fn the_snapshot_lists_every_message() {
    expect_file![workspace().join("tests/tests/tidy/messages.txt")].assert_eq(&page());
}

#[test]
fn messages_use_plain_words() {
    let page = page();
    // `there is no X` is the usual way to report that X is missing.
    let missing = Regex::new("there (is|are) no ").unwrap();
    let is_offending = |line: &&str| !violations(&missing.replace_all(line, ""), true).is_empty();
    let report = Vec::from_iter(page.lines().filter(is_offending)).join("\n");
    assert!(
        report.is_empty(),
        "rewrite these as CONTRIBUTING.md describes:\n{report}"
    );
}
