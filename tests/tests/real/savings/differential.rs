//! Whenever the host would skip an apply, a real API server leaves the object as it is.

use anyhow::{Context as _, Result, ensure};
use configurator_cluster::objects::{self, items, text};
use configurator_core::backoff::mix;
use configurator_host::internal::unchanged::Apply;
use configurator_tests::applications::{KUBE_PROMETHEUS, ONLINE_BOUTIQUE};
use configurator_tests::controlplane::ControlPlaneOptions;
use configurator_tests::world::{apply, until};
use kube::Client;
use kube::api::{Api, DynamicObject, Patch, PatchParams};
use serde_json::{Value, json};

use super::workloads::read;
use crate::deploy::cluster::Cluster;

/// The field manager of [`apply`].
const MANAGER: &str = "test";

/// An object or its status.
struct Target<'a> {
    api: Api<DynamicObject>,
    name: String,
    subresource: &'a str,
}

impl Target<'_> {
    async fn send(&self, manager: &str, patch: Patch<&Value>) -> Result<(), kube::Error> {
        let params = PatchParams {
            force: matches!(patch, Patch::Apply(_)),
            ..PatchParams::apply(manager)
        };
        match self.subresource {
            "" => self.api.patch(&self.name, &params, &patch).await.map(drop),
            _ => self
                .api
                .patch_status(&self.name, &params, &patch)
                .await
                .map(drop),
        }
    }

    async fn live(&self) -> Result<Value> {
        objects::get_json(&self.api, &self.name)
            .await?
            .context("the object is gone")
    }

    /// Returns whether the host would skip an apply. If so, sends it, and fails if the object or its resource version changes.
    async fn is_skipped(&self, body: &Value, live: &Value) -> Result<bool> {
        let apply = Apply {
            manager: MANAGER,
            subresource: self.subresource,
            body,
        };
        if !apply.changes_nothing(live) {
            return Ok(false);
        }
        self.send(MANAGER, Patch::Apply(body)).await?;
        let (before, after) = (format!("{live:#}"), format!("{:#}", self.live().await?));
        ensure!(
            before == after,
            "wrongly skipped:\n{}",
            similar::TextDiff::from_lines(&before, &after)
                .unified_diff()
                .context_radius(1)
        );
        Ok(true)
    }

    /// Returns the `base` of a family, with the name of this object and the fields of a variant.
    fn body(&self, family: &Value, variant: &Value) -> Value {
        let mut body = family["base"].clone();
        overlay(&mut body, variant);
        body["metadata"]["name"] = json!(self.name);
        body
    }
}

/// Merges like a merge patch, but keeps nulls.
fn overlay(base: &mut Value, fields: &Value) {
    match fields {
        Value::Object(fields) if base.is_object() => fields
            .iter()
            .for_each(|(name, field)| overlay(&mut base[name], field)),
        _ => *base = fields.clone(),
    }
}

async fn api_of(client: &Client, object: &Value) -> Result<Api<DynamicObject>> {
    let namespace = object["metadata"]["namespace"]
        .as_str()
        .unwrap_or("default");
    Ok(objects::api(
        client,
        text(object, "/apiVersion"),
        text(object, "/kind"),
        namespace,
    )
    .await?)
}

/// Waits for the next second, so that a write that renews only a time in the managed fields changes the object.
async fn next_second() -> Result<()> {
    let second = || jiff::Timestamp::now().as_second();
    let start = second();
    until("the next second", || async { Ok(second() > start) }).await
}

