//! Concurrency slots of runs. A run lends its slot to other runs during a long call, a slow HTTP request, or a large response.
//!
//! A *turn* is one period in which the host executes a machine's actions, until the machine has to wait or is done. An *entry* is one
//! invocation of a handler by a machine, including all attempts.

use std::future::Future;
use std::sync::Arc;
use std::time::Duration;

use configurator_core::queue::Ticket;
use configurator_tasks::clock::SharedClock;
use futures::FutureExt as _;
use futures::future::Shared;
use parking_lot::{Mutex, MutexGuard};
use tokio::sync::oneshot;

use super::current_call::CurrentCalls;
use crate::watching::mailbox::Mailbox;

/// The time after which a call counts as long.
const LONG_CALL: Duration = Duration::from_millis(20);

/// The concurrency slot of a run, or of a turn of a machine. A Configurator has `concurrency` slots. The entries of a machine share one
/// slot. The machine lends it only while none of the running entries needs it.
pub(crate) struct Slot {
    pub(crate) calls: CurrentCalls,
    is_suspect: bool,
    ticket: Ticket,
    mailbox: Arc<SlotMailbox>,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    /// Users that need the slot now.
    active: usize,
    /// Users that do not need the slot now, because their handler is computing or they are reading a large response.
    lenders: usize,
    /// True if the latest lender waits for an outside server.
    is_waiting: bool,
    slot: SlotState,
}

#[derive(Default)]
enum SlotState {
    #[default]
    Held,
    /// Other runs may use the slot.
    Lent,
    /// The run has requested the slot back. Its users wait until the worker grants the request.
    Reclaimed(Grant),
}

type Grant = Shared<oneshot::Receiver<()>>;

/// A run, or the entry of a machine, that uses a slot. Dropping it ends the use.
pub(crate) struct SlotUser(Arc<Slot>);

/// The worker's mailbox for slot events.
pub(crate) type SlotMailbox = Mailbox<SlotEvent>;

/// A change to the slot of a run.
pub(crate) enum SlotEvent {
    /// Other runs may use the slot.
    Lent(Ticket),
    /// Other runs may use the slot, while this one waits for an outside server.
    Waiting(Ticket),
    /// The run needs a slot again. It continues when the worker uses or drops the sender.
    Reclaimed(Ticket, oneshot::Sender<()>),
    /// The run has continued, whether or not a slot was free.
    ForceReclaimed(Ticket),
}

impl Slot {
    /// Creates the slot of the run with this ticket. If `is_suspect` is true, the calls and requests of the Configurator's other runs take
    /// priority.
    pub(crate) fn new(ticket: Ticket, is_suspect: bool, mailbox: Arc<SlotMailbox>) -> Arc<Self> {
        Arc::new(Self {
            calls: CurrentCalls::default(),
            is_suspect,
            ticket,
            mailbox,
            state: Mutex::default(),
        })
    }

    /// Starts to use the slot, and takes it back if it is lent.
    pub(crate) fn enter(self: &Arc<Self>) -> SlotUser {
        let mut state = self.state();
        state.active = state.active.saturating_add(1);
        self.force_reclaim(&mut state);
        SlotUser(Arc::clone(self))
    }

