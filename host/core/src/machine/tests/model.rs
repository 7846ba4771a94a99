//! Compares the engine with a simple, slow specification. The specification stores leaves by path and recomputes everything else on demand.

use proptest::prelude::*;
use proptest::test_runner::{Config, RngAlgorithm, TestRng, TestRunner};

use serde_json::json;

use super::*;
use crate::document::Document;
use crate::handler::{Cause, Signal};
use crate::machine::memento::Memento;
use crate::machine::phase::{ErrorCode, Remedy};
use crate::machine::state::Seen;
use crate::request::ObjectKey;

/// The number of machines and event histories to compare.
const CASES: u32 = 100_000;
/// The fixed random seed. Each half of the cases uses a different last byte.
const SEED: &[u8; 32] = b"phases, trees, flows and orders.";

/// The specification's name for the approval signal, which carries data.
const APPROVAL: &str = "approval";

// ---- The specification ----

#[derive(Clone, Default)]
struct Leaf {
    done: bool,
    failed: bool,
    fatal: bool,
    skipped: bool,
    entry: u32,
    failures: u32,
    started_at: Option<Timestamp>,
    activity: Activity,
    is_sent: bool,
    signal: Option<String>,
    /// The version of the object that the leaf last saw.
    seen: Option<u8>,
    /// The code that is being remedied.
    remedy: Option<&'static str>,
    /// The number of times that the leaf's remedy has run.
    remedies: u32,
    /// The number of the remedy's entry.
    remedy_entry: u32,
}

