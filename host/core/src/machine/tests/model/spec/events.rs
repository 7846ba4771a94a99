//! The reactions of the specification to events and Commands.

use super::*;

impl Spec {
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

    pub fn observed(
        &mut self,
        machine: &Machine,
        is_changed: bool,
        is_marked: bool,
        now: Timestamp,
    ) {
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

    pub fn recovered(&mut self, machine: &Machine, now: Timestamp) {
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

    /// Drops a superseded entry. Returns whether the machine enters the leaf again.
    pub fn superseded(&mut self, machine: &Machine, path: &str, now: Timestamp) -> bool {
        let leaf = self.leaves.get_mut(path).unwrap();
        let is_dropped = !leaf.is_sent;
        if is_dropped {
            leaf.activity = Activity::Ready("recovered");
        }
        self.settle(machine, now);
        is_dropped
    }

    pub fn tick(&mut self, machine: &Machine, now: Timestamp) {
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
                    && (before.is_finished(node, ancestor) || self.group(ancestor).has_own_failure)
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
                    self.cancel(&descendants);
                    self.groups.get_mut(path).unwrap().has_own_failure = true;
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

    pub fn changed(&mut self, machine: &Machine, version: u8) {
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

    pub fn ended(&mut self, machine: &Machine, path: &str, end: &Ending, now: Timestamp) {
        let Some(leaf) = self
            .leaves
            .get(path)
            .filter(|leaf| leaf.activity == Activity::Running)
        else {
            return;
        };
        let is_sent = leaf.is_sent;
        // A leaf inherits each retry setting from the nearest node that sets it.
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
                    None => leaf.activity = later,
                }
            }
        }
        self.settle(machine, now);
    }

    pub fn command(&mut self, machine: &Machine, uid: &str, verb: &Verb, now: Timestamp) {
        if self.commands.iter().any(|known| known == uid) {
            return;
        }
        self.commands.push(uid.to_owned());
        let phase = self.phase.clone();
        let is_in_progress = self.is_active(machine) && !self.halted;
        match verb {
            Verb::Cancel if is_in_progress => {
                self.interrupted = true;
                self.settle(machine, now);
            }
            Verb::Resume(from) if !is_in_progress => {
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
                self.cancel(&leaves);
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

    pub fn skip(&mut self, machine: &Machine, path: &str, now: Timestamp) {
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
        self.cancel(&subtree);
        if node.is_leaf() {
            let leaf = self.leaves.entry(path.to_owned()).or_default();
            Self::clear_failure(leaf);
            leaf.done = true;
            leaf.skipped = true;
        } else {
            let group = self.groups.entry(path.to_owned()).or_default();
            group.is_skipped = true;
            group.has_own_failure = false;
        }
        if is_current {
            self.settle(machine, now);
        }
    }
}
