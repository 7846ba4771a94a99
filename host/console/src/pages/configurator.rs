//! The page of a Configurator.

use std::collections::BTreeSet;

use configurator_core::request::ObjectRef;
use configurator_core::time::Timestamp;
use configurator_resource::{
    Configurator, ConfiguratorStatus, CountsStatus, EarlierRevisionStatus, RehearsalStatus,
    RolloutStatus, kind_of,
};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Condition;
use maud::{Markup, html};

use super::layout::Page;
use super::object_list;
use crate::cause::Cause;
use crate::problems::Problems;
use crate::queries::conditions::RunState;
use crate::queries::sets::is_of;
use crate::reader::Reader;
use crate::survey::health;
use crate::watched::Watched;
use crate::widgets::causes::causes;
use crate::widgets::events::events;
use crate::widgets::table::table;
use crate::widgets::{Tone, age, card, facts, figures};
use crate::{Error, actions, missing_rules};

/// The number of rules to copy that the page shows.
const MAX_GRANTS: usize = 10;

pub(super) async fn page(reader: &Reader, key: &ObjectRef) -> Result<Page, Error> {
    let configurator = reader.configurator(key)?;
    let objects = match Watched::of(reader, configurator).await {
        Some(watched) => watched.list().await,
        None => Vec::new(),
    };
    let pages = reader.set_pages().await;
    let offers = actions::for_configurator(reader, configurator).await;
    let events = events(
        reader,
        &key.namespace,
        configurator.metadata.uid.as_deref().unwrap_or_default(),
    )
    .await;

    let sets = Vec::from_iter(
        pages
            .values()
            .map(|page| &**page)
            .filter(|page| page.spec.pages > 0 && is_of(page, key)),
    );
    let mut problems = Problems::default();
    problems.add_doubts(key, &reader.doubts(key));
    problems.add_status(configurator, reader.now);
    problems.add_objects(key, &objects);
    for set in &sets {
        problems.add_set(set, reader.now);
    }
    problems.retain_objects(|object| reader.shows(object));

    let (status, counts) = (
        configurator.status.clone().unwrap_or_default(),
        counts(configurator),
    );
    // The status names only some of them.
    let own = objects.iter().filter_map(|it| it.condition.as_ref());
    let retrying = own.filter(|it| it.state == RunState::Retrying).count();
    let retrying = retrying.max(status.retrying.len()) as u64;
    let numbers = [
        ("Objects", counts.objects, Tone::Idle),
        ("Failed", reader.survey.failed(configurator), Tone::Bad),
        ("Retrying", retrying, Tone::Waiting),
        ("Delayed", counts.delayed, Tone::Waiting),
        ("Sets not ready", counts.unready, Tone::Waiting),
    ];
    let has_runs = !configurator.spec.has_only_webhooks();
    let body = html! {
        @if has_runs { (figures(&numbers)) }
        (causes(reader, &problems))
        (missing_permissions(key, &status, &problems))
        @if let Some(rollout) = &status.rollout { (rehearsal(rollout, &status.earlier_revisions)) }
        (conditions(reader, configurator, &status))
        (module(configurator, &status))
        @if has_runs { (object_list::objects(reader, configurator, &objects, &sets, &problems)) }
        (events)
    };
    let ((tone, state), watch) = (health(reader, configurator), &configurator.spec.watch);
    let subtitle = format!(
        "{} · {} {} in {}",
        kind_of(key).kind,
        if has_runs { "watches" } else { "webhooks for" },
        watch.kind,
        watch.api_version
    );
    Ok(Page {
        title: key.to_string(),
        subtitle,
        badge: tone.badge(state),
        offers,
        body,
    })
}

pub(super) fn counts(configurator: &Configurator) -> CountsStatus {
    configurator
        .status
        .as_ref()
        .and_then(|status| status.counts)
        .unwrap_or_default()
}

fn missing_permissions(
    key: &ObjectRef,
    status: &ConfiguratorStatus,
    problems: &Problems,
) -> Markup {
    let roles = missing_rules::roles(&key.name, status);
    let refusals = problems
        .iter()
        .filter(|(_, finding)| finding.cause == Cause::Permission);
    let mut grants = Vec::from_iter(BTreeSet::from_iter(roles));
    grants.extend(BTreeSet::from_iter(refusals.filter_map(|(_, finding)| {
        missing_rules::capability(&finding.message)
    })));
    if grants.is_empty() {
        return html! {};
    }
    let body = html! {
        @for grant in grants.iter().take(MAX_GRANTS) {
            div.snippet { p { (grant.instruction) } button.copy type="button" { "Copy" } pre { (grant.yaml) } }
        }
        @if grants.len() > MAX_GRANTS { p.empty { "And " (grants.len() - MAX_GRANTS) " more." } }
    };
    card("Missing permissions", "", body)
}