#[derive(Clone, Default, PartialEq, Debug)]
enum Activity {
    #[default]
    Idle,
    Ready(&'static str),
    Running,
    Due(Timestamp, &'static str),
    Waiting(Option<Timestamp>, Vec<String>, bool),
}

/// The state of a composite node, apart from its leaves.
#[derive(Clone, Default)]
struct Group {
    started_at: Option<Timestamp>,
    is_broken: bool,
    is_skipped: bool,
}

#[derive(Clone, Default)]
struct Spec {
    phase: String,
    leaves: BTreeMap<String, Leaf>,
    groups: BTreeMap<String, Group>,
    unfinished: Option<String>,
    then: Option<String>,
    halted: bool,
    interrupted: bool,
    next: Option<String>,
    marked: bool,
    signals: Vec<String>,
    commands: Vec<String>,
    checking: Option<usize>,
    /// The entries that the last event started, as (path, entry, attempt, cause).
    entered: Vec<(String, u32, u32, String)>,
    transitions: usize,
}

impl Spec {
    fn leaf(&self, path: &str) -> Leaf {
        self.leaves.get(path).cloned().unwrap_or_default()
    }

    fn group(&self, path: &str) -> Group {
        self.groups.get(path).cloned().unwrap_or_default()
    }

    fn done(&self, node: &Node, path: &str) -> bool {
        if node.is_leaf() {
            return self.leaf(path).done;
        }
        let group = self.group(path);
        let is_child_done = |child: &Node| self.done(child, &format!("{path}/{}", child.name));
        group.is_broken
            || group.is_skipped
            || (group.started_at.is_some() && node.children().iter().all(is_child_done))
    }

    fn any(&self, node: &Node, path: &str, predicate: fn(&Leaf) -> bool) -> bool {
        if node.is_leaf() {
            return predicate(&self.leaf(path));
        }
        let group = self.group(path);
        let any = |child: &Node| self.any(child, &format!("{path}/{}", child.name), predicate);
        group.is_broken || (!group.is_skipped && node.children().iter().any(any))
    }

    fn failed(&self, node: &Node, path: &str) -> bool {
        self.any(node, path, |leaf| leaf.failed)
    }

    fn fatal(&self, node: &Node, path: &str) -> bool {
        self.any(node, path, |leaf| leaf.fatal)
    }

    fn is_finished(&self, node: &Node, path: &str) -> bool {
        self.done(node, path) || self.fatal(node, path)
    }

    fn has_succeeded(&self, node: &Node, path: &str) -> bool {
        self.done(node, path) && !self.failed(node, path)
    }

    /// Collects all nodes with their paths, from the top down.
    fn nodes<'m>(node: &'m Node, path: &str, all: &mut Vec<(String, &'m Node)>) {
        all.push((path.to_owned(), node));
        for child in node.children() {
            Self::nodes(child, &format!("{path}/{}", child.name), all);
        }
    }

    fn all<'m>(machine: &'m Machine, phase: &str) -> Vec<(String, &'m Node)> {
        let mut all = Vec::new();
        if let Some(tree) = machine.tree(phase) {
            Self::nodes(tree, phase, &mut all);
        }
        all
    }

    fn leaves_of(machine: &Machine, phase: &str) -> Vec<String> {
        let all = Self::all(machine, phase).into_iter();
        all.filter(|(_, node)| node.is_leaf())
            .map(|(path, _)| path)
            .collect()
    }

    fn forget(&mut self, root: &str) {
        let prefix = format!("{root}/");
        self.leaves
            .retain(|path, _| path != root && !path.starts_with(&prefix));
        self.groups
            .retain(|path, _| path != root && !path.starts_with(&prefix));
    }

    /// Cancels these leaves, permanently or until `until`.
    fn cancel(&mut self, paths: &[String], until: Option<Timestamp>) {
        for path in paths {
            let Some(leaf) = self.leaves.get_mut(path) else {
                continue;
            };
            let cause = match &leaf.activity {
                Activity::Idle => continue,
                Activity::Running if leaf.is_sent => continue,
                Activity::Ready(cause) | Activity::Due(_, cause) => cause,
                Activity::Running | Activity::Waiting(..) => "retry",
            };
            leaf.activity = match until {
                Some(at) => Activity::Due(at, cause),
                None => Activity::Idle,
            };
        }
    }

    fn is_sent(&self, paths: &[String]) -> bool {
        let mut leaves = paths.iter().map(|path| self.leaf(path));
        leaves.any(|leaf| leaf.activity == Activity::Running && leaf.is_sent)
    }

    fn clear_failure(leaf: &mut Leaf) {
        leaf.failed = false;
        leaf.fatal = false;
        leaf.failures = 0;
        leaf.signal = None;
    }

    fn fail_permanently(leaf: &mut Leaf) {
        leaf.done = true;
        leaf.failed = true;
        leaf.fatal = true;
        leaf.activity = Activity::Idle;
    }

    fn settle(&mut self, machine: &Machine, now: Timestamp) {
        loop {
            let Some(phase) = machine.phase(&self.phase) else {
                return;
            };
            let PhaseKind::Active {
                tree,
                on_done,
                on_error,
            } = &phase.kind
            else {
                return;
            };
            if self.halted {
                return;
            }
            let path = self.phase.clone();
            let fatal = tree.as_ref().is_none_or(|tree| self.fatal(tree, &path));
            let has_succeeded = tree
                .as_ref()
                .is_some_and(|tree| self.has_succeeded(tree, &path));
            if self.next.is_some() || self.interrupted || fatal {
                let leaves = Self::leaves_of(machine, &path);
                self.cancel(&leaves, None);
                if leaves
                    .iter()
                    .any(|path| self.leaf(path).activity == Activity::Running)
                {
                    return;
                }
                let is_named = self.next.is_some();
                let to = match self.next.take() {
                    Some(next) => Some(next),
                    None => on_error.clone(),
                };
                self.interrupted = false;
                if is_named {
                    if self.unfinished.as_ref() == Some(&path) {
                        self.unfinished = None;
                    }
                    self.idle(machine, &path);
                } else {
                    let before = self.unfinished.replace(path.clone());
                    if let Some(before) = before.filter(|before| *before != path) {
                        self.idle(machine, &before);
                    }
                }
                if !self.follow(machine, to, now) {
                    return;
                }
            } else if has_succeeded {
                if self.unfinished.as_ref() == Some(&path) {
                    self.unfinished = None;
                }
                self.idle(machine, &path);
                let to = self.then.take().or_else(|| on_done.clone());
                if !self.follow(machine, to, now) {
                    return;
                }
            } else {
                let tree = tree.as_ref().unwrap();
                if !self.enter_ready_leaves(tree, &path, now) {
                    return;
                }
            }
        }
    }

    fn idle(&mut self, machine: &Machine, phase: &str) {
        for path in Self::leaves_of(machine, phase) {
            if let Some(leaf) = self.leaves.get_mut(&path) {
                leaf.activity = Activity::Idle;
                leaf.remedy = None;
            }
        }
    }

    /// Enters the leaves that are ready. Returns whether it found an empty composite node.
    fn enter_ready_leaves(&mut self, node: &Node, path: &str, now: Timestamp) -> bool {
        if self.is_finished(node, path) {
            return false;
        }
        if node.is_leaf() {
            let leaf = self.leaves.entry(path.to_owned()).or_default();
            let cause = match &leaf.activity {
                Activity::Idle if leaf.started_at.is_some() => "retry",
                Activity::Idle => "entered",
                Activity::Ready(cause) => cause,
                _ => return false,
            };
            let cause = match &leaf.signal {
                Some(signal) if leaf.remedy.is_none() => format!("signal {signal}"),
                _ => cause.to_owned(),
            };
            leaf.started_at.get_or_insert(now);
            leaf.entry = leaf.entry.max(1);
            leaf.activity = Activity::Running;
            leaf.is_sent = false;
            let entry = match leaf.remedy {
                Some(_) => leaf.remedy_entry,
                None => leaf.entry,
            };
            let entered = (path.to_owned(), entry, leaf.failures + 1, cause);
            self.entered.push(entered);
            return false;
        }
        let group = self.groups.entry(path.to_owned()).or_default();
        group.started_at.get_or_insert(now);
        if node.children().is_empty() {
            group.is_broken = true;
            return true;
        }
        for child in node.children() {
            let path = format!("{path}/{}", child.name);
            if self.enter_ready_leaves(child, &path, now) {
                return true;
            }
            if !node.is_parallel() && !self.has_succeeded(child, &path) {
                return false;
            }
        }
        false
    }

    fn follow(&mut self, machine: &Machine, to: Option<String>, now: Timestamp) -> bool {
        match to {
            Some(to) => self.enter(machine, &to, now),
            None => {
                self.halted = true;
                false
            }
        }
    }

    fn enter(&mut self, machine: &Machine, to: &str, now: Timestamp) -> bool {
        let flow = |phase: &str| machine.tree(phase).and_then(Node::flow);
        let other = self.unfinished.clone().filter(|phase| phase != to);
        if let (Some(new), Some(phase)) = (flow(to), other)
            && flow(&phase).is_some()
        {
            match new.when_unfinished {
                WhenUnfinished::Finish => {
                    self.then = Some(to.to_owned());
                    self.reopen(machine, &phase, None, now);
                    return self.go_to(machine, &phase);
                }
                WhenUnfinished::Cancel => {
                    self.idle(machine, &phase);
                    self.unfinished = None;
                }
                WhenUnfinished::Refuse => {
                    self.halted = machine.tree(&self.phase).is_some();
                    return false;
                }
            }
        }
        self.forget(to);
        if self.unfinished.as_deref() == Some(to) {
            self.unfinished = None;
        }
        self.go_to(machine, to)
    }

    fn go_to(&mut self, machine: &Machine, to: &str) -> bool {
        self.phase = to.to_owned();
        self.halted = false;
        self.interrupted = false;
        self.next = None;
        self.checking = None;
        self.transitions += 1;
        if self.transitions > machine.phases.len() + 1 {
            self.halted = true;
            return false;
        }
        match &machine.phase(to).unwrap().kind {
            PhaseKind::Active { .. } => true,
            PhaseKind::Stable(checks) => {
                self.checking = (!checks.is_empty()).then_some(0);
                false
            }
            PhaseKind::Terminal => {
                if let Some(phase) = self.unfinished.take() {
                    self.idle(machine, &phase);
                }
                self.then = None;
                self.signals.clear();
                false
            }
        }
    }

    fn reopen(
        &mut self,
        machine: &Machine,
        phase: &str,
        from: Option<RecoverFrom>,
        now: Timestamp,
    ) {
        let Some(tree) = machine.tree(phase) else {
            return;
        };
        if from == Some(RecoverFrom::FirstStep) && tree.flow().is_none() {
            self.forget(phase);
        }
        for (path, node) in Self::all(machine, phase) {
            if self.has_succeeded(node, &path) {
                continue;
            }
            // The descendants of a successful node stay unchanged.
            let ancestors: Vec<(String, &Node)> = Self::all(machine, phase)
                .into_iter()
                .filter(|(ancestor, _)| path.starts_with(&format!("{ancestor}/")))
                .collect();
            if ancestors
                .iter()
                .any(|(ancestor, node)| self.has_succeeded(node, ancestor))
            {
                continue;
            }
            if let Some(leaf) = self.leaves.get_mut(&path)
                && leaf.started_at.is_some()
            {
                Self::clear_failure(leaf);
                leaf.done = false;
                leaf.started_at = Some(now);
                leaf.activity = Activity::Idle;
                leaf.remedy = None;
                leaf.remedies = 0;
            }
            if let Some(group) = self.groups.get_mut(&path)
                && group.started_at.is_some()
            {
                group.started_at = Some(now);
                group.is_broken = false;
                if let NodeKind::Flow(flow) = &node.kind
                    && from.unwrap_or(flow.recover_from) == RecoverFrom::FirstStep
                {
                    let group = self.groups.remove(&path).unwrap();
                    self.forget(&path);
                    self.groups.insert(path, group);
                }
            }
        }
    }

    fn is_active(&self, machine: &Machine) -> bool {
        let kind = machine.phase(&self.phase).map(|phase| &phase.kind);
        matches!(kind, Some(PhaseKind::Active { .. }))
    }

    fn restart_checks(&mut self, machine: &Machine) {
        if let Some(phase) = machine.phase(&self.phase)
            && let PhaseKind::Stable(checks) = &phase.kind
        {
            self.checking = (!checks.is_empty()).then_some(0);
        }
    }

    fn observed(&mut self, machine: &Machine, is_changed: bool, is_marked: bool, now: Timestamp) {
        let is_new = is_marked && !self.marked;
        self.marked = is_marked;
        if self.phase.is_empty() {
            self.go_to(machine, &machine.initial);
        }
        self.restart_checks(machine);
        if !self.is_active(machine) {
            return;
        }
        self.interrupted |= is_new && !self.halted;
        if is_changed {
            for path in Self::leaves_of(machine, &self.phase.clone()) {
                if let Some(leaf) = self.leaves.get_mut(&path) {
                    leaf.activity = match std::mem::take(&mut leaf.activity) {
                        Activity::Due(_, cause) => Activity::Ready(cause),
                        Activity::Waiting(None, signals, false) if signals.is_empty() => {
                            Activity::Ready("again")
                        }
                        other => other,
                    };
                }
            }
        }
        self.settle(machine, now);
    }

    fn recovered(&mut self, machine: &Machine, now: Timestamp) {
        for path in Self::leaves_of(machine, &self.phase.clone()) {
            if let Some(leaf) = self.leaves.get_mut(&path)
                && leaf.activity == Activity::Running
            {
                leaf.activity = Activity::Ready("recovered");
                if leaf.is_sent {
                    Self::fail_permanently(leaf);
                }
            }
        }
        if self.checking.is_some() {
            return self.restart_checks(machine);
        }
        self.settle(machine, now);
    }

    /// Returns whether the leaf is entered again.
    fn renewed(&mut self, machine: &Machine, path: &str, now: Timestamp) -> bool {
        let leaf = self.leaves.get_mut(path).unwrap();
        let is_dropped = !leaf.is_sent;
        if is_dropped {
            leaf.activity = Activity::Ready("recovered");
        }
        self.settle(machine, now);
        is_dropped
    }

    fn tick(&mut self, machine: &Machine, now: Timestamp) {
        if self.halted {
            return;
        }
        let phase = self.phase.clone();
        let all = Self::all(machine, &phase);
        // All overdue nodes time out at the same instant.
        let before = self.clone();
        for (path, node) in &all {
            let is_below = |ancestor: &String| path.starts_with(&format!("{ancestor}/"));
            let has_finished_ancestor = all.iter().any(|(ancestor, node)| {
                is_below(ancestor)
                    && (before.is_finished(node, ancestor) || self.group(ancestor).is_broken)
            });
            if has_finished_ancestor || before.is_finished(node, path) {
                continue;
            }
            let started_at = match node.is_leaf() {
                true => self.leaf(path).started_at,
                false => self.group(path).started_at,
            };
            if let (Some(started_at), Some(timeout)) = (started_at, node.timeout)
                && started_at.after(timeout) <= now
            {
                if node.is_leaf() {
                    Self::fail_permanently(self.leaves.get_mut(path).unwrap());
                } else {
                    let descendants: Vec<String> = all
                        .iter()
                        .map(|(other, _)| other.clone())
                        .filter(|other| other.starts_with(&format!("{path}/")))
                        .collect();
                    self.cancel(&descendants, None);
                    self.groups.get_mut(path).unwrap().is_broken = true;
                }
                continue;
            }
            if let Some(leaf) = self.leaves.get_mut(path) {
                leaf.activity = match std::mem::take(&mut leaf.activity) {
                    Activity::Due(at, cause) if at <= now => Activity::Ready(cause),
                    Activity::Waiting(Some(until), ..) if until <= now => Activity::Ready("timer"),
                    other => other,
                };
            }
        }
        self.settle(machine, now);
    }

    fn wake(
        &mut self,
        machine: &Machine,
        matches: impl Fn(&Activity) -> bool,
        cause: &'static str,
        signal: Option<&str>,
    ) -> bool {
        let mut is_delivered = false;
        for path in Self::leaves_of(machine, &self.phase.clone()) {
            if let Some(leaf) = self.leaves.get_mut(&path)
                && matches(&leaf.activity)
            {
                leaf.activity = Activity::Ready(cause);
                if signal.is_some() {
                    leaf.signal = signal.map(str::to_owned);
                }
                is_delivered = true;
            }
        }
        is_delivered
    }

    fn changed(&mut self, machine: &Machine, version: u8) {
        for path in Self::leaves_of(machine, &self.phase.clone()) {
            if let Some(leaf) = self.leaves.get_mut(&path)
                && matches!(leaf.activity, Activity::Waiting(_, _, true))
                && leaf.seen != Some(version)
            {
                leaf.seen = Some(version);
                leaf.activity = Activity::Ready("changed");
            }
        }
    }

    fn ended(&mut self, machine: &Machine, path: &str, end: &Ending, now: Timestamp) {
        let Some(leaf) = self
            .leaves
            .get(path)
            .filter(|leaf| leaf.activity == Activity::Running)
        else {
            return;
        };
        let is_sent = leaf.is_sent;
        // The nearest node with a setting determines the setting of the leaf.
        let mut retry = NodeRetry::default();
        let mut is_once = false;
        for (ancestor, node) in Self::all(machine, &self.phase) {
            if path == ancestor || path.starts_with(&format!("{ancestor}/")) {
                retry.threshold = node.retry.threshold.or(retry.threshold);
                retry.delay = node.retry.delay.or(retry.delay);
                is_once = matches!(node.kind, NodeKind::Leaf { once: true, .. });
            }
        }
        let leaf = self.leaves.get_mut(path).unwrap();
        match end {
            Ending::Done(next) if leaf.remedy.is_some() => {
                leaf.remedy = None;
                leaf.failures = 0;
                leaf.activity = Activity::Ready("retry");
                self.next = self.next.take().or(next.clone());
            }
            Ending::Done(next) => {
                Self::clear_failure(leaf);
                leaf.done = true;
                leaf.seen = None;
                leaf.activity = Activity::Idle;
                self.next = self.next.take().or(next.clone());
            }
            Ending::Again(after) => {
                if leaf.remedy.is_some() {
                    leaf.remedy_entry += 1;
                } else {
                    Self::clear_failure(leaf);
                    leaf.entry += 1;
                }
                leaf.activity = match after {
                    0 => Activity::Ready("again"),
                    after => Activity::Due(now.after(Duration::from_secs(*after)), "again"),
                };
            }
            Ending::Wait(after, signal, is_for_object) => {
                if leaf.remedy.is_some() {
                    leaf.remedy_entry += 1;
                } else {
                    Self::clear_failure(leaf);
                    leaf.entry += 1;
                }
                leaf.seen = leaf.seen.filter(|_| *is_for_object);
                let early = self
                    .signals
                    .iter()
                    .position(|known| Some(known) == signal.as_ref());
                leaf.activity = match early {
                    Some(index) => {
                        leaf.signal = Some(self.signals.remove(index));
                        Activity::Ready("again")
                    }
                    None => Activity::Waiting(
                        after.map(|after| now.after(Duration::from_secs(after))),
                        signal.iter().cloned().collect(),
                        *is_for_object,
                    ),
                };
            }
            Ending::Failed {
                is_unknown: true, ..
            } => Self::fail_permanently(leaf),
            Ending::Failed { is_fatal, code, .. } => {
                let delay = retry.delay.unwrap_or(machine.requeue_after);
                let later = Activity::Due(now.after(delay), "retry");
                let remedied = leaf.remedy.take();
                let is_sent_once = is_once && is_sent;
                leaf.failed = true;
                leaf.activity = Activity::Idle;
                leaf.failures += u32::from(remedied.is_none());
                let is_exhausted = retry
                    .threshold
                    .is_some_and(|threshold| leaf.failures >= threshold);
                match remedied.or(*code) {
                    Some("fixable") if leaf.remedies < 2 && !is_sent_once => {
                        leaf.remedy = Some("fixable");
                        leaf.remedies += 1;
                        leaf.remedy_entry = 1;
                        leaf.activity = match remedied {
                            None => Activity::Ready("retry"),
                            Some(_) => later,
                        };
                    }
                    Some(_) => Self::fail_permanently(leaf),
                    None if *is_fatal || is_exhausted || is_sent_once => {
                        Self::fail_permanently(leaf)
                    }
                    None => {
                        let leaves = Self::leaves_of(machine, &self.phase);
                        self.cancel(&leaves, Some(now.after(delay)));
                        self.leaves.get_mut(path).unwrap().activity = later;
                    }
                }
            }
        }
        self.settle(machine, now);
    }

    fn command(&mut self, machine: &Machine, uid: &str, verb: &Verb, now: Timestamp) {
        if self.commands.iter().any(|known| known == uid) {
            return;
        }
        self.commands.push(uid.to_owned());
        let phase = self.phase.clone();
        let is_under_way = self.is_active(machine) && !self.halted;
        match verb {
            Verb::Cancel if is_under_way => {
                self.interrupted = true;
                self.settle(machine, now);
            }
            Verb::Resume(from) if !is_under_way => {
                if let Some(unfinished) = self.unfinished.clone() {
                    self.reopen(machine, &unfinished, *from, now);
                    self.unfinished = None;
                    if self.go_to(machine, &unfinished) {
                        self.settle(machine, now);
                    }
                }
            }
            Verb::Cancel | Verb::Resume(_) => {}
            Verb::Restart => {
                let restart_phase = match machine.phase(&phase).map(|phase| &phase.kind) {
                    Some(PhaseKind::Active { .. }) => Some(phase.clone()),
                    Some(PhaseKind::Terminal) => Some(machine.initial.clone()),
                    None if phase.is_empty() => Some(machine.initial.clone()),
                    _ => self.unfinished.clone(),
                };
                let Some(restart_phase) = restart_phase else {
                    return;
                };
                let leaves = Self::leaves_of(machine, &phase);
                if self.is_sent(&leaves) {
                    return;
                }
                self.cancel(&leaves, None);
                self.forget(&restart_phase);
                if self.unfinished.as_ref() == Some(&restart_phase) {
                    self.unfinished = None;
                }
                if self.go_to(machine, &restart_phase) {
                    self.settle(machine, now);
                }
            }
            Verb::Approve => {
                let matches = |activity: &Activity| matches!(activity, Activity::Waiting(_, signals, _) if signals.iter().any(|name| name == APPROVED));
                if self.wake(machine, matches, "again", Some(APPROVAL)) {
                    self.settle(machine, now);
                }
            }
            Verb::Signal(signal) => {
                let name = &signal.name;
                let matches = |activity: &Activity| matches!(activity, Activity::Waiting(_, signals, _) if signals.contains(name));
                if !self.wake(machine, matches, "again", Some(name)) {
                    self.signals.push(name.clone());
                }
                self.settle(machine, now);
            }
            Verb::Skip { node: path, .. } => self.skip(machine, path, now),
        }
    }

    fn skip(&mut self, machine: &Machine, path: &str, now: Timestamp) {
        let phase = path.split('/').next().unwrap();
        let is_current = phase == self.phase;
        if !is_current && self.unfinished.as_deref() != Some(phase) {
            return;
        }
        let all = Self::all(machine, phase);
        let Some((_, node)) = all.iter().find(|(other, _)| other == path) else {
            return;
        };
        for (ancestor, _) in &all {
            if path.starts_with(&format!("{ancestor}/")) {
                let group = self.groups.entry(ancestor.clone()).or_default();
                group.started_at.get_or_insert(now);
            }
        }
        if self.has_succeeded(node, path) {
            return;
        }
        let subtree: Vec<String> = all
            .iter()
            .map(|(other, _)| other.clone())
            .filter(|other| other == path || other.starts_with(&format!("{path}/")))
            .collect();
        if self.is_sent(&subtree) {
            return;
        }
        self.cancel(&subtree, None);
        if node.is_leaf() {
            let leaf = self.leaves.entry(path.to_owned()).or_default();
            Self::clear_failure(leaf);
            leaf.done = true;
            leaf.skipped = true;
        } else {
            let group = self.groups.entry(path.to_owned()).or_default();
            group.is_skipped = true;
            group.is_broken = false;
        }
        if is_current {
            self.settle(machine, now);
        }
    }
}

// ---- The comparison ----

#[derive(Debug, Clone)]
enum Ending {
    Done(Option<String>),
    Again(u64),
    Wait(Option<u64>, Option<String>, bool),
    Failed {
        is_fatal: bool,
        is_unknown: bool,
        code: Option<&'static str>,
    },
}

impl Ending {
    fn to_end(&self) -> EntryResult {
        match self {
            Self::Done(next) => EntryResult::Output(Box::new(LeafOutput {
                next: next.clone(),
                ..LeafOutput::default()
            })),
            Self::Again(after) => again(*after),
            Self::Wait(after, signal, is_for_object) => ended_with(Outcome::Wait(Wake {
                after: after.map(Duration::from_secs),
                signals: signal.iter().cloned().collect(),
                objects: is_for_object.then(object).into_iter().collect(),
            })),
            Self::Failed {
                is_fatal,
                is_unknown,
                code,
            } => EntryResult::Failed(LeafFailure {
                error: NodeError {
                    message: "no".into(),
                    code: code.map(str::to_owned),
                },
                is_fatal: *is_fatal,
                is_unknown: *is_unknown,
                retry_after: None,
            }),
        }
    }
}

fn object() -> ObjectKey {
    ObjectKey {
        group: String::new(),
        version: "v1".into(),
        plural: "pods".into(),
        namespace: "shop".into(),
        name: "web".into(),
    }
}

const PHASES: [&str; 3] = ["P0", "P1", "P2"];

/// The random bytes that drive the generator. Once they run out, it picks the simplest option.
struct Bytes<'a>(&'a [u8]);

