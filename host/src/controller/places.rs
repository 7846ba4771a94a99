//! Concurrency slots of runs. A run lends its slot to other runs during a long call or while it reads a large response.

use std::future::Future;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use configurator_core::queue::Ticket;
use futures::FutureExt as _;
use futures::future::Shared;
use tokio::sync::oneshot;

use super::mailbox::Mailbox;
use crate::clock::SharedClock;

/// The time after which a call counts as long.
const LONG: Duration = Duration::from_millis(20);

/// The concurrency slot of a run, or of a turn of a machine. A Configurator has `concurrency` slots. The entries of a machine share one
/// slot, which is lent only while none of the running entries needs it.
pub(crate) struct Place {
    is_suspect: bool,
    ticket: Ticket,
    lending: Arc<Lending>,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    /// Users that need the slot now.
    active: usize,
    /// Users that do not need the slot now, because their handler is computing or they are reading a large response.
    lenders: usize,
    held: PlaceState,
}

#[derive(Default)]
enum PlaceState {
    #[default]
    Yes,
    /// Other runs may use the slot.
    Lent,
    /// Users wait until this is granted.
    Reclaimed(Grant),
}

type Grant = Shared<oneshot::Receiver<()>>;

/// A run, or the entry of a machine, that uses a slot. Dropping it ends the use.
pub(crate) struct PlaceUser(Arc<Place>);

/// The worker's mailbox for slot events.
pub(crate) type Lending = Mailbox<PlaceEvent>;

/// A change to the slot of a run.
pub(crate) enum PlaceEvent {
    /// Other runs may use the slot.
    Lent(Ticket),
    /// The run needs a slot again. It continues when the sender is used or dropped.
    Reclaimed(Ticket, oneshot::Sender<()>),
    /// The run has continued, whether or not a slot was free.
    TakenBack(Ticket),
}

impl Place {
    /// Creates the slot of the run with this ticket. If `is_suspect` is true, the calls and requests of the Configurator's other runs take
    /// priority.
    pub(crate) fn new(ticket: Ticket, is_suspect: bool, lending: Arc<Lending>) -> Arc<Self> {
        Arc::new(Self {
            is_suspect,
            ticket,
            lending,
            state: Mutex::default(),
        })
    }

    /// Starts to use the slot, and takes it back if it is lent.
    pub(crate) fn enter(self: &Arc<Self>) -> PlaceUser {
        let mut state = self.state();
        state.active = state.active.saturating_add(1);
        self.take_back(&mut state);
        PlaceUser(Arc::clone(self))
    }

    /// Records that a user temporarily does not need the slot.
    fn lend(&self) -> LentPlace<'_> {
        let mut state = self.state();
        state.active = state.active.saturating_sub(1);
        state.lenders = state.lenders.saturating_add(1);
        self.lend_if_unused(&mut state);
        LentPlace(self)
    }

    fn lend_if_unused(&self, state: &mut State) {
        let has_it = match &state.held {
            PlaceState::Yes => true,
            PlaceState::Lent => false,
            PlaceState::Reclaimed(grant) => grant.peek().is_some(),
        };
        if has_it && state.active == 0 && state.lenders > 0 {
            state.held = PlaceState::Lent;
            self.lending.post(PlaceEvent::Lent(self.ticket));
        }
    }

    /// Takes the slot back immediately. Users that wait for the slot also continue.
    fn take_back(&self, state: &mut State) {
        if !matches!(state.held, PlaceState::Yes) {
            state.held = PlaceState::Yes;
            self.lending.post(PlaceEvent::TakenBack(self.ticket));
        }
    }

    /// Requests the slot back. Returns the grant to wait for, or `None` if the slot is already held.
    fn reclaim(&self, state: &mut State) -> Option<Grant> {
        match &state.held {
            PlaceState::Yes => None,
            PlaceState::Reclaimed(grant) => Some(grant.clone()),
            PlaceState::Lent => {
                let (grant, granted) = oneshot::channel();
                let granted = granted.shared();
                state.held = PlaceState::Reclaimed(granted.clone());
                self.lending.post(PlaceEvent::Reclaimed(self.ticket, grant));
                Some(granted)
            }
        }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// A guard that exists while a user does not need its slot.
struct LentPlace<'a>(&'a Place);

