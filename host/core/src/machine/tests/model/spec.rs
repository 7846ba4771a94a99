//! The state of the specification, and its transitions between leaves and phases.

mod events;

use super::*;

#[derive(Clone, Default)]
pub struct Leaf {
    done: bool,
    failed: bool,
    fatal: bool,
    skipped: bool,
    pub entry: u32,
    pub failures: u32,
    started_at: Option<Timestamp>,
    pub activity: Activity,
    pub is_sent: bool,
    signal: Option<String>,
    /// The version of the object that the leaf last saw.
    seen: Option<u8>,
    /// The code of the error that the remedy handles. A remedy is a handler that runs after the leaf fails.
    pub remedy: Option<&'static str>,
    /// The number of times that the leaf's remedy has run.
    remedies: u32,
    /// The number of the remedy's entry.
    remedy_entry: u32,
}

#[derive(Clone, Default, PartialEq, Debug)]
pub enum Activity {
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
    has_own_failure: bool,
    is_skipped: bool,
}

#[derive(Clone, Default)]
pub struct Spec {
    pub phase: String,
    pub leaves: BTreeMap<String, Leaf>,
    groups: BTreeMap<String, Group>,
    pub unfinished: Option<String>,
    pub deferred_phase: Option<String>,
    pub halted: bool,
    interrupted: bool,
    next: Option<String>,
    marked: bool,
    pub signals: Vec<String>,
    pub commands: Vec<String>,
    pub checking: Option<usize>,
    /// The entries that the last event started, as (path, entry, attempt, cause).
    pub entered: Vec<(String, u32, u32, String)>,
    pub transitions: usize,
}

impl Spec {
    pub fn leaf(&self, path: &str) -> Leaf {
        self.leaves.get(path).cloned().unwrap_or_default()
    }

    fn group(&self, path: &str) -> Group {
        self.groups.get(path).cloned().unwrap_or_default()
    }

    pub fn done(&self, node: &Node, path: &str) -> bool {
        if node.is_leaf() {
            return self.leaf(path).done;
        }
        let group = self.group(path);
        let is_child_done = |child: &Node| self.done(child, &child_path(path, child));
        group.has_own_failure
            || group.is_skipped
            || (group.started_at.is_some() && node.children().iter().all(is_child_done))
    }

    pub fn any(&self, node: &Node, path: &str, predicate: fn(&Leaf) -> bool) -> bool {
        if node.is_leaf() {
            return predicate(&self.leaf(path));
        }
        let group = self.group(path);
        let any = |child: &Node| self.any(child, &child_path(path, child), predicate);
        group.has_own_failure || (!group.is_skipped && node.children().iter().any(any))
    }

    pub fn failed(&self, node: &Node, path: &str) -> bool {
        self.any(node, path, |leaf| leaf.failed)
    }

    pub fn fatal(&self, node: &Node, path: &str) -> bool {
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
            Self::nodes(child, &child_path(path, child), all);
        }
    }

    pub fn all<'m>(machine: &'m Machine, phase: &str) -> Vec<(String, &'m Node)> {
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
    fn cancel(&mut self, paths: &[String]) {
        for path in paths {
            if let Some(leaf) = self.leaves.get_mut(path)
                && !(leaf.activity == Activity::Running && leaf.is_sent)
            {
                leaf.activity = Activity::Idle;
            }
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

    pub fn settle(&mut self, machine: &Machine, now: Timestamp) {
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
                self.cancel(&leaves);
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
                let to = self.deferred_phase.take().or_else(|| on_done.clone());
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
            group.has_own_failure = true;
            return true;
        }
        for child in node.children() {
            let path = child_path(path, child);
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

    pub fn enter(&mut self, machine: &Machine, to: &str, now: Timestamp) -> bool {
        let flow = |phase: &str| machine.tree(phase).and_then(Node::flow);
        let other = self.unfinished.clone().filter(|phase| phase != to);
        if let (Some(new), Some(phase)) = (flow(to), other)
            && flow(&phase).is_some()
        {
            match new.when_unfinished {
                WhenUnfinished::Finish => {
                    self.deferred_phase = Some(to.to_owned());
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
                self.deferred_phase = None;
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
                group.has_own_failure = false;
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
}

fn child_path(path: &str, child: &Node) -> String {
    [path, "/", child.name.as_str()].concat()
}