impl Bytes<'_> {
    fn next(&mut self, limit: u8) -> u8 {
        let (first, rest) = self.0.split_first().unwrap_or((&0, &[]));
        self.0 = rest;
        first % limit
    }

    fn node(&mut self, name: String, depth: u8) -> Node {
        let kind = match self.next(if depth == 0 { 3 } else { 9 }) {
            0 | 1 => NodeKind::Leaf {
                handler: name.as_str().into(),
                once: false,
            },
            2 => NodeKind::Leaf {
                handler: name.as_str().into(),
                once: true,
            },
            kind => {
                let count = match self.next(12) {
                    0 => 0,
                    count => 1 + count % 3,
                };
                let children = (0..count)
                    .map(|number| self.node(format!("n{number}"), depth - 1))
                    .collect();
                match kind {
                    3 | 4 => NodeKind::Serial(children),
                    5..=7 => NodeKind::Parallel(children),
                    _ => NodeKind::Flow(Arc::new(Flow {
                        name: format!("flow-{name}"),
                        recover_from: match self.next(2) {
                            0 => RecoverFrom::FailedStep,
                            _ => RecoverFrom::FirstStep,
                        },
                        when_unfinished: match self.next(3) {
                            0 => WhenUnfinished::Finish,
                            1 => WhenUnfinished::Cancel,
                            _ => WhenUnfinished::Refuse,
                        },
                        steps: children,
                    })),
                }
            }
        };
        let threshold = Some(u32::from(self.next(6))).filter(|limit| (1..=3).contains(limit));
        let delay = Some(u64::from(self.next(8))).filter(|delay| (1..=3).contains(delay));
        let timeout = Some(u64::from(self.next(16))).filter(|span| (1..=3).contains(span));
        Node {
            timeout: timeout.map(|span| Duration::from_secs(10 * span)),
            ..with_retry(Node::new(name, kind), threshold, delay)
        }
    }

    fn machine(&mut self) -> Machine {
        let to = |bytes: &mut Self| match bytes.next(7) {
            0 => "",
            1 => "P0",
            2 => "P1",
            3 => "P2",
            4 => "End",
            _ => "Rest",
        };
        let mut phases = Vec::new();
        for name in PHASES {
            let tree = match self.next(20) {
                1 => None,
                _ => Some(self.node(name.to_owned(), 3)),
            };
            let (on_done, on_error) = (to(self), to(self));
            phases.push(active(name, tree, on_done, on_error));
        }
        phases.push(stable("Rest", &[("0", "P1"), ("1", "P2")]));
        phases.push(terminal("End"));
        let code = |name: &str, remedy| {
            let guidance = String::new();
            (name.to_owned(), ErrorCode { guidance, remedy })
        };
        let fix = Remedy::Handler {
            handler: "fix".into(),
            attempts: 2,
        };
        let mut machine = machine(phases);
        machine.requeue_after = Duration::from_secs(7);
        machine.error_codes = [code("by hand", Remedy::Manual), code("fixable", fix)].into();
        machine
    }
}

