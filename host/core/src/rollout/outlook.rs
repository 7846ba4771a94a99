//! The statuses that the cluster may give an object after a planned write. A plan shows them to the handler, to learn whether its next
//! writes depend on them.

use serde_json::{Value, json};

use crate::field::{at, text};
use crate::graph::data::is_custom;

/// What becomes of a written object.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Outlook {
    /// It completes, or becomes ready.
    Succeeds,
    /// It fails, or stays unready.
    Fails,
}

/// How well the host knows the statuses that an object can get.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Foresight {
    /// The write leaves its status as it is.
    Unaffected,
    /// The two outlooks cover what a handler can ask.
    Known,
    /// It is a new custom object, whose operator may report anything.
    Opaque,
}

/// An object after a planned write.
#[derive(Debug, Clone, Copy)]
pub struct Written<'a> {
    /// The API group.
    pub group: &'a str,
    /// The object, with the status that it had before.
    pub object: &'a Value,
    /// True if the plan creates it.
    pub is_new: bool,
    /// The values that the write replaces, each with its successor.
    pub replaced: &'a [(Value, Value)],
}

impl Written<'_> {
    /// Returns what the host can say about the object's next status.
    #[must_use]
    pub fn foresight(self) -> Foresight {
        match self.changes(true) {
            None => Foresight::Unaffected,
            Some(_) if self.is_new && is_custom(self.group) => Foresight::Opaque,
            Some(_) => Foresight::Known,
        }
    }

    /// Returns the object with the status of an outlook.
    #[must_use]
    pub fn with(self, outlook: Outlook) -> Value {
        let (mut object, succeeds) = (self.object.clone(), outlook == Outlook::Succeeds);
        let Some(changes) = self.changes(succeeds) else {
            return object;
        };
        // An operator often reports the version or the size that it has reached.
        if let Some(status) = object.get_mut("status").filter(|_| succeeds) {
            replace_values(status, self.replaced);
        }
        let generation = json!({"observedGeneration": at(&object, "/metadata/generation")});
        let mut status = object.get("status").cloned().unwrap_or_else(|| json!({}));
        assign(&mut status, &changes);
        assign(&mut status, &generation);
        assign(&mut object, &json!({"status": status}));
        let is_bound = succeeds && text(&object, "/kind") == "PersistentVolumeClaim";
        if let Some(Value::Object(spec)) = object.get_mut("spec").filter(|_| is_bound) {
            spec.entry("volumeName").or_insert("planned".into());
        }
        object
    }

    /// Returns the fields of the status that change.
    fn changes(self, succeeds: bool) -> Option<Value> {
        let (object, is_new) = (self.object, self.is_new);
        let count = |path: &str| at(object, path).and_then(Value::as_u64).unwrap_or(1);
        let ready = |wanted: u64| if succeeds { wanted } else { 0 };
        let either = |good: &'static str, bad: &'static str| if succeeds { good } else { bad };
        let conditions = |name: &str| json!([{"type": name, "status": either("True", "False")}]);
        Some(match (self.group, text(object, "/kind")) {
            ("batch", "Job") if is_new => json!({
                // A Job that does not succeed may still be running.
                "active": (!succeeds).then_some(1),
                either("succeeded", "failed"): count("/spec/completions"),
                "completionTime": at(object, "/metadata/creationTimestamp").filter(|_| succeeds),
                "conditions": [{"type": either("Complete", "Failed"), "status": "True"}],
            }),
            ("apps", "Deployment" | "StatefulSet" | "ReplicaSet") => {
                let wanted = count("/spec/replicas");
                json!({
                    "replicas": wanted, "updatedReplicas": ready(wanted), "currentReplicas": wanted,
                    "readyReplicas": ready(wanted), "availableReplicas": ready(wanted),
                    "currentRevision": either("planned", "earlier"), "updateRevision": "planned",
                    "conditions": conditions("Available"),
                })
            }
            ("apps", "DaemonSet") => {
                let wanted = count("/status/desiredNumberScheduled").max(1);
                json!({
                    "desiredNumberScheduled": wanted, "currentNumberScheduled": wanted,
                    "updatedNumberScheduled": ready(wanted), "numberReady": ready(wanted), "numberAvailable": ready(wanted),
                })
            }
            ("", "Pod") => {
                let ends = matches!(text(object, "/spec/restartPolicy"), "Never" | "OnFailure");
                let phase = either(if ends { "Succeeded" } else { "Running" }, "Failed");
                json!({"phase": phase, "podIP": "192.0.2.1", "conditions": conditions("Ready")})
            }
            ("", "PersistentVolumeClaim") => json!({
                "phase": either("Bound", "Pending"),
                "capacity": at(object, "/spec/resources/requests").filter(|_| succeeds),
            }),
            ("", "Service") if text(object, "/spec/type") != "LoadBalancer" => return None,
            ("", "Service") | ("networking.k8s.io", "Ingress")
                if at(object, "/status/loadBalancer/ingress").is_none() =>
            {
                let addresses = Vec::from_iter(succeeds.then(|| json!({"ip": "192.0.2.1"})));
                json!({"loadBalancer": {"ingress": addresses}})
            }
            (group, _) if is_custom(group) && (is_new || object.get("status").is_some()) => {
                let known = at(object, "/status/conditions").and_then(Value::as_array);
                let mut all = known.cloned().unwrap_or_default();
                all.retain(|it| text(it, "/type") != "Ready");
                all.push(json!({"type": "Ready", "status": either("True", "False")}));
                let generation = json!({"observedGeneration": at(object, "/metadata/generation")});
                (all.iter_mut()).for_each(|it| assign(it, &generation));
                json!({"conditions": all})
            }
            _ => return None,
        })
    }
}

