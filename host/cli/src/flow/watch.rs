//! `configurator flow watch`: prints the steps of an object whenever they change.

use std::pin::pin;

use anyhow::{Result, bail};
use configurator_core::machine::phase::PhaseKind;
use configurator_core::request::ObjectRef;
use configurator_host::objects::describe_error;
use futures::StreamExt as _;
use kube::runtime::watcher::{Config, Error, Event};
use kube::runtime::{WatchStreamExt as _, watcher};

use super::render;
use super::target::Target;
use crate::escape::Escaped;
use crate::terminal::WAITING;

/// Prints the steps until the object reaches a terminal phase or disappears. Retries the watch unless the API denies access.
pub(super) async fn watch(target: &Target, key: &ObjectRef) -> Result<()> {
    target.get(key).await?;
    let config = Config::default().fields(&format!("metadata.name={}", key.name));
    let mut events = pin!(watcher(target.api(&key.namespace), config).default_backoff());
    let (mut last_text, mut is_listed) = (String::new(), false);
    while let Some(event) = events.next().await {
        match event {
            Ok(Event::Init) => is_listed = false,
            Ok(Event::InitApply(object) | Event::Apply(object)) => {
                is_listed = true;
                let text = render(target, &object).await?;
                if text != last_text {
                    anstream::println!("{text}");
                    last_text = text;
                }
                let state = target.state(&object).await?;
                let phase = target.mode.machine.phase(&state.phase);
                if phase.is_some_and(|phase| phase.kind == PhaseKind::Terminal) {
                    break;
                }
            }
            Ok(Event::InitDone) if is_listed => {}
            Ok(Event::InitDone | Event::Delete(_)) => {
                anstream::println!("{key} was deleted");
                break;
            }
            Err(error) => {
                let message = format!("cannot watch {key}: {}", Escaped(&describe_error(&error)));
                if is_denial(&error) {
                    bail!("{message}; check your credentials and permissions");
                }
                anstream::eprintln!("{WAITING}warning:{WAITING:#} {message}; retrying");
            }
        }
    }
    Ok(())
}

fn is_denial(error: &Error) -> bool {
    match error {
        Error::InitialListFailed(kube::Error::Api(status))
        | Error::WatchStartFailed(kube::Error::Api(status)) => matches!(status.code, 401 | 403),
        _ => false,
    }
}