/// The engine, the specification, and a snapshot of both from when the state was last stored.
struct Comparison {
    machine: Machine,
    harness: Harness,
    spec: Spec,
    stored: (State, Spec),
    commands: usize,
}

impl Comparison {
    fn new(machine: Machine) -> Self {
        Self {
            harness: Harness::new(machine.clone()),
            machine,
            spec: Spec::default(),
            stored: (State::default(), Spec::default()),
            commands: 0,
        }
    }

    /// Applies the event that the three bytes select.
    fn apply_event(&mut self, [kind, target, variant]: [u8; 3]) {
        let machine = self.machine.clone();
        let before = self.harness.stored;
        let running: Vec<String> = self.harness.running.keys().cloned().collect();
        let some_running = running
            .get(usize::from(target) % running.len().max(1))
            .cloned();
        self.spec.entered.clear();
        self.spec.transitions = 0;
        self.harness.log.clear();
        let name = ["s0", "s1", APPROVED][usize::from(target % 3)].to_owned();
        let now = self.harness.now;
        match kind % 16 {
            0..=6 if some_running.is_some() => {
                let path = some_running.unwrap();
                let ending = match variant % 16 {
                    0..=5 => Ending::Done(None),
                    6 => Ending::Done(Some("P2".into())),
                    7 => Ending::Again(0),
                    8 => Ending::Again(5),
                    9 => Ending::Wait(None, Some(name), false),
                    10 => Ending::Wait(Some(9), None, true),
                    11 => Ending::Wait(None, None, false),
                    12 => Ending::Failed {
                        is_fatal: variant > 128,
                        is_unknown: false,
                        code: Some(if variant > 192 { "by hand" } else { "fixable" }),
                    },
                    13 | 14 => Ending::Failed {
                        is_fatal: variant > 208,
                        is_unknown: false,
                        code: None,
                    },
                    _ => Ending::Failed {
                        is_fatal: false,
                        is_unknown: variant > 128,
                        code: None,
                    },
                };
                self.spec.ended(&machine, &path, &ending, now);
                self.harness.end(&path, ending.to_end());
            }
            7 if variant % 3 == 0 && some_running.is_some() => {
                let path = some_running.unwrap();
                let token = self.harness.running[&path].token;
                if self.spec.renewed(&machine, &path, now) {
                    self.harness.running.remove(&path);
                }
                self.harness.dispatch(Event::Renewed { token });
            }
            7 if some_running.is_some() => {
                let path = some_running.unwrap();
                let token = self.harness.running[&path].token;
                self.spec.leaves.get_mut(&path).unwrap().is_sent = true;
                self.harness.dispatch(Event::Sending { token });
            }
            8 | 9 => {
                self.harness.now = now.after(Duration::from_secs(u64::from(variant % 16)));
                self.spec.tick(&machine, self.harness.now);
                self.harness.dispatch(Event::Tick);
            }
            10 => {
                // Both return to the last stored state.
                let (stored, spec) = self.stored.clone();
                self.spec = spec;
                let (memento, _) = Memento::of(&machine, &stored).unwrap();
                self.harness.state = memento.into_state().unwrap();
                assert_eq!(self.harness.state, stored);
                self.spec.entered.clear();
                self.spec.transitions = 0;
                self.harness.running.clear();
                self.harness.checks.clear();
                self.spec.recovered(&machine, now);
                self.harness.dispatch(Event::Recovered);
            }
            11 => {
                let version = variant % 3;
                self.spec.changed(&machine, version);
                self.spec.settle(&machine, now);
                let version = version.to_string();
                let object = object();
                self.harness
                    .dispatch(Event::Changed(Seen { object, version }));
            }
            12 => {
                let (token, index) = match self.harness.checks.last() {
                    Some(check) => *check,
                    None => return,
                };
                if self.spec.checking == Some(index) {
                    self.check(&machine, variant % 3 == 0, now);
                }
                self.harness.checks.clear();
                let passed = variant % 3 == 0;
                self.harness.dispatch(Event::Checked { token, passed });
            }
            13 | 14 => {
                self.commands += usize::from(target != 7);
                let uid = format!("c{}", self.commands);
                let verb = match variant % 9 {
                    0 => Verb::Cancel,
                    1 | 2 => Verb::Resume(None),
                    3 => Verb::Resume(Some(RecoverFrom::FirstStep)),
                    4 => Verb::Restart,
                    5 => Verb::Signal(Signal { name, data: None }),
                    6 => Verb::Approve,
                    _ => {
                        let phase = match target % 4 {
                            0 => self.spec.unfinished.clone().unwrap_or_default(),
                            _ => self.spec.phase.clone(),
                        };
                        let all = Spec::all(&machine, &phase);
                        let node = all.get(usize::from(target) % all.len().max(1));
                        let node = node.map_or("P0/nothing", |(path, _)| path).to_owned();
                        Verb::Skip {
                            node,
                            reason: "so".into(),
                        }
                    }
                };
                self.spec.command(&machine, &uid, &verb, now);
                self.harness.command(&uid, verb);
            }
            _ => {
                let (is_changed, is_canceled) = (variant % 2 == 0, variant % 16 == 5);
                self.spec.observed(&machine, is_changed, is_canceled, now);
                self.harness.dispatch(Event::Observed {
                    is_changed,
                    is_canceled,
                });
            }
        }
        if self.harness.stored > before {
            self.stored = (self.harness.state.clone(), self.spec.clone());
        }
    }