/// Sets fields of an object. A null removes one.
fn assign(object: &mut Value, changes: &Value) {
    if let (Value::Object(fields), Value::Object(changes)) = (object, changes) {
        fields.extend(changes.clone());
        fields.retain(|name, value| !value.is_null() || !changes.contains_key(name));
    }
}

fn replace_values(value: &mut Value, replaced: &[(Value, Value)]) {
    match value {
        Value::Array(items) => (items.iter_mut()).for_each(|it| replace_values(it, replaced)),
        Value::Object(fields) => (fields.values_mut()).for_each(|it| replace_values(it, replaced)),
        _ => {
            if let Some((_, after)) = replaced.iter().find(|(before, _)| before == value) {
                value.clone_from(after);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::graph::health::health;
    use crate::graph::observation::Health;

    #[test]
    fn the_two_outlooks_differ_in_their_health() {
        for (group, kind) in [
            ("batch", "Job"),
            ("apps", "Deployment"),
            ("apps", "StatefulSet"),
            ("apps", "DaemonSet"),
            ("", "Pod"),
            ("", "PersistentVolumeClaim"),
            ("example.com", "Database"),
        ] {
            let version = format!("{group}/v1");
            let object = json!({
                "apiVersion": version.trim_start_matches('/'), "kind": kind, "metadata": {"generation": 1}, "spec": {"replicas": 2},
            });
            let written = Written {
                group,
                object: &object,
                is_new: true,
                replaced: &[],
            };
            let is_ready = |outlook| health(&written.with(outlook), false) == Health::Ready;
            assert!(is_ready(Outlook::Succeeds), "{kind}");
            assert!(!is_ready(Outlook::Fails), "{kind}");
        }
    }

    #[test]
    fn a_custom_object_reports_its_new_version_only_if_it_succeeds() {
        let object =
            json!({"kind": "Database", "spec": {"version": "2"}, "status": {"version": "1"}});
        let written = Written {
            group: "example.com",
            object: &object,
            is_new: false,
            replaced: &[(json!("1"), json!("2"))],
        };
        let version = |outlook| written.with(outlook)["status"]["version"].take();
        assert_eq!([Outlook::Succeeds, Outlook::Fails].map(version), ["2", "1"]);
        assert_eq!(written.foresight(), Foresight::Known);
    }
}
