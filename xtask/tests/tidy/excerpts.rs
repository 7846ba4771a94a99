//! The code in some pages comes from files that tests run.

use std::collections::HashSet;
use std::fs;

use pulldown_cmark::{Event, Parser, Tag};

use crate::{files, workspace};

/// Returns each code block, with the path that the last comment `<!-- from PATH -->` names.
fn excerpts(page: &str) -> Vec<(String, String)> {
    let (mut found, mut path) = (Vec::new(), String::new());
    for (event, range) in Parser::new(page).into_offset_iter() {
        match event {
            Event::Html(html) => path = html.replace("<!-- from ", "").replace(" -->\n", ""),
            Event::Start(Tag::CodeBlock(_)) => {
                let (_, code) = page.get(range).unwrap().split_once('\n').unwrap();
                found.push((
                    std::mem::take(&mut path),
                    code.trim_end_matches(['`', '\n']).to_owned(),
                ));
            }
            _ => {}
        }
    }
    found
}

#[test]
fn the_migration_guide_shows_only_excerpts_of_tested_files() {
    check("docs/how-to/migrate.md");
}

#[test]
fn the_concepts_and_the_phases_show_only_excerpts_of_tested_files() {
    check("docs/explanation/concepts.md");
    check("docs/how-to/phases.md");
}

#[test]
fn the_tests_that_the_security_model_names_exist() {
    let page = fs::read_to_string(workspace().join("docs/security.md")).unwrap();
    let (_, table) = page.split_once("| claim | tests |").unwrap();
    let mut files =
        Vec::from_iter(["host", "tests"].map(|name| files(&workspace().join(name)))).concat();
    files.retain(|file| file.extension().is_some_and(|extension| extension == "rs"));
    let sources = String::from_iter(files.iter().map(|file| fs::read_to_string(file).unwrap()));
    let words = HashSet::<&str>::from_iter(
        sources.split(|letter: char| !letter.is_alphanumeric() && letter != '_'),
    );
    let mut missing = Vec::from_iter(table.split('`').skip(1).step_by(2));
    missing.retain(|name| !words.contains(name) && !workspace().join(name).exists());
    assert!(missing.is_empty(), "{missing:?}");
}

#[track_caller]
fn check(page: &str) {
    let mut excerpts = excerpts(&fs::read_to_string(workspace().join(page)).unwrap());
    // The tests of the guides run whole files and commands.
    excerpts.retain(|(path, code)| !path.is_empty() || !code.starts_with(['#', '$']));
    assert!(
        excerpts.len() >= 2,
        "{page} lacks a handler or its Configurator"
    );
    for (path, code) in excerpts {
        let source = fs::read_to_string(workspace().join(&path)).unwrap_or_default();
        assert!(
            source.contains(&code),
            "{page}: `{path}` does not contain:\n{code}"
        );
    }
}