    fn check(&mut self, machine: &Machine, passed: bool, now: Timestamp) {
        let index = self.spec.checking.take().unwrap();
        let PhaseKind::Stable(checks) = &machine.phase(&self.spec.phase).unwrap().kind else {
            panic!("only stable phases are checked");
        };
        if !passed {
            self.spec.checking = Some(index + 1).filter(|next| *next < checks.len());
        } else if self.spec.enter(machine, &checks[index].to, now) {
            self.spec.settle(machine, now);
        }
    }

    /// Renders the machine with one line per node.
    fn shape(&self) -> String {
        let mut text = String::new();
        for phase in &self.machine.phases {
            if let PhaseKind::Active {
                on_done, on_error, ..
            } = &phase.kind
            {
                writeln!(text, "{} {on_done:?} {on_error:?}", phase.name).unwrap();
            }
            for (path, node) in Spec::all(&self.machine, &phase.name) {
                let kind = match &node.kind {
                    NodeKind::Leaf { once, .. } => format!("leaf, once {once}"),
                    NodeKind::Serial(_) => "serial".to_owned(),
                    NodeKind::Parallel(_) => "parallel".to_owned(),
                    NodeKind::Flow(flow) => {
                        format!("flow {:?} {:?}", flow.recover_from, flow.when_unfinished)
                    }
                };
                writeln!(text, "  {path}: {kind} {:?} {:?}", node.retry, node.timeout).unwrap();
            }
        }
        text
    }

