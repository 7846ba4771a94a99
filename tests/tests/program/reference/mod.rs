//! The generated parts of pages and SDKs match their sources.

mod fields;
mod kinds;
mod pages;
mod records;
mod sdks;
mod settings;

use configurator_tests::guests::workspace;

/// Checks the text between two markers in a file of the workspace. With `UPDATE_EXPECT=1`, replaces it.
#[track_caller]
fn check_generated(path: &str, [begin, end]: [&str; 2], generated: &str) {
    let file = workspace().join(path);
    let text = std::fs::read_to_string(&file).unwrap();
    let (before, rest) = text.split_once(begin).unwrap();
    let (current, after) = rest.split_once(end).unwrap();
    if current == generated {
        return;
    }
    assert!(
        std::env::var_os("UPDATE_EXPECT").is_some(),
        "the generated part of {path} is outdated; run this test with UPDATE_EXPECT=1"
    );
    std::fs::write(&file, [before, begin, generated, end, after].concat()).unwrap();
}
