//! A canary, a rollback and a revert without a rehearsal.

use anyhow::Result;
use configurator_cluster::objects::text;
use configurator_console::queries::control;
use configurator_core::request::ObjectRef;
use configurator_host::preview::{PreviewRequest, Subject};
use kube::api::DeleteParams;
use serde_json::{Value, json};

use super::site::{SECRET, Site, digest_of, page, revision};
use crate::everyday::member;
use crate::sets::scene::CONFIG_MAP;

fn canary(percent: u8, duration: &str) -> Value {
    json!({"canary": {"percent": percent, "duration": duration}})
}

fn colors() -> [Value; 3] {
    ["red", "blue", "green"].map(|color| json!([page(color)]))
}

#[tokio::test(start_paused = true)]
async fn a_module_keeps_its_parameters_beside_a_canary_and_after_a_rollback() -> Result<()> {
    let rollout = canary(30, "1h");
    let mut site = Site::start(1, 1, &rollout).await?;
    site.owners(12, &colors()).await?;
    site.declare(&revision(2, 2, &rollout)).await?;
    site.pass(10).await?;
    let handled = site.with("blue").await?;
    assert!((1..12).contains(&handled.len()), "{handled:?}");
    assert_eq!(site.with("red").await?.len(), 12 - handled.len());
    let condition = site.condition("ParametersCurrent").await?;
    assert!(
        condition.starts_with("False ParametersKept") && condition.ends_with("in: root"),
        "{condition}"
    );
    let plan = site
        .host()
        .previewer
        .plan(PreviewRequest::new(
            ObjectRef::cluster_scoped("shop"),
            Subject::All,
        ))
        .await?;
    assert_eq!(plan.writes().count(), handled.len());

    site.take_writes();
    site.restart(None).await?;
    assert_eq!(site.take_writes(), Vec::<String>::new());
    // An edit reaches the declared module at once.
    site.declare(&revision(2, 3, &rollout)).await?;
    site.pass(10).await?;
    assert_eq!(site.with("green").await?, handled);
    assert_eq!(site.with("red").await?.len(), 12 - handled.len());

    site.declare(&revision(2, 3, &canary(30, "0s"))).await?;
    site.until("/moduleDigest", digest_of(2)).await?;
    site.restart(None).await?;
    assert_eq!(
        (
            site.with("green").await?.len(),
            site.condition("ParametersCurrent").await?
        ),
        (12, String::new())
    );
    control::roll_back(&site.client(), &site.configurator().await?, None).await?;
    site.pass(10).await?;
    assert_eq!(site.with("red").await?.len(), 12);
    site.restart(None).await?;
    assert_eq!(site.with("red").await?.len(), 12);
    site.stop().await
}

#[tokio::test(start_paused = true)]
async fn a_rollback_finds_the_parameters_of_a_module_that_was_replaced_while_no_host_ran()
-> Result<()> {
    let mut site = Site::start(2, 1, &json!({})).await?;
    site.owners(1, &colors()).await?;
    site.restart(Some(&revision(2, 2, &json!({})))).await?;
    site.restart(None).await?;
    assert_eq!(site.with("blue").await?.len(), 1);
    control::roll_back(&site.client(), &site.configurator().await?, None).await?;
    site.pass(10).await?;
    assert_eq!(site.with("red").await?.len(), 1);

    control::roll_back(
        &site.client(),
        &site.configurator().await?,
        Some(&digest_of(4)),
    )
    .await?;
    site.until("/moduleDigest", digest_of(4)).await?;
    site.pass(5).await?;
    assert_eq!(site.with("blue").await?.len(), 1);
    assert!(
        site.condition("ParametersCurrent")
            .await?
            .starts_with("False ParametersUnknown")
    );
    site.stop().await
}

#[tokio::test(start_paused = true)]
async fn a_rejection_names_its_objects_outlasts_a_broken_edit_and_can_be_tried_again() -> Result<()>
{
    let rollout = canary(99, "1m");
    let mut site = Site::start(3, 1, &rollout).await?;
    site.owners(3, &[json!([page("red")]), Value::Null]).await?;
    site.declare(&revision(2, 2, &rollout)).await?;
    let status = site.until("/rolledBack/digest", digest_of(2)).await?;
    let message = text(&status, "/rolledBack/message");
    assert!(
        message.contains("(shop/a")
            && message.contains("invalid type: null")
            && message.contains("`configurator rollout retry shop`"),
        "{message}"
    );
    site.restart(Some(&revision(2, 2, &json!({"canary": {"steps": [2, 1]}}))))
        .await?;
    site.owners(3, &[json!([page("pink")]), json!([page("blue")])])
        .await?;
    assert_eq!(site.with("pink").await?.len(), 3);
    site.restart(Some(&revision(2, 2, &rollout))).await?;
    site.pass(90).await?;
    assert_eq!(site.with("pink").await?.len(), 3);

    control::retry_rollout(&site.client(), &site.configurator().await?).await?;
    site.until("/moduleDigest", digest_of(2)).await?;
    site.pass(5).await?;
    assert_eq!(site.with("blue").await?.len(), 3);
    site.stop().await
}