    /// Returns the observable state of the engine, and the expected state.
    fn observe(&self) -> (String, String) {
        let state = &self.harness.state;
        let spec = &self.spec;
        let mut engine = format!(
            "phase {} halted {} unfinished {:?} then {:?} signals {:?} checking {:?}\n",
            state.phase,
            state.is_halted,
            state.unfinished,
            state.then,
            state
                .signals
                .iter()
                .map(|signal| &signal.name)
                .collect::<Vec<_>>(),
            state.checking.map(|(_, index)| index),
        );
        let mut expected = format!(
            "phase {} halted {} unfinished {:?} then {:?} signals {:?} checking {:?}\n",
            spec.phase, spec.halted, spec.unfinished, spec.then, spec.signals, spec.checking,
        );
        for phase in PHASES {
            for (path, node) in Spec::all(&self.machine, phase) {
                let found = state.node(&path).cloned().unwrap_or_default();
                // The descendants of an interrupted or skipped node are irrelevant.
                let line = |done, failed, fatal| format!("{path} {done} {failed} {fatal}");
                engine += &line(found.done, found.failed, found.fatal);
                expected += &line(
                    spec.done(node, &path),
                    spec.failed(node, &path),
                    spec.fatal(node, &path),
                );
                if node.is_leaf() {
                    let leaf = spec.leaf(&path);
                    engine += &format!(
                        " {} {} {}",
                        found.leaf.entry,
                        found.leaf.failures,
                        describe_activity(&found)
                    );
                    expected += &format!(" {} {} {:?}", leaf.entry, leaf.failures, leaf.activity);
                }
                engine.push('\n');
                expected.push('\n');
            }
        }
        for (path, entry) in &self.harness.running {
            if entry.handler == "fix".into() {
                engine += &format!("{path} is being remedied\n");
            }
        }
        for (path, leaf) in &spec.leaves {
            if leaf.activity == Activity::Running && leaf.remedy.is_some() {
                expected += &format!("{path} is being remedied\n");
            }
        }
        let entered = |line: &&str| line.starts_with("enter ");
        for line in self.harness.log.lines().filter(entered) {
            engine += line;
            engine.push('\n');
        }
        for (position, (path, entry, attempt, cause)) in spec.entered.iter().enumerate() {
            // An entry that the same event canceled never started.
            let is_last = spec
                .entered
                .iter()
                .skip(position + 1)
                .all(|other| other.0 != *path);
            if !is_last || spec.leaf(path).activity != Activity::Running {
                continue;
            }
            expected += &format!("enter {path} {entry}/{attempt} {}\n", cause_text(cause));
        }
        (engine, expected)
    }
}

