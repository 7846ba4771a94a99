//! The examples of the guides print what the pages show.

use anyhow::{Context as _, Result, ensure};
use configurator_tests::guide::{check, examples};
use configurator_tests::tutorial::{page, section};

/// Runs each example of a guide on a host of its own.
fn check_guide(name: &str) -> Result<()> {
    let setup = section(&page("docs/how-to/recipes.md")?, "Before you start")?;
    let (files, _) = setup.split_once("```sh").context("no host starts")?;
    let guide = page(&format!("docs/how-to/{name}.md"))?;
    let headings = examples(&guide);
    ensure!(!headings.is_empty(), "{name} has no example");
    for heading in headings {
        let example = section(&guide, heading)?;
        let needs_host = example.contains("$ kubectl");
        let text = format!("{}{example}", if needs_host { &setup } else { files });
        check(&format!("guide-{name}"), "", &text).context(heading.to_owned())?;
    }
    Ok(())
}

#[test]
fn the_first_tutorial_works() -> Result<()> {
    let page = page("docs/tutorials/first-operator.md")?;
    // `deploy::production` runs the last step.
    let (local, _) = page.split_once("## 6.").context("no sixth step")?;
    check("first-operator", "", local)
}

#[test]
fn an_example_with_other_output_fails() {
    let run = |output: &str| {
        let text = format!("```text\n# a/b\n[1]  2\n```\n```console\n$ cat a/b\n{output}\n```");
        check("guide-sample", "", &text)
    };
    assert!(run("[1] …").is_ok());
    assert!(run("1 2").is_err());
    assert!(check("guide-sample", "", "```console\n$ false | cat\n```").is_err());
}

#[test]
fn recipes() -> Result<()> {
    check_guide("recipes")
}

#[test]
fn sets() -> Result<()> {
    check_guide("object-sets")
}

#[test]
fn reads() -> Result<()> {
    check_guide("reads")
}

#[test]
fn webhooks() -> Result<()> {
    check_guide("webhooks")
}

#[test]
fn endpoints() -> Result<()> {
    check_guide("endpoints")
}

#[test]
fn logins() -> Result<()> {
    check_guide("logins")
}

#[test]
fn charts() -> Result<()> {
    check_guide("charts")
}

#[test]
fn phases() -> Result<()> {
    check_guide("phases")
}

#[test]
fn tests() -> Result<()> {
    ["scenarios", "testing", "load-testing"]
        .into_iter()
        .try_for_each(check_guide)
}

#[test]
fn operations() -> Result<()> {
    let names = ["rollouts", "back-up-and-restore", "stores"];
    names.into_iter().try_for_each(check_guide)
}

#[test]
fn shorter_guides() -> Result<()> {
    let names = [
        "deletion",
        "operators",
        "pods",
        "request-graphs",
        "schedules",
    ];
    names.into_iter().try_for_each(check_guide)
}
