//! The tutorials that need no cluster. The tests in `walkthrough.rs` run the pages `first-handler-*.md`.

use anyhow::Result;
use configurator_tests::tutorial::check;

#[test]
fn the_flow_tutorial_works() -> Result<()> {
    check("first-flow").map(drop)
}

#[test]
fn the_object_graph_tutorial_works() -> Result<()> {
    check("first-object-graph").map(drop)
}

#[test]
fn the_quota_tutorial_works() -> Result<()> {
    check("namespace-quotas").map(drop)
}
