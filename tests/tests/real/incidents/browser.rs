//! Runs the browser tests of the console.

use anyhow::Result;
use configurator_tests::incidents::{ALL, Incidents};

async fn browse(incidents: &[&str], file: &str) -> Result<()> {
    let script = format!(
        r#"NODE_PATH="$TOOLS/browser/node_modules" node --test-reporter=spec "$INCIDENTS/{file}""#
    );
    println!("{}", Incidents::start(incidents).await?.run(&script)?);
    Ok(())
}

#[tokio::test]
async fn a_waiting_flow_is_found_and_approved() -> Result<()> {
    browse(&["approval"], "approval.test.mjs").await
}

#[tokio::test]
async fn every_cause_is_within_three_clicks_for_every_reader() -> Result<()> {
    browse(ALL, "console.test.mjs").await
}
