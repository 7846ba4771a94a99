//! An operator from creation to deletion: a straight-line handler that returns a desired set.

use std::fs;
use std::path::Path;

use anyhow::{Context as _, Result};
use configurator_host::objects::text;
use kube::api::{DeleteParams, Patch, PatchParams};
use serde_json::json;

use crate::{Demo, reload, title};

/// Shows the sample `website` at work. `modules` is the folder from which the host loads it.
pub async fn show(demo: &Demo, workspace: &Path, modules: &Path) -> Result<()> {
    let folder = workspace.join("configurators/website");
    print_operator(&folder)?;

    title("Two Websites appear: each gets a run, and the host creates the members of its set");
    for file in ["crd.yaml", "sample.yaml", "configurator.yaml"] {
        demo.apply_file(&folder.join(file)).await?;
    }
    demo.wait_until_settled("website").await?;
    until_page_says(demo, "Welcome").await?;
    let services = demo.api("v1", "Service").await?;
    demo.until("the Services store and blog exist", || async {
        Ok(services.get_opt("store").await?.is_some() && services.get_opt("blog").await?.is_some())
    })
    .await?;

    title("Someone changes the page to \"Oops\": the host repairs it");
    let maps = demo.api("v1", "ConfigMap").await?;
    let edit = json!({"data": {"text": "Oops"}});
    maps.patch("store-page", &PatchParams::default(), &Patch::Merge(&edit))
        .await?;
    until_page_says(demo, "Welcome").await?;

    title("The ConfigMap `notice` appears: the handler reads it, so both Websites run again");
    demo.apply(&json!({
        "apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "notice", "namespace": "shop"},
        "data": {"text": "closed on Monday"},
    }))
    .await?;
    until_page_says(demo, "Welcome (closed on Monday)").await?;

    reload::show(demo, modules).await?;

    title("Someone deletes the Website blog: the host deletes the members of its set");
    let sites = demo.api("example.com/v1", "Website").await?;
    sites.delete("blog", &DeleteParams::default()).await?;
    demo.until("blog is gone, with its page and its Service", || async {
        Ok(sites.get_opt("blog").await?.is_none()
            && maps.get_opt("blog-page").await?.is_none()
            && services.get_opt("blog").await?.is_none())
    })
    .await?;
    demo.wait_until_settled("website").await
}

fn print_operator(folder: &Path) -> Result<()> {
    title("You write a handler. It returns a desired set: the objects that should exist");
    let source = fs::read_to_string(folder.join("src/lib.rs"))?;
    let handler = source
        .split("\n\n")
        .find(|item| item.starts_with("fn reconcile"))
        .context("the sample `website` has no function `reconcile`")?;
    anstream::println!("{handler}");

    title("A Configurator gives the host the compiled module, and its capabilities");
    let configurator = fs::read_to_string(folder.join("configurator.yaml"))?;
    anstream::print!("{configurator}");
    Ok(())
}

async fn until_page_says(demo: &Demo, expected: &str) -> Result<()> {
    let maps = demo.api("v1", "ConfigMap").await?;
    let description = format!("the ConfigMap store-page says {expected:?}");
    demo.until(&description, || async {
        let page = maps.get_opt("store-page").await?;
        Ok(page.is_some_and(|page| text(&page.data, "/data/text") == expected))
    })
    .await?;
    demo.wait_until_settled("website").await
}
