//! The links of all pages resolve, and the documentation site contains every page.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use expect_test::expect;
use pulldown_cmark::{Event, Options, Parser, Tag, TagEnd};
use regex::Regex;

use crate::{files, workspace};

fn pages(folder: &Path) -> Vec<PathBuf> {
    let mut pages = files(&folder.canonicalize().unwrap());
    pages.retain(|file| file.extension().is_some_and(|extension| extension == "md"));
    pages
}

/// Returns the targets of the links and images that point into the repository.
fn links(text: &str) -> Vec<String> {
    let targets = Parser::new_ext(text, Options::ENABLE_TABLES).filter_map(|event| match event {
        Event::Start(Tag::Link { dest_url, .. } | Tag::Image { dest_url, .. }) => {
            Some(dest_url.to_string())
        }
        _ => None,
    });
    targets.filter(|target| !target.contains(':')).collect()
}

/// Returns the anchors of the headings, as both mdBook and GitHub derive them.
fn anchors(text: &str) -> BTreeSet<String> {
    let (mut anchors, mut heading) = (BTreeSet::new(), String::new());
    for event in Parser::new_ext(text, Options::ENABLE_TABLES) {
        match event {
            Event::Start(Tag::Heading { .. }) => heading.clear(),
            Event::Text(text) | Event::Code(text) => heading += &text,
            Event::End(TagEnd::Heading(_)) => {
                let mut anchor = heading.to_lowercase().replace(' ', "-");
                anchor.retain(|character| character.is_alphanumeric() || "-_".contains(character));
                let numbered = (1..).map(|number| format!("{anchor}-{number}"));
                let mut candidates = std::iter::once(anchor.clone()).chain(numbered);
                anchors.insert(
                    candidates
                        .find(|candidate| !anchors.contains(candidate))
                        .unwrap(),
                );
            }
            _ => {}
        }
    }
    anchors
}

/// Returns the broken links of a page. A page in `site` may link only to files in `site`.
fn problems(page: &Path, site: &Path) -> Vec<String> {
    let problem = |link: &str| {
        let (path, anchor) = link.split_once('#').unwrap_or((link, ""));
        let target = match path {
            "" => page.to_owned(),
            _ => page.with_file_name(path),
        };
        let Ok(target) = target.canonicalize() else {
            return Some("the file does not exist");
        };
        if page.starts_with(site) && !target.starts_with(site) {
            return Some("the file is outside the site");
        }
        let is_missing =
            !anchor.is_empty() && !anchors(&fs::read_to_string(target).unwrap()).contains(anchor);
        is_missing.then_some("the heading does not exist")
    };
    let links = links(&fs::read_to_string(page).unwrap());
    Vec::from_iter(
        links
            .iter()
            .filter_map(|link| Some(format!("{link}: {}\n", problem(link)?))),
    )
}

#[test]
fn every_link_resolves() {
    let site = workspace().join("docs").canonicalize().unwrap();
    let mut report = String::new();
    for page in pages(&workspace()) {
        for problem in problems(&page, &site) {
            report += &format!("{}: {problem}", page.display());
        }
    }
    assert!(report.is_empty(), "{report}");
}

#[test]
fn the_pages_that_messages_and_comments_name_exist() {
    let name = Regex::new(r"[^/\w](docs/[\w/-]+\.md)(?:#([\w-]+))?").unwrap();
    let folders = ["configurators", "deploy", "examples", "guest-sdk", "host"];
    for file in folders
        .iter()
        .flat_map(|folder| files(&workspace().join(folder)))
    {
        for found in name.captures_iter(&String::from_utf8_lossy(&fs::read(&file).unwrap())) {
            let exists = fs::read_to_string(workspace().join(&found[1])).is_ok_and(|page| {
                (found.get(2)).is_none_or(|anchor| anchors(&page).contains(anchor.as_str()))
            });
            assert!(exists, "{} names{}", file.display(), &found[0]);
        }
    }
}

#[test]
fn every_page_is_in_the_table_of_contents() {
    let site = workspace().join("docs").canonicalize().unwrap();
    let summary = site.join("SUMMARY.md");
    let listed = links(&fs::read_to_string(&summary).unwrap());
    let mut missing = pages(&site);
    missing.retain(|page| *page != summary && listed.iter().all(|link| site.join(link) != *page));
    assert!(missing.is_empty(), "{missing:?}");
}

#[test]
fn broken_links_are_reported() {
    let folder = tempfile::tempdir().unwrap();
    let site = folder.path().canonicalize().unwrap().join("site");
    fs::create_dir(&site).unwrap();
    fs::write(folder.path().join("outside.md"), "").unwrap();
    let text = "# A `b.c`\n# A b.c\n[1](#a-bc) [2](page.md#a-bc-1) [3](#a-bc-2) ![4](gone.svg) [5](../outside.md) `[6](code)`";
    fs::write(site.join("page.md"), text).unwrap();
    expect![[r"
        #a-bc-2: the heading does not exist
        gone.svg: the file does not exist
        ../outside.md: the file is outside the site
    "]]
    .assert_eq(&problems(&site.join("page.md"), &site).concat());
}
