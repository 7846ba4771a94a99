//! The reason for a run.

use std::cell::RefCell;

use serde_json::{Value, json};

use crate::{Input, ObjectKey, WatchEvent};

/// The argument in which the host passes the trigger of each object.
const ARGUMENT: &str = "configurator.dev/triggers";

thread_local! {
    /// The argument of the current call. An [`Input`] has no private field that could hold it.
    static CURRENT: RefCell<Option<String>> = const { RefCell::new(None) };
}

/// The reason for a run. It is the same in all phases, rounds and retries of the run.
///
/// ```
/// use configurator_sdk::{FakeCluster, Trigger};
///
/// let tick = Trigger::Tick { time: "2026-01-31T08:00:00.000Z".to_owned() };
/// assert_eq!(FakeCluster::new().trigger(tick.clone()).build().trigger(), tick);
/// assert_eq!(FakeCluster::new().build().trigger(), Trigger::Change);
/// ```
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Trigger {
    /// The object was added, modified or deleted.
    Change,
    /// A time of `watch.schedule` has arrived.
    Tick {
        /// The scheduled time, such as `2026-01-31T08:00:00.000Z`.
        time: String,
    },
    /// A dependency, a related object or a member has changed.
    Dependency {
        /// The object, if the host knows it. Its name is empty if the host knows only the list.
        object: Option<ObjectKey>,
    },
    /// The last run has asked for this one.
    Requeue,
    /// Any other reason, such as the resync period.
    Resync,
}

impl Input {
    /// Returns the reason for the run. For a batch, returns the trigger of the first object.
    pub fn trigger(&self) -> Trigger {
        self.triggers()
            .into_iter()
            .next()
            .unwrap_or(Trigger::Change)
    }

    /// Returns the trigger for each of the [objects](Input::objects), in their order.
    pub fn triggers(&self) -> Vec<Trigger> {
        let passed = self.passed_triggers();
        let objects = self.objects().iter().enumerate();
        let triggers = objects.map(|(index, object)| match passed.get(index) {
            Some(trigger) => Trigger::from_json(trigger),
            None if object.event == WatchEvent::Resync => Trigger::Resync,
            None => Trigger::Change,
        });
        triggers.collect()
    }

    /// Returns the latest time of `watch.schedule` that the object has lived through, whatever has started the run.
    pub fn last_tick(&self) -> Option<String> {
        let passed = self.passed_triggers();
        let first = passed.first()?;
        let time = first.get("lastTick").or(first.get("time"))?;
        time.as_str().map(str::to_owned)
    }

    fn passed_triggers(&self) -> Vec<Value> {
        CURRENT.with_borrow(|current| {
            let text = self.arg_json(ARGUMENT).or(current.as_deref());
            serde_json::from_str(text.unwrap_or("[]")).unwrap_or_default()
        })
    }

    pub(crate) fn set_triggers(&mut self, triggers: &[Trigger]) {
        let triggers: Value = triggers.iter().map(Trigger::to_json).collect();
        self.pass_through_args.retain(|(name, _)| name != ARGUMENT);
        self.pass_through_args
            .push((ARGUMENT.to_owned(), triggers.to_string()));
    }
}

impl Trigger {
    /// Returns `change`, `tick`, `dependency`, `requeue` or `resync`.
    pub fn kind(&self) -> &'static str {
        match self {
            Trigger::Change => "change",
            Trigger::Tick { .. } => "tick",
            Trigger::Dependency { .. } => "dependency",
            Trigger::Requeue => "requeue",
            Trigger::Resync => "resync",
        }
    }

    fn from_json(trigger: &Value) -> Trigger {
        let text = |value: &Value, name: &str| {
            value
                .get(name)
                .and_then(Value::as_str)
                .unwrap_or_default()
                .to_owned()
        };
        match text(trigger, "kind").as_str() {
            "change" => Trigger::Change,
            "tick" => Trigger::Tick {
                time: text(trigger, "time"),
            },
            "dependency" => Trigger::Dependency {
                object: trigger.get("object").map(|key| ObjectKey {
                    group: text(key, "group"),
                    version: text(key, "version"),
                    plural: text(key, "plural"),
                    namespace: text(key, "namespace"),
                    name: text(key, "name"),
                }),
            },
            "requeue" => Trigger::Requeue,
            _ => Trigger::Resync,
        }
    }

    fn to_json(&self) -> Value {
        match self {
            Trigger::Tick { time } => json!({"kind": self.kind(), "time": time}),
            Trigger::Dependency { object: Some(key) } => json!({"kind": self.kind(), "object": {
                "group": key.group, "version": key.version, "plural": key.plural, "namespace": key.namespace, "name": key.name,
            }}),
            _ => json!({"kind": self.kind()}),
        }
    }
}

/// Calls a function with an input whose arguments no longer include the triggers.
pub fn with_triggers<T>(mut input: Input, function: impl FnOnce(&Input) -> T) -> T {
    let args = &mut input.pass_through_args;
    let index = args.iter().position(|(name, _)| name == ARGUMENT);
    CURRENT.set(index.map(|index| args.remove(index).1));
    let result = function(&input);
    // The allocator reclaims memory only when nothing is allocated.
    CURRENT.set(None);
    result
}
