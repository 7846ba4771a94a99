//! Previews and requests an undo. The host executes the undo when it sees the annotation on the owner.
//!
//! An *undo* restores an earlier revision of a desired set. The *owner* is the watched object that the set belongs to.

use configurator_cluster::objects;
use configurator_core::desired::history::Undo;
use configurator_core::desired::marks;
use configurator_core::handler::WatchEvent;
use kube::Client;
use kube::api::{ApiResource, Patch, PatchParams};
use serde_json::{Value, json};

use super::{ChangeAction, OwnerPreview, PreviewError};
use crate::planner::owners::Owner;
use crate::planner::runner::Runner;

/// An undo that the host has authorized.
pub(super) struct SignedUndo {
    undo: Undo,
    /// The value of the annotation, with the token.
    annotation: String,
}

/// Returns the signed request that restores a revision.
pub(super) async fn request(
    runner: &Runner<'_>,
    owner: &Owner,
    to: Option<u64>,
) -> Result<SignedUndo, PreviewError> {
    let configurator = &runner.loaded.configurator;
    if configurator.undo().is_none() {
        return Err(PreviewError::Invalid(format!(
            "{} keeps no earlier revisions; set spec.sets.undo",
            configurator.key
        )));
    }
    runner.origins.load_one(owner.uid()).await?;
    let stored = runner.sets.history(configurator, owner.uid()).await?;
    let restorable = stored.history.restorable();
    match to.or(restorable.last().copied()) {
        Some(to) if restorable.contains(&to) => {
            let undo = Undo {
                from: stored.history.latest(),
                to: Some(to),
            };
            let annotation = stored.annotation(runner.key.get().await?, undo);
            Ok(SignedUndo { undo, annotation })
        }
        Some(to) => Err(PreviewError::Invalid(format!(
            "revision {to} of {} is unavailable; choose one of {restorable:?}",
            owner.key()
        ))),
        None => Err(PreviewError::Invalid(format!(
            "{} has no earlier revision that was ready and fits into spec.sets.undo.maxBytes",
            owner.key()
        ))),
    }
}

/// Previews the owner with the undo annotation set or removed.
pub(super) async fn preview(
    runner: &Runner<'_>,
    owner: &Owner,
    undo: Option<&SignedUndo>,
) -> Result<OwnerPreview, PreviewError> {
    let mut annotated = Owner {
        event: WatchEvent::Modified,
        ..owner.clone()
    };
    json_patch::merge(&mut annotated.object, &patch(owner, undo));
    let mut preview = runner.run(&annotated).await;
    let history = runner
        .sets
        .history(&runner.loaded.configurator, owner.uid())
        .await?
        .history;
    let Some(signed) = undo else {
        if history.held().is_some() {
            preview
                .notes
                .push("the hold ends when a handler next returns the set".to_owned());
        }
        return Ok(preview);
    };
    let Undo { from, to } = signed.undo;
    let Some((held, _)) = history.held().filter(|(held, _)| Some(*held) == to) else {
        let is_cut_short = preview
            .changes
            .drain(..)
            .any(|change| change.action == ChangeAction::Send);
        preview.errors.push(match is_cut_short {
            true => format!("cannot preview the undo, because the set depends on an unsent request; to undo without a preview, annotate the owner with {}={}", marks::UNDO, signed.annotation),
            false => format!("cannot undo revision {from}, because the handlers do not return it now; retry when the owner has settled in a phase that returns the set"),
        });
        return Ok(preview);
    };
    let created = preview
        .changes
        .iter()
        .filter(|change| change.action == ChangeAction::Create);
    let lost = created.map(|change| format!("{} is created again; the data in its volumes and its generated values are not restored", change.object));
    preview.irreversible = lost.chain(history.irreversible()).collect();
    preview.notes.push(format!(
        "the set goes from revision {from} back to revision {held}"
    ));
    Ok(preview)
}

/// Sets or removes the annotation. This is the only write in this module.
pub(super) async fn annotate(
    client: &Client,
    resource: &ApiResource,
    owner: &Owner,
    undo: Option<&SignedUndo>,
) -> Result<(), PreviewError> {
    let key = owner.key();
    let params = PatchParams {
        field_manager: Some("configurator-undo".to_owned()),
        ..PatchParams::default()
    };
    objects::api_for(client.clone(), resource, &key.namespace)
        .patch(&key.name, &params, &Patch::Merge(patch(owner, undo)))
        .await?;
    Ok(())
}

fn patch(owner: &Owner, undo: Option<&SignedUndo>) -> Value {
    json!({"metadata": {"uid": owner.uid(), "annotations": {marks::UNDO: undo.map(|undo| &undo.annotation)}}})
}