    /// Records that a user temporarily does not need the slot.
    fn lend(&self, is_waiting: bool) -> LentSlot<'_> {
        let mut state = self.state();
        state.is_waiting = is_waiting;
        state.active = state.active.saturating_sub(1);
        state.lenders = state.lenders.saturating_add(1);
        self.lend_if_unused(&mut state);
        LentSlot(self)
    }

    fn lend_if_unused(&self, state: &mut State) {
        let is_held = match &state.slot {
            SlotState::Held => true,
            SlotState::Lent => false,
            SlotState::Reclaimed(grant) => grant.peek().is_some(),
        };
        if is_held && state.active == 0 && state.lenders > 0 {
            state.slot = SlotState::Lent;
            self.mailbox.post(match state.is_waiting {
                true => SlotEvent::Waiting(self.ticket),
                false => SlotEvent::Lent(self.ticket),
            });
        }
    }

    /// Takes the slot back immediately. Users that wait for the slot also continue.
    fn force_reclaim(&self, state: &mut State) {
        if !matches!(state.slot, SlotState::Held) {
            state.slot = SlotState::Held;
            self.mailbox.post(SlotEvent::ForceReclaimed(self.ticket));
        }
    }

    /// Requests the slot back. Returns the grant to wait for, or `None` if the slot is already held.
    fn reclaim(&self, state: &mut State) -> Option<Grant> {
        match &state.slot {
            SlotState::Held => None,
            SlotState::Reclaimed(grant) => Some(grant.clone()),
            SlotState::Lent => {
                let (grant, granted) = oneshot::channel();
                let granted = granted.shared();
                state.slot = SlotState::Reclaimed(granted.clone());
                self.mailbox.post(SlotEvent::Reclaimed(self.ticket, grant));
                Some(granted)
            }
        }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock()
    }
}

/// A guard that exists while a user does not need its slot.
struct LentSlot<'a>(&'a Slot);

impl LentSlot<'_> {
    /// Takes the slot back at once.
    fn force_reclaim(self) {
        let slot = self.0;
        drop(self);
        slot.force_reclaim(&mut slot.state());
    }

    /// Waits until the slot is free.
    async fn reclaim(self) {
        let slot = self.0;
        drop(self);
        let granted = slot.reclaim(&mut slot.state());
        if let Some(granted) = granted {
            // When a worker ends, it lets all its runs continue.
            let _ = granted.await;
            slot.state().slot = SlotState::Held;
        }
    }
}

impl Drop for LentSlot<'_> {
    /// Records that the user needs the slot again, or is about to end.
    fn drop(&mut self) {
        let mut state = self.0.state();
        state.active = state.active.saturating_add(1);
        state.lenders = state.lenders.saturating_sub(1);
    }
}

impl SlotUser {
    pub(crate) fn calls(&self) -> &CurrentCalls {
        &self.0.calls
    }

    /// Returns whether the calls and requests of the Configurator's other runs take priority.
    pub(crate) fn is_suspect(&self) -> bool {
        self.0.is_suspect
    }

    /// Makes a call. If it takes longer than 20 ms, lends the slot until the call returns. The run then waits for a free slot, unless
    /// `has_reserve` returns true. A run that holds the memory reserve for [responses](configurator_sinks::response_budget) must not wait for
    /// runs that wait for that reserve.
    pub(crate) async fn call<T>(
        &self,
        call: impl Future<Output = T>,
        clock: &SharedClock,
        has_reserve: impl FnOnce() -> bool,
    ) -> T {
        let is_long = async { clock.sleep(LONG_CALL).await };
        let (output, lent) = self.lend_if(is_long, call, false).await;
        match lent {
            Some(lent) if has_reserve() => lent.force_reclaim(),
            Some(lent) => lent.reclaim().await,
            None => {}
        }
        output
    }

    /// Sends requests. If `slow` completes first, lends the slot until the responses arrive. The run then takes the slot back without
    /// waiting, because other runs may be waiting for the memory that its responses hold.
    pub(crate) async fn send<T>(
        &self,
        sending: impl Future<Output = T>,
        slow: impl Future<Output = ()>,
    ) -> T {
        let (response, lent) = self.lend_if(slow, sending, false).await;
        if let Some(lent) = lent {
            lent.force_reclaim();
        }
        response
    }

    /// Works like [`send`](Self::send), for work that waits for an outside server.
    pub(crate) async fn wait<T>(
        &self,
        work: impl Future<Output = T>,
        slow: impl Future<Output = ()>,
    ) -> T {
        let (output, lent) = self.lend_if(slow, work, true).await;
        if let Some(lent) = lent {
            lent.force_reclaim();
        }
        output
    }