impl LentPlace<'_> {
    /// Takes the slot back at once.
    fn take_back(self) {
        let place = self.0;
        drop(self);
        place.take_back(&mut place.state());
    }

    /// Waits until the slot is free.
    async fn reclaim(self) {
        let place = self.0;
        drop(self);
        let granted = place.reclaim(&mut place.state());
        if let Some(granted) = granted {
            // When a worker ends, it lets all its runs continue.
            let _ = granted.await;
            place.state().held = PlaceState::Yes;
        }
    }
}

impl Drop for LentPlace<'_> {
    /// The user needs the slot again, or ends.
    fn drop(&mut self) {
        let mut state = self.0.state();
        state.active = state.active.saturating_add(1);
        state.lenders = state.lenders.saturating_sub(1);
    }
}

impl PlaceUser {
    /// Returns whether the calls and requests of the Configurator's other runs take priority.
    pub(crate) fn is_suspect(&self) -> bool {
        self.0.is_suspect
    }

    /// Makes a call. If it takes longer than 20 ms, the slot is lent until it returns. The run then waits for a free slot, unless
    /// `has_reserve` returns true. A run that holds the memory reserve for [responses](crate::answers) must not wait for runs that wait for
    /// that reserve.
    pub(crate) async fn call<T>(
        &self,
        call: impl Future<Output = T>,
        clock: &SharedClock,
        has_reserve: impl FnOnce() -> bool,
    ) -> T {
        let is_long = async { clock.sleep(LONG).await };
        let (returned, lent) = self.lend_if(is_long, call).await;
        match lent {
            Some(lent) if has_reserve() => lent.take_back(),
            Some(lent) => lent.reclaim().await,
            None => {}
        }
        returned
    }

    /// Sends requests. If `slow` completes first, the slot is lent until the responses arrive. The run then takes the slot back without
    /// waiting, because other runs may be waiting for the memory that its responses hold.
    pub(crate) async fn send<T>(
        &self,
        sending: impl Future<Output = T>,
        slow: impl Future<Output = ()>,
    ) -> T {
        let (answered, lent) = self.lend_if(slow, sending).await;
        if let Some(lent) = lent {
            lent.take_back();
        }
        answered
    }

    /// Awaits `work`. If `slow` completes first, lends the slot.
    async fn lend_if<T>(
        &self,
        slow: impl Future<Output = ()>,
        work: impl Future<Output = T>,
    ) -> (T, Option<LentPlace<'_>>) {
        let mut work = std::pin::pin!(work);
        tokio::select! {
            biased;
            done = &mut work => return (done, None),
            () = slow => {}
        }
        let lent = self.0.lend();
        (work.await, Some(lent))
    }
}

impl Drop for PlaceUser {
    fn drop(&mut self) {
        let place = &self.0;
        let mut state = place.state();
        state.active = state.active.saturating_sub(1);
        place.lend_if_unused(&mut state);
        // The last user was stopped while it did not need the slot. The machine's turn continues and needs the slot.
        if state.active == 0 && state.lenders == 0 {
            place.take_back(&mut state);
        }
    }
}

#[cfg(test)]
mod tests {
    use std::future::{pending, ready};

    use futures::future::BoxFuture;
    use tokio::sync::Notify;

    use super::*;
    use crate::clock::SystemClock;

    fn place() -> (Arc<Place>, Arc<Lending>) {
        let lending = Arc::<Lending>::default();
        let place = Place::new(Ticket::default(), false, lending.clone());
        (place, lending)
    }

    /// Returns the names of the posted events, and the grants that runs wait for. Dropping the grants lets the runs continue.
    fn take_events(lending: &Lending) -> (Vec<&'static str>, Vec<oneshot::Sender<()>>) {
        let mut grants = Vec::new();
        let mut names = Vec::new();
        for event in lending.take() {
            names.push(match event {
                PlaceEvent::Lent(_) => "lent",
                PlaceEvent::TakenBack(_) => {
                    // The worker does the same.
                    grants.clear();
                    "taken back"
                }
                PlaceEvent::Reclaimed(_, grant) => {
                    grants.push(grant);
                    "reclaimed"
                }
            });
        }
        (names, grants)
    }

