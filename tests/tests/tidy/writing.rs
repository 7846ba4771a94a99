//! Comments and pages follow the rules of `CONTRIBUTING.md`, as far as a program can check them.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::LazyLock;

use configurator_tests::guests::workspace;
use expect_test::expect;
use regex::Regex;

/// Words and phrases that have a standard replacement.
const WORDS: &str = concat!(
    r"(?i)\b((is|are) (no|none)( longer)?|nobody|somebody|anybody|everybody|whoever|anew|for ever|trials?|keepers?|heed(s|ed)?|lets? go",
    r"|(gives?|gave|given|giving) up|(is|are|was|were|be|been) away|had (its|their) turn)\b",
);
/// Further words that the names of functions and types must not use.
const NAME_WORDS: &str = r"^(what|who|whose) |\b(voices?|standing|chores?|untold|says?|said|falls? silent)\b|^(turned|carried)$";
/// A doc comment starts with a verb or a noun, not with one of these.
const OPENERS: [&str; 9] = [
    "What", "Who", "Whose", "That", "Those", "Of", "Whether", "How", "Where",
];
/// The paths that the lint skips.
const ALLOWED: [&str; 2] = [
    // A frozen copy of an earlier version.
    "tests/compat",
    // Generated from the names of test cases.
    "docs/appendix/conformance.md",
];