/// Returns the lines that only one of the two texts has.
fn difference(engine: &str, expected: &str) -> String {
    let only = |text: &str, other: &str, source: &str| {
        let lines = text
            .lines()
            .filter(|line| !other.lines().any(|known| known == *line));
        lines
            .map(|line| format!("{source}: {line}\n"))
            .collect::<String>()
    };
    only(engine, expected, "the engine") + &only(expected, engine, "the specification")
}

fn describe_activity(node: &NodeState) -> String {
    use crate::machine::state::Turn;
    let activity = match node.leaf.turn.clone() {
        Turn::Idle => Activity::Idle,
        Turn::Ready(cause) => Activity::Ready(cause_name(&cause)),
        Turn::Running { .. } => Activity::Running,
        Turn::Due { at, cause } => Activity::Due(at, cause_name(&cause)),
        Turn::Waiting {
            until,
            signals,
            objects,
        } => Activity::Waiting(until, signals, !objects.is_empty()),
    };
    format!("{activity:?}")
}

fn cause_name(cause: &Cause) -> &'static str {
    match cause {
        Cause::Entered => "entered",
        Cause::Retry => "retry",
        Cause::Again => "again",
        Cause::Timer => "timer",
        Cause::Signal(_) => "signal",
        Cause::Changed(_) => "changed",
        Cause::Recovered => "recovered",
    }
}