    #[tokio::test]
    async fn requests_with_small_answers_keep_their_place() {
        let (place, lending) = place();
        place.enter().send(ready(()), pending()).await;
        assert_eq!(take_events(&lending).0, [""; 0]);
    }

    #[tokio::test]
    async fn requests_with_large_answers_lend_their_place_and_take_it_back() {
        let (place, lending) = place();
        let user = place.enter();
        let answered = Notify::new();
        let mut sending = Box::pin(user.send(answered.notified(), ready(())));
        assert!(sending.as_mut().now_or_never().is_none());
        assert_eq!(take_events(&lending).0, ["lent"]);
        answered.notify_one();
        sending.await;
        assert_eq!(take_events(&lending).0, ["taken back"]);
    }

    #[tokio::test]
    async fn a_long_call_waits_for_a_place_unless_its_run_has_the_reserve() {
        let clock: SharedClock = Arc::new(SystemClock);
        for has_reserve in [false, true] {
            let (place, lending) = place();
            let user = place.enter();
            let returns = Notify::new();
            let mut call = Box::pin(user.call(returns.notified(), &clock, || has_reserve));
            let lent = tokio::select! {
                lent = lending.next() => lent,
                () = &mut call => panic!("the call returned too early"),
            };
            assert!(matches!(lent[..], [PlaceEvent::Lent(_)]));
            returns.notify_one();
            let is_over = call.as_mut().now_or_never().is_some();
            assert_eq!(is_over, has_reserve);
            let expected = if has_reserve {
                "taken back"
            } else {
                "reclaimed"
            };
            let (names, grants) = take_events(&lending);
            assert_eq!(names, [expected]);
            drop(grants);
            assert!(has_reserve || call.now_or_never().is_some());
        }
    }

    /// The next action of a machine entry.
    #[derive(Clone, Copy)]
    enum Do {
        Enter,
        Lend,
        /// Waits for the slot.
        Reclaim,
        TakeBack,
        /// Ends the entry, in any state.
        End,
    }

    /// Executes these actions in order for entries that share a slot. Checks the posted events, and which entries wait for the slot at the
    /// end.
    #[track_caller]
    fn check(acts: &[(usize, Do)], expected: &[&str], expected_waits: &[usize]) {
        let (place, lending) = place();
        let mut users: [Option<PlaceUser>; 3] = Default::default();
        let mut lent: [Option<LentPlace<'_>>; 3] = Default::default();
        let mut waits: [Option<BoxFuture<'_, ()>>; 3] = Default::default();
        for (entry, act) in acts {
            match act {
                Do::Enter => users[*entry] = Some(place.enter()),
                Do::Lend => lent[*entry] = Some(place.lend()),
                Do::TakeBack => lent[*entry].take().unwrap().take_back(),
                Do::Reclaim => {
                    let mut wait = lent[*entry].take().unwrap().reclaim().boxed();
                    if wait.as_mut().now_or_never().is_none() {
                        waits[*entry] = Some(wait);
                    }
                }
                Do::End => {
                    waits[*entry] = None;
                    lent[*entry] = None;
                    users[*entry] = None;
                }
            }
        }
        let (names, grants) = take_events(&lending);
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
    fn entries_lend_their_place_while_none_of_them_needs_it() {
        use Do::{End, Enter, Lend, Reclaim, TakeBack};
        let both = [(0, Enter), (1, Enter)];
        let with = |acts: &[(usize, Do)]| [&both, acts].concat();
        check(&with(&[(0, Lend)]), &[], &[]);
        check(&with(&[(0, Lend), (1, Lend)]), &["lent"], &[]);
        // The slot is requested once, and granted to all waiting entries.
        let reclaimed = with(&[(0, Lend), (1, Lend), (0, Reclaim), (1, Reclaim)]);
        check(&reclaimed, &["lent", "reclaimed"], &[0, 1]);
        // An entry that must not wait lets the others continue.
        let taken = with(&[(0, Lend), (1, Lend), (0, Reclaim), (1, TakeBack)]);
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
