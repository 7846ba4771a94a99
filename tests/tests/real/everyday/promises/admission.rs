//! A mutating webhook for the workloads on the embedded API.

use configurator_apiserver::{Admission, WebhookError, Webhooks};
use futures::future::BoxFuture;
use serde_json::{Value, json};

use super::dice::Dice;
use super::journal::Journal;

/// The prefix that [`Mutation::RewriteImage`] adds.
pub const MIRROR: &str = "mirror.example/";

#[derive(Debug, Clone, Copy)]
pub struct Policy {
    mutation: Mutation,
    on_create_only: bool,
}

#[derive(Debug, Clone, Copy)]
enum Mutation {
    RewriteImage,
    /// An item goes to the front of a list with keys.
    InjectContainer,
    /// An item goes into a list that the entry owns as a whole.
    InjectToleration,
    /// An annotation gets the time. The entry sets `deployed`, and omits `admitted`.
    Stamp(&'static str),
}

impl Policy {
    pub fn draw(dice: &Dice) -> Self {
        Self {
            mutation: dice.pick(&[
                Mutation::RewriteImage,
                Mutation::InjectContainer,
                Mutation::InjectToleration,
                Mutation::Stamp("deployed"),
                Mutation::Stamp("admitted"),
            ]),
            on_create_only: dice.one_in(2),
        }
    }
}

pub struct Webhook {
    pub policy: Policy,
    pub journal: Journal,
}

impl Webhooks for Webhook {
    fn admits(&self, _: &str, kind: &str) -> bool {
        ["Deployment", "Job"].contains(&kind)
    }

    fn admit<'a>(
        &'a self,
        write: &'a mut Admission<'_>,
    ) -> BoxFuture<'a, Result<(), WebhookError>> {
        Box::pin(async move {
            let Policy {
                mutation,
                on_create_only,
            } = self.policy;
            let applies = write.is_mutating && (write.old.is_none() || !on_create_only);
            let Some(object) = write.object.as_deref_mut().filter(|_| applies) else {
                return Ok(());
            };
            let template = &mut object["spec"]["template"];
            match mutation {
                Mutation::RewriteImage => {
                    for container in template["spec"]["containers"]
                        .as_array_mut()
                        .into_iter()
                        .flatten()
                    {
                        let image = container["image"].as_str().unwrap_or_default();
                        container["image"] =
                            json!(format!("{MIRROR}{}", image.trim_start_matches(MIRROR)));
                    }
                }
                Mutation::InjectContainer => inject(
                    &mut template["spec"]["containers"],
                    "name",
                    json!({"name": "proxy", "image": "proxy:1"}),
                ),
                Mutation::InjectToleration => inject(
                    &mut template["spec"]["tolerations"],
                    "key",
                    json!({"key": "spot", "operator": "Exists"}),
                ),
                Mutation::Stamp(key) => {
                    // The template of a Job is immutable, so nobody could write a Job if each write stamped it.
                    let target = if on_create_only { template } else { object };
                    target["metadata"]["annotations"][key] =
                        json!(self.journal.seconds().to_string());
                }
            }
            Ok(())
        })
    }

    fn convert(&self, _: &Value, _: &str) -> Result<Option<Value>, String> {
        Ok(None)
    }
}

fn inject(list: &mut Value, key: &str, item: Value) {
    if let Some(list) = list.as_array_mut()
        && list.iter().all(|other| other[key] != item[key])
    {
        list.insert(0, item);
    }
}