fn cause_text(cause: &str) -> String {
    let cause = match cause {
        "entered" => Cause::Entered,
        "retry" => Cause::Retry,
        "again" => Cause::Again,
        "timer" => Cause::Timer,
        "changed" => Cause::Changed(object()),
        "recovered" => Cause::Recovered,
        signal if signal.ends_with(APPROVAL) => Cause::Signal(Signal {
            name: APPROVED.into(),
            data: Some(Document::of(&json!({"by": "ann", "verified": true})).unwrap()),
        }),
        signal => Cause::Signal(Signal {
            name: signal.trim_start_matches("signal ").into(),
            data: None,
        }),
    };
    format!("{cause:?}")
}

#[test]
fn the_engine_follows_the_specification() {
    std::thread::scope(|scope| {
        for half in [b'0', b'1'] {
            scope.spawn(move || compare(half));
        }
    });
}

fn compare(half: u8) {
    let config = Config {
        cases: CASES / 2,
        failure_persistence: None,
        ..Config::default()
    };
    let mut seed = *SEED;
    seed[31] = half;
    eprintln!(
        "{} cases from the seed {:?}",
        config.cases,
        String::from_utf8_lossy(&seed)
    );
    let rng = TestRng::from_seed(RngAlgorithm::ChaCha, &seed);
    let shape = prop::collection::vec(any::<u8>(), 0..80);
    let events = prop::collection::vec(any::<[u8; 3]>(), 0..40);
    TestRunner::new_with_rng(config, rng)
        .run(&(shape, events), |(shape, events)| {
            let mut comparison = Comparison::new(Bytes(&shape).machine());
            comparison.apply_event([15, 0, 0]);
            for event in events {
                comparison.apply_event(event);
                let (engine, expected) = comparison.observe();
                prop_assert!(
                    engine == expected,
                    "after {event:?} of\n{}{}",
                    comparison.shape(),
                    difference(&engine, &expected)
                );
            }
            Ok(())
        })
        .unwrap();
}

/// A declaration may change while objects are in progress.
#[test]
fn a_state_from_another_declaration_stays_valid() {
    let config = Config {
        cases: CASES / 10,
        failure_persistence: None,
        ..Config::default()
    };
    let rng = TestRng::from_seed(RngAlgorithm::ChaCha, SEED);
    let shape = || prop::collection::vec(any::<u8>(), 0..80);
    let events = || prop::collection::vec(any::<[u8; 3]>(), 0..40);
    TestRunner::new_with_rng(config, rng)
        .run(
            &(shape(), events(), shape(), events()),
            |(before, events, after, later)| {
                let mut comparison = Comparison::new(Bytes(&before).machine());
                for event in events {
                    comparison.apply_event(event);
                }
                let Comparison {
                    harness: mut play, ..
                } = comparison;
                play.machine = Bytes(&after).machine();
                play.crash();
                for [kind, target, variant] in later {
                    let path = play.running.keys().nth(usize::from(target) % 4).cloned();
                    match (kind % 4, path) {
                        (0 | 1, Some(path)) if variant % 3 == 0 => play.fail(&path),
                        (0 | 1, Some(path)) => play.done(&path),
                        (2, _) => play.advance(u64::from(variant)),
                        _ => play.change(),
                    }
                }
                let (memento, _) = Memento::of(&play.machine, &play.state).unwrap();
                let restored = memento.into_state();
                prop_assert_eq!(restored.unwrap(), play.state);
                Ok(())
            },
        )
        .unwrap();
}