/// The extensions of the files whose prose the lint reads.
const EXTENSIONS: [&str; 13] = [
    "c", "go", "h", "js", "md", "mjs", "py", "rs", "sh", "toml", "ts", "wit", "yaml",
];
/// The starts of a doc comment, in all languages.
const DOC_MARKERS: [&str; 4] = ["///", "//!", "/**", r#"""""#];
/// The starts of other comment lines.
const MARKERS: [&str; 4] = ["//", "/*", "* ", "# "];

/// Returns the Rust files and the pages below a folder.
pub fn files(folder: &Path) -> Vec<PathBuf> {
    files_with(&["rs", "md"], folder)
}

/// Returns the files with these extensions below a folder, without hidden folders and build outputs.
fn files_with(extensions: &[&str], folder: &Path) -> Vec<PathBuf> {
    let paths = fs::read_dir(folder)
        .unwrap()
        .map(|entry| entry.unwrap().path());
    let expand = |path: PathBuf| {
        let name = path.file_name().unwrap().to_string_lossy();
        let is_skipped = name.starts_with('.')
            || matches!(&*name, "target" | "node_modules")
            || ALLOWED.iter().any(|allowed| path.ends_with(allowed));
        match path.extension().and_then(|extension| extension.to_str()) {
            _ if is_skipped => Vec::new(),
            _ if path.is_dir() => files_with(extensions, &path),
            Some(extension) if extensions.contains(&extension) => vec![path],
            _ => Vec::new(),
        }
    };
    paths.flat_map(expand).collect()
}

/// Returns the comment marker and the prose of each line. The prose is empty for code.
fn prose(text: &str, is_page: bool) -> Vec<(&str, &str)> {
    let mut is_example = false;
    let lines = text.lines().map(str::trim).map(|line| {
        let mut markers = DOC_MARKERS.into_iter().chain(MARKERS);
        let (marker, prose) = match markers.find(|marker| line.starts_with(marker)) {
            _ if is_page => ("", line),
            Some(marker) => (marker, line[marker.len()..].trim()),
            None => ("", ""),
        };
        let is_fence = prose.starts_with("```");
        is_example ^= is_fence;
        (marker, if is_fence || is_example { "" } else { prose })
    });
    lines.collect()
}

/// Returns the line of each paragraph that breaks a rule, with the offending words.
pub fn violations(text: &str, is_page: bool) -> Vec<(usize, String)> {
    static PATTERNS: LazyLock<[Regex; 2]> =
        LazyLock::new(|| [WORDS, "`[^`]*`"].map(|pattern| Regex::new(pattern).unwrap()));
    let [words, code] = &*PATTERNS;
    let (mut found, mut line) = (Vec::new(), 1);
    for lines in
        prose(text, is_page).chunk_by(|a, b| a.0 == b.0 && a.1.is_empty() == b.1.is_empty())
    {
        let paragraph = Vec::from_iter(lines.iter().map(|(_, prose)| *prose)).join(" ");
        let plain = code.replace_all(&paragraph, "``");
        let banned = words.find_iter(&plain).map(|found| found.as_str());
        let is_doc = DOC_MARKERS.contains(&lines[0].0);
        let opener = plain
            .split(' ')
            .next()
            .filter(|word| is_doc && OPENERS.contains(word));
        let offending = opener
            .into_iter()
            .chain(banned.filter(|words| !words.ends_with("longer")));
        found.extend(offending.map(|words| (line, words.to_owned())));
        line += lines.len();
    }
    found
}

#[test]
fn comments_and_pages_use_plain_words() {
    let mut report = String::new();
    for file in files_with(&EXTENSIONS, &workspace()) {
        let is_page = file.extension().is_some_and(|extension| extension == "md");
        for (line, words) in violations(&fs::read_to_string(&file).unwrap(), is_page) {
            report += &format!("{}:{line}: {words}\n", file.display());
        }
    }
    assert!(
        report.is_empty(),
        "rewrite these as CONTRIBUTING.md describes:\n{report}"
    );
}

/// Splits a name in snake case or camel case into lowercase words.
fn words_of(name: &str) -> String {
    let mut words = String::new();
    for letter in name.replace('_', " ").chars() {
        if letter.is_uppercase() && !words.is_empty() {
            words.push(' ');
        }
        words.push(letter.to_ascii_lowercase());
    }
    words
}

/// Returns the names of the functions and types in a source that break a rule when they are read as a sentence.
fn offending_names(source: &str) -> Vec<&str> {
    const DECLARATION: &str = r"(?m)(?:\bfn|^ *(?:pub\S* )?(?:struct|enum|trait|type)) (\w+)";
    static PATTERNS: LazyLock<[Regex; 2]> =
        LazyLock::new(|| [DECLARATION, NAME_WORDS].map(|pattern| Regex::new(pattern).unwrap()));
    let [declaration, banned] = &*PATTERNS;
    let names = declaration.captures_iter(source);
    let names = names.map(|captures| captures.get(1).unwrap().as_str());
    let is_offending = |name: &&str| {
        let words = words_of(name);
        // `of` is a usual name for a constructor, but not for a type.
        *name == "Of" || banned.is_match(&words) || !violations(&words, true).is_empty()
    };
    names.filter(is_offending).collect()
}

#[test]
fn functions_types_and_tests_have_plain_names() {
    let mut report = String::new();
    for file in files(&workspace()) {
        for name in offending_names(&fs::read_to_string(&file).unwrap()) {
            report += &format!("{}: {name}\n", file.display());
        }
    }
    assert!(report.is_empty(), "rename these:\n{report}");
}

#[test]
fn the_lint_reads_a_function_name_as_a_sentence() {
    let source =
        ["what_fails", "a_run_is_given_up", "a_run_fails"].map(|name| format!("fn {name}() {{}}"));
    expect![[r#"["what_fails", "a_run_is_given_up"]"#]]
        .assert_eq(&format!("{:?}", offending_names(&source.join("\n"))));
}

#[test]
fn the_lint_reads_the_words_of_a_type_name() {
    let names = [
        "StatusVoice",
        "Invoice",
        "Turned",
        "ReturnedSet",
        "LeaseKeeper",
        "Of",
    ];
    let source = names
        .map(|name| format!("pub(crate) struct {name};\n"))
        .concat();
    assert_eq!(
        offending_names(&source),
        ["StatusVoice", "Turned", "LeaseKeeper", "Of"]
    );
}

#[test]
fn the_lint_finds_words_across_lines_and_spares_code() {
    let source = [
        "/// Whether the run was given",
        "/// up. It is no longer `anew`.",
        "/// ```",
        "/// nobody();",
        "/// ```",
        "const A: &str = \"nobody\";",
        "// What nobody reads.",
    ];
    expect![[r#"[(1, "Whether"), (1, "given up"), (7, "nobody")]"#]]
        .assert_eq(&format!("{:?}", violations(&source.join("\n"), false)));
}

#[test]
fn the_lint_reads_the_comments_of_other_languages() {
    let source = [
        "/** What it returns.",
        " * It starts anew. */",
        r#""""Whether it ran.""""#,
        "# Waits for ever.",
    ];
    expect![[r#"[(1, "What"), (2, "anew"), (3, "Whether"), (4, "for ever")]"#]]
        .assert_eq(&format!("{:?}", violations(&source.join("\n"), false)));
}
