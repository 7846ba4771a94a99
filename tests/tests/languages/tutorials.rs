//! The tutorials and scripts that need no cluster. The tests in `walkthrough.rs` run `first-project.md`.

use anyhow::Result;
use configurator_tests::tutorial::{check_text, page, section};

#[test]
fn the_flow_tutorial_works() -> Result<()> {
    let text = section(&page("docs/how-to/machines.md")?, "Try a flow")?;
    check_text("", "first-flow", &text).map(drop)
}

#[test]
fn a_set_is_created_in_order_repaired_pruned_and_deleted() -> Result<()> {
    let script = include_str!("scripts/set-lifecycle.md");
    check_text("", "set-lifecycle", script).map(drop)
}

#[test]
fn only_the_namespaces_of_teams_get_a_quota() -> Result<()> {
    let script = include_str!("scripts/namespace-quotas.md");
    check_text("", "namespace-quotas", script).map(drop)
}