/// Applies each variant of a family, lets another manager write a variant, and then judges an apply of every variant. Returns the mistakes.
async fn check_family(client: &Client, name: &str, family: &Value) -> Result<Vec<String>> {
    let skipped = items(family, "/skipped");
    let variants = [skipped, items(family, "/doubtful")].concat();
    let api = api_of(client, &family["base"]).await?;
    let unrelated = match text(family, "/subresource") {
        "" => json!({"metadata": {"annotations": {"other": "yes"}}}),
        _ => json!({"status": {"observedGeneration": 1}}),
    };
    let mut cases = Vec::new();
    for (index, first) in variants.iter().enumerate() {
        let mut others = Vec::from_iter(
            variants
                .iter()
                .flat_map(|other| [Some((other, true)), Some((other, false))]),
        );
        let drawn = mix(configurator_tiers::seed() + index as u64) % others.len() as u64;
        others.rotate_left(usize::try_from(drawn)?);
        others.truncate(configurator_tiers::cases(1, usize::MAX));
        for other in [None, Some((first, true)), Some((&unrelated, true))]
            .into_iter()
            .chain(others)
        {
            let target = Target {
                api: api.clone(),
                name: format!("{name}-{}", cases.len()),
                subresource: text(family, "/subresource"),
            };
            if !target.subresource.is_empty() {
                objects::apply_json(
                    &api,
                    &target.name,
                    &PatchParams::apply(MANAGER),
                    &target.body(family, &family["created"]),
                )
                .await?;
            }
            let sent = target
                .send(MANAGER, Patch::Apply(&target.body(family, first)))
                .await;
            sent.with_context(|| format!("{name}: {first}"))?;
            cases.push((target, first, other));
        }
    }
    next_second().await?;
    for (target, _, other) in &cases {
        let Some((other, is_apply)) = *other else {
            continue;
        };
        let body = target.body(family, other);
        let patch = if is_apply {
            Patch::Apply(&body)
        } else {
            Patch::Merge(&body)
        };
        match target.send("other", patch).await {
            // Some variants exclude each other.
            Err(kube::Error::Api(status)) if status.code == 422 => {}
            sent => sent?,
        }
    }
    next_second().await?;
    let mut mistakes = Vec::new();
    for (target, first, other) in cases {
        let live = target.live().await?;
        for second in &variants {
            let must_skip = other.is_none() && second == first && skipped.contains(first);
            let mistake = match target.is_skipped(&target.body(family, second), &live).await {
                Ok(false) if must_skip => format!("not skipped: {live}"),
                Ok(_) => continue,
                Err(error) => error.to_string(),
            };
            mistakes.push(format!(
                "{name}: {first}, then another manager's {}, then {second}: {mistake}",
                json!(other)
            ));
            break;
        }
    }
    Ok(mistakes)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_skipped_apply_changes_nothing() -> Result<()> {
    let cluster = Cluster::private(&ControlPlaneOptions::API).await;
    apply(&cluster.client, &read("sites.yaml")?).await?;
    let families = read("applies.yaml")?;
    let checks = families
        .as_object()
        .unwrap()
        .iter()
        .map(|(name, family)| check_family(&cluster.client, name, family));
    let results = futures::future::join_all(checks).await.into_iter();
    let mistakes = Vec::from_iter(
        results.flat_map(|result| result.unwrap_or_else(|error| vec![format!("{error:#}")])),
    );
    ensure!(mistakes.is_empty(), "{}", mistakes.join("\n"));
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn third_party_manifests_are_skipped() -> Result<()> {
    let cluster = Cluster::private(&ControlPlaneOptions::API).await;
    let mut manifests = [ONLINE_BOUTIQUE.manifests()?, KUBE_PROMETHEUS.manifests()?].concat();
    // The server keeps changing the status of an APIService without a backend.
    manifests.retain(|manifest| manifest["kind"] != "APIService");
    for manifest in &manifests {
        apply(&cluster.client, manifest).await?;
    }
    next_second().await?;
    let mut written = Vec::new();
    for manifest in &manifests {
        let target = Target {
            api: api_of(&cluster.client, manifest).await?,
            name: text(manifest, "/metadata/name").to_owned(),
            subresource: "",
        };
        let object = format!("{} {}", text(manifest, "/kind"), target.name);
        match target.is_skipped(manifest, &target.live().await?).await {
            Ok(true) => {}
            Ok(false) => written.push(object),
            Err(error) => written.push(format!("{object}: {error}")),
        }
    }
    written.sort();
    ensure!(
        json!(written) == read("written.yaml")?,
        "of {} objects:\n{}",
        manifests.len(),
        written.join("\n")
    );
    Ok(())
}