fn rehearsal(rollout: &RolloutStatus, earlier: &[EarlierRevisionStatus]) -> Markup {
    let phrases = Vec::from_iter(rollout.rehearsal.iter().flat_map(RehearsalStatus::phrases));
    let step = rollout.step.map(|step| {
        let steps = rollout.steps.map(|steps| format!(" of {steps}"));
        format!(", in step {step}{}", steps.unwrap_or_default())
    });
    let (added, excused) = (rollout.added.len(), rollout.excused.len());
    let share = rollout.percent.map(|percent| match added + excused {
        named @ 1.. if percent < 100 => format!("{percent} % of the objects, and {named} by name"),
        _ => format!("{percent} % of the objects"),
    });
    let kept = (earlier.iter()).map(|earlier| earlier.revision.as_str());
    let lines = [
        (
            "Stage",
            format!("{:?}{}", rollout.stage, step.unwrap_or_default()),
        ),
        ("Revision", rollout.revision.clone()),
        ("Handles", share.unwrap_or_default()),
        ("Replaces", rollout.from.clone()),
        ("Some objects keep", Vec::from_iter(kept).join(", ")),
    ];
    let body = html! {
        (facts(&lines))
        @if !phrases.is_empty() {
            (table(&["Rehearsal", "Details", "For example"], &phrases, |(phrase, effect)| html! {
                td { (phrase) }
                td.message { @for path in effect.iter().flat_map(|effect| effect.paths.iter().chain(&effect.error)) { code { (path) } br; } }
                td.muted { (effect.map(|effect| effect.examples.join(", ")).unwrap_or_default()) }
            }))
        }
    };
    card("Rollout", "", body)
}

fn conditions(reader: &Reader, configurator: &Configurator, status: &ConfiguratorStatus) -> Markup {
    let rows = table(
        &["Condition", "Status", "Reason", "Message", "Age"],
        &status.conditions,
        |condition| {
            let since = Timestamp::from_millis(condition.last_transition_time.0.as_millisecond());
            html! {
                td { (condition.type_) }
                td { (reader.reported(tone_of(condition)).badge(&condition.status)) }
                td { (condition.reason) }
            td.message.muted { (condition.message) }
                td { (age(Some(since), reader.now)) }
            }
        },
    );
    let note = if reader.doubts(&configurator.key()).is_empty() {
        ""
    } else {
        "As last reported. They may no longer hold."
    };
    card("Conditions", note, rows)
}

fn tone_of(condition: &Condition) -> Tone {
    match (condition.type_.as_str(), condition.status.as_str()) {
        ("Reconciling", "True") | ("Bootstrapped", "False") => Tone::Active,
        ("Reconciling" | "Stalled" | "Degraded", "False") | (_, "Unknown") => Tone::Idle,
        ("Degraded", _) => Tone::Waiting,
        ("Stalled", _) | (_, "False") => Tone::Bad,
        _ => Tone::Good,
    }
}

fn module(configurator: &Configurator, status: &ConfiguratorStatus) -> Markup {
    let spec = &configurator.spec.module;
    let rolled_back = status
        .rolled_back
        .as_ref()
        .map(|canary| format!("{}: {}", canary.digest, canary.message));
    let stable = facts(&[
        ("Source", spec.display_name()),
        ("Running", status.module_digest.clone().unwrap_or_default()),
        ("Revision", status.revision.clone().unwrap_or_default()),
        ("Pinned to", spec.digest.clone().unwrap_or_default()),
        (
            "Previous",
            status.previous_module_digest.clone().unwrap_or_default(),
        ),
        ("Rolled back", rolled_back.unwrap_or_default()),
        (
            "Hosts",
            Vec::from_iter(status.hosts.iter().map(|host| host.name.as_str())).join(", "),
        ),
    ]);
    let body = html! {
        (stable)
        @if let Some(canary) = &status.canary {
            h3 { "Canary" }
            label.progress { progress max="100" value=(canary.percent) {} (canary.percent) " % of the objects" }
            (facts(&[
                ("Module", canary.digest.clone()),
                ("Since", canary.since.clone()),
                ("Faulty runs", format!("{} of {}", canary.faults, canary.runs)),
                ("Waits for", canary.awaits.clone()),
            ]))
        }
    };
    card("Module", "", body)
}