    /// Awaits `work`. If `slow` completes first, lends the slot.
    async fn lend_if<T>(
        &self,
        slow: impl Future<Output = ()>,
        work: impl Future<Output = T>,
        is_waiting: bool,
    ) -> (T, Option<LentSlot<'_>>) {
        let mut work = std::pin::pin!(work);
        tokio::select! {
            biased;
            output = &mut work => return (output, None),
            () = slow => {}
        }
        let lent = self.0.lend(is_waiting);
        (work.await, Some(lent))
    }
}

impl Drop for SlotUser {
    fn drop(&mut self) {
        let slot = &self.0;
        let mut state = slot.state();
        state.active = state.active.saturating_sub(1);
        slot.lend_if_unused(&mut state);
        // The last user was stopped while it did not need the slot. The machine's turn continues and needs the slot.
        if state.active == 0 && state.lenders == 0 {
            slot.force_reclaim(&mut state);
        }
    }
}

#[cfg(test)]
mod tests {
    use std::future::{pending, ready};

    use configurator_tasks::clock::SystemClock;
    use futures::future::BoxFuture;
    use tokio::sync::Notify;

    use super::*;

    fn slot() -> (Arc<Slot>, Arc<SlotMailbox>) {
        let mailbox = Arc::<SlotMailbox>::default();
        let slot = Slot::new(Ticket::default(), false, mailbox.clone());
        (slot, mailbox)
    }

    /// Returns the names of the posted events, and the grants that runs wait for. Dropping the grants lets the runs continue.
    fn take_events(mailbox: &SlotMailbox) -> (Vec<&'static str>, Vec<oneshot::Sender<()>>) {
        let mut grants = Vec::new();
        let mut names = Vec::new();
        for event in mailbox.take() {
            names.push(match event {
                SlotEvent::Lent(_) | SlotEvent::Waiting(_) => "lent",
                SlotEvent::ForceReclaimed(_) => {
                    // Drop the pending grants, as the worker does.
                    grants.clear();
                    "taken back"
                }
                SlotEvent::Reclaimed(_, grant) => {
                    grants.push(grant);
                    "reclaimed"
                }
            });
        }
        (names, grants)
    }

    #[tokio::test]
    async fn requests_with_small_responses_keep_their_slot() {
        let (slot, mailbox) = slot();
        slot.enter().send(ready(()), pending()).await;
        assert_eq!(take_events(&mailbox).0, [""; 0]);
    }

    #[tokio::test]
    async fn requests_with_large_responses_lend_their_slot_and_take_it_back() {
        let (slot, mailbox) = slot();
        let user = slot.enter();
        let response = Notify::new();
        let mut sending = Box::pin(user.send(response.notified(), ready(())));
        assert!(sending.as_mut().now_or_never().is_none());
        assert_eq!(take_events(&mailbox).0, ["lent"]);
        response.notify_one();
        sending.await;
        assert_eq!(take_events(&mailbox).0, ["taken back"]);
    }

    #[tokio::test]
    async fn a_long_call_waits_for_a_slot_unless_its_run_has_the_reserve() {
        let clock: SharedClock = Arc::new(SystemClock);
        for has_reserve in [false, true] {
            let (slot, mailbox) = slot();
            let user = slot.enter();
            let returns = Notify::new();
            let mut call = Box::pin(user.call(returns.notified(), &clock, || has_reserve));
            let lent = tokio::select! {
                lent = mailbox.next() => lent,
                () = &mut call => panic!("the call returned too early"),
            };
            assert!(matches!(lent[..], [SlotEvent::Lent(_)]));
            returns.notify_one();
            let is_finished = call.as_mut().now_or_never().is_some();
            assert_eq!(is_finished, has_reserve);
            let expected = if has_reserve {
                "taken back"
            } else {
                "reclaimed"
            };
            let (names, grants) = take_events(&mailbox);
            assert_eq!(names, [expected]);
            drop(grants);
            assert!(has_reserve || call.now_or_never().is_some());
        }
    }

