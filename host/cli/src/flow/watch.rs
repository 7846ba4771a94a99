//! `configurator flow watch`: prints the steps of an object whenever they change.

use std::pin::pin;
use std::time::Duration;

use anyhow::{Result, bail};
use configurator_cluster::objects::describe_error;
use configurator_core::configurator::StateLocation;
use configurator_core::machine::phase::PhaseKind;
use configurator_core::request::ObjectRef;
use configurator_tasks::clock::{Clock as _, SystemClock};
use futures::StreamExt as _;
use kube::runtime::watcher::{Config, Error, Event};
use kube::runtime::{WatchStreamExt as _, watcher};
use tokio::sync::watch::Sender;

use super::render;
use super::target::Target;
use crate::configurators::doubts::Doubts;
use crate::escape::Escaped;
use crate::style::WAITING;

/// The interval between reads of a state in a ConfigMap. Such a state changes without an event for its object.
const POLL_INTERVAL: Duration = Duration::from_secs(1);
const HOSTS_INTERVAL: Duration = Duration::from_secs(5);

/// Prints the steps until the object reaches a terminal phase or disappears. Retries failed requests unless the API denies access.
pub(super) async fn watch(target: &Target, key: &ObjectRef, doubts: &Sender<Doubts>) -> Result<()> {
    let mut object = target.get(key).await?;
    let config = Config::default().fields(&format!("metadata.name={}", key.name));
    let mut events = pin!(watcher(target.api(&key.namespace), config).default_backoff());
    let is_polled = target.mode.location == StateLocation::ConfigMap;
    let (mut last_state, mut last_text, mut is_listed) = (None, String::new(), false);
    loop {
        tokio::select! {
            biased;
            event = events.next() => match event {
                Some(Ok(Event::Init)) => is_listed = false,
                Some(Ok(Event::InitApply(newer) | Event::Apply(newer))) => (object, is_listed) = (newer, true),
                Some(Ok(Event::InitDone)) if is_listed => {}
                Some(Ok(Event::InitDone | Event::Delete(_))) => {
                    outln!("{key} was deleted");
                    return Ok(());
                }
                Some(Err(Error::InitialListFailed(error) | Error::WatchStartFailed(error))) => warn_or_fail(key, &error)?,
                Some(Err(error)) => warn(key, &describe_error(&error)),
                None => return Ok(()),
            },
            () = SystemClock.sleep(POLL_INTERVAL), if is_polled => {}
        }
        let state = match target.state(&object).await {
            Ok(state) if last_state.as_ref() == Some(&state) => continue,
            Ok(state) => last_state.insert(state),
            Err(error) => {
                warn_or_fail(key, &error.downcast::<kube::Error>()?)?;
                continue;
            }
        };
        let text = doubts.borrow().tint(render(target, key, state));
        if text != last_text {
            out!("{text}\n");
            last_text = text;
        }
        let phase = target.mode.machine.phase(&state.phase);
        if crate::output::is_stdout_broken()
            || phase.is_some_and(|phase| phase.kind == PhaseKind::Terminal)
        {
            return Ok(());
        }
    }
}

/// Warns whenever the doubts about the hosts change, and never returns. A dead host causes no event.
pub(super) async fn watch_hosts(
    client: &kube::Client,
    configurator: &ObjectRef,
    shown: &Sender<Doubts>,
) {
    loop {
        SystemClock.sleep(HOSTS_INTERVAL).await;
        let doubts = Doubts::about(client, [configurator.clone()]).await;
        if doubts != *shown.borrow() {
            doubts.warn();
            shown.send_replace(doubts);
        }
    }
}

/// Fails if the API denied access, because a retry cannot help. Prints a warning for any other error.
fn warn_or_fail(key: &ObjectRef, error: &kube::Error) -> Result<()> {
    let reason = describe_error(error);
    if matches!(error, kube::Error::Api(status) if matches!(status.code, 401 | 403)) {
        bail!(
            "cannot watch {key}: {}; check your credentials and permissions",
            Escaped(&reason)
        );
    }
    warn(key, &reason);
    Ok(())
}

fn warn(key: &ObjectRef, reason: &str) {
    errln!(
        "{WAITING}warning:{WAITING:#} cannot watch {key}: {}; retrying",
        Escaped(reason)
    );
}