#[tokio::test(start_paused = true)]
async fn an_empty_canary_takes_an_object_that_works() -> Result<()> {
    for (hosts, second) in [
        (1, Value::Null),
        (2, Value::Null),
        (2, json!([page("blue")])),
    ] {
        let rollout = canary(1, "10s");
        let site = Site::start(4, hosts, &rollout).await?;
        site.owner("typo", &[Value::Null, Value::Null]).await?;
        site.owners(2, &[json!([page("red")]), second.clone()])
            .await?;
        site.declare(&revision(2, 2, &rollout)).await?;
        let status = site
            .until(
                if second.is_null() {
                    "/rolledBack/digest"
                } else {
                    "/canary/runs"
                },
                if second.is_null() {
                    json!(digest_of(2))
                } else {
                    json!(1)
                },
            )
            .await?;
        if !second.is_null() {
            assert_eq!(
                (
                    status["rollout"]["added"].as_array().map(Vec::len),
                    site.with("blue").await?.len()
                ),
                (Some(1), 1)
            );
            site.until("/moduleDigest", digest_of(2)).await?;
        }
        site.stop().await?;
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn objects_that_fail_on_both_modules_neither_reject_nor_promote_a_canary() -> Result<()> {
    let rollout = canary(99, "1m");
    let site = Site::start(5, 1, &rollout).await?;
    site.owners(1, &[Value::Null, Value::Null]).await?;
    site.declare(&revision(2, 2, &rollout)).await?;
    site.until("/canary/digest", digest_of(2)).await?;
    for number in 0..8 {
        site.owner(&format!("typo{number}"), &[Value::Null, Value::Null])
            .await?;
    }
    site.pass(200).await?;
    let status = site.status().await?;
    assert_eq!(
        (&status["canary"]["faults"], &status["moduleDigest"]),
        (&json!(0), &json!(digest_of(1))),
        "{status}"
    );
    assert!(
        text(&status, "/canary/awaits").contains("for one object to succeed"),
        "{status}"
    );
    site.owner("good", &colors()).await?;
    site.until("/moduleDigest", digest_of(2)).await?;
    site.stop().await
}

#[tokio::test(start_paused = true)]
async fn a_revert_restores_the_other_members_and_names_the_leftover() -> Result<()> {
    for rollout in [
        json!({}),
        json!({"canary": {"steps": [50], "duration": "10s"}}),
    ] {
        let mut site = Site::start(6, 1, &rollout).await?;
        let secret = member(SECRET, "{name}-key", json!({}));
        let extra = member(CONFIG_MAP, "{name}-extra", json!({}));
        site.owners(
            2,
            &[json!([page("red"), secret, extra]), json!([page("blue")])],
        )
        .await?;
        let mut reverted = revision(2, 2, &rollout);
        let rule = json!({"apiGroups": [""], "resources": ["configmaps"], "namespaces": ["shop"], "verbs": ["get", "apply", "delete", "watch"]});
        reverted["capabilities"] = json!({"kubernetes": [rule]});
        site.declare(&reverted).await?;
        site.until("/moduleDigest", digest_of(2)).await?;
        site.restart(None).await?;
        let status = site.until("/counts/failed", 2).await?;
        assert!(
            text(&status, "/failures/0/message").contains("-key cannot be deleted"),
            "{status}"
        );
        assert_eq!(site.with("blue").await?.len(), 2);
        assert!(!site.all(CONFIG_MAP).await?.contains_key("a0-extra"));
        // The set still repairs its other members.
        site.api(CONFIG_MAP)
            .delete("a1-page", &DeleteParams::default())
            .await?;
        site.api(CONFIG_MAP)
            .delete("a0", &DeleteParams::default())
            .await?;
        site.pass(30).await?;
        assert_eq!(
            Vec::from_iter(
                site.all(CONFIG_MAP)
                    .await?
                    .into_keys()
                    .filter(|name| name.starts_with('a'))
            ),
            ["a1", "a1-page"]
        );
        assert_eq!(site.all(SECRET).await?.len(), 2);
        let events = site.all(("events.k8s.io/v1", "Event")).await?;
        assert!(events.values().any(|event| event["reason"] == "MembersLeft"
            && text(event, "/note").contains("Secret shop/a0-key")));

        site.declare(&revision(2, 2, &rollout)).await?;
        site.until("/counts/failed", 0).await?;
        site.pass(5).await?;
        assert_eq!(
            Vec::from_iter(site.all(SECRET).await?.into_keys()),
            ["a0-key"]
        );
        site.stop().await?;
    }
    Ok(())
}