    /// The next action of a machine entry.
    #[derive(Clone, Copy)]
    enum Action {
        Enter,
        Lend,
        /// Waits for the slot.
        Reclaim,
        ForceReclaim,
        /// Ends the entry, in any state.
        End,
    }

    /// Executes these actions in order for entries that share a slot. Checks the posted events, and which entries wait for the slot at the
    /// end.
    #[track_caller]
    fn check(actions: &[(usize, Action)], expected: &[&str], expected_waits: &[usize]) {
        let (slot, mailbox) = slot();
        let mut users: [Option<SlotUser>; 3] = Default::default();
        let mut lent: [Option<LentSlot<'_>>; 3] = Default::default();
        let mut waits: [Option<BoxFuture<'_, ()>>; 3] = Default::default();
        for (entry, action) in actions {
            match action {
                Action::Enter => users[*entry] = Some(slot.enter()),
                Action::Lend => lent[*entry] = Some(slot.lend(false)),
                Action::ForceReclaim => lent[*entry].take().unwrap().force_reclaim(),
                Action::Reclaim => {
                    let mut wait = lent[*entry].take().unwrap().reclaim().boxed();
                    if wait.as_mut().now_or_never().is_none() {
                        waits[*entry] = Some(wait);
                    }
                }
                Action::End => {
                    waits[*entry] = None;
                    lent[*entry] = None;
                    users[*entry] = None;
                }
            }
        }
        let (names, grants) = take_events(&mailbox);
        assert_eq!(names, expected);
        let waits = waits.into_iter().enumerate();
        let mut waiting: Vec<_> = waits
            .filter_map(|(entry, wait)| Some((entry, wait?)))
            .filter_map(|(entry, mut wait)| {
                wait.as_mut()
                    .now_or_never()
                    .is_none()
                    .then_some((entry, wait))
            })
            .collect();
        let entries: Vec<usize> = waiting.iter().map(|(entry, _)| *entry).collect();
        assert_eq!(entries, expected_waits);
        drop(grants);
        for (_, wait) in &mut waiting {
            assert!(wait.now_or_never().is_some());
        }
    }

    #[test]
    fn entries_lend_their_slot_while_none_of_them_needs_it() {
        use Action::{End, Enter, ForceReclaim, Lend, Reclaim};
        let both = [(0, Enter), (1, Enter)];
        let with = |actions: &[(usize, Action)]| [&both, actions].concat();
        check(&with(&[(0, Lend)]), &[], &[]);
        check(&with(&[(0, Lend), (1, Lend)]), &["lent"], &[]);
        // The entries request the slot once, and all waiting entries get the grant.
        let reclaimed = with(&[(0, Lend), (1, Lend), (0, Reclaim), (1, Reclaim)]);
        check(&reclaimed, &["lent", "reclaimed"], &[0, 1]);
        // An entry that must not wait lets the others continue.
        let taken = with(&[(0, Lend), (1, Lend), (0, Reclaim), (1, ForceReclaim)]);
        check(&taken, &["lent", "reclaimed", "taken back"], &[]);
        // A new entry needs the slot.
        let entered = with(&[(0, Lend), (1, Lend), (2, Enter)]);
        check(&entered, &["lent", "taken back"], &[]);
        // The last entry that needed the slot has ended.
        check(&with(&[(0, Lend), (1, End)]), &["lent"], &[]);
        // All entries have ended, and the turn continues.
        let ended = with(&[(0, Lend), (1, Lend), (0, End), (1, End)]);
        check(&ended, &["lent", "taken back"], &[]);
        // The waiting entry is stopped. The other entry gets its grant.
        let stopped = with(&[(0, Lend), (1, Lend), (0, Reclaim), (0, End), (1, Reclaim)]);
        check(&stopped, &["lent", "reclaimed"], &[1]);
    }
}
