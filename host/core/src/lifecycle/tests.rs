use super::*;

struct Units;

impl Parts for Units {
    type Retrying = ();
    type Position = ();
    type OwnFields = ();
    type Effects = ();
    type Inspection = ();
    type Inbox = ();
    type Memory = ();
}

const ENTRY: LedgerEntry = LedgerEntry {
    nonce: 7,
    is_stamped: true,
};
const FREE: Circumstances = Circumstances {
    name: Name::Free,
    uses_finalizer: false,
};
const WITH_FINALIZER: Circumstances = Circumstances {
    uses_finalizer: true,
    ..FREE
};
const OCCASIONS: [Occasion; 4] = [
    Occasion::HandOver,
    Occasion::Deletion,
    Occasion::LostFinalizer,
    Occasion::Restore,
];

fn full() -> ObjectRecord<Units> {
    ObjectRecord {
        handles: Handles::default(),
        ledger: Some(ENTRY),
        finalizer: FinalizerState {
            is_lost: true,
            is_placed: true,
            is_releasing: false,
            is_due: true,
            is_doubted: true,
        },
        cleanup: CleanupState::Open,
        mark: NonZeroU64::new(1),
        has_stale_managers: true,
        set: SetFacts {
            is_orphaning: true,
            lacks_inventory: true,
            has_ended: false,
            is_cleaned: false,
        },
        attempt: AttemptFacts::default(),
        stable_failure: Some(Box::new(Symptom::Retrying)),
        retrying: Some(()),
        position: Some(()),
        own_fields: Some(()),
        effects: Some(()),
        inspection: Some(()),
        inbox: Some(()),
        memory: Some(()),
    }
}

#[test]
fn nothing_remains_of_an_object_without_a_run_or_a_finalizer() {
    use Ending::{AllRecords, Failure, Reads, Set, Undelivered};
    let endings = OCCASIONS.map(|occasion| {
        let (remains, endings) = full().leave(occasion, FREE);
        assert!(remains.is_blank(), "{occasion:?}");
        endings
    });
    let deletion = vec![AllRecords(Some(ENTRY)), Set, Reads, Undelivered(())];
    let other = || vec![Failure, Set, Reads];
    assert_eq!(endings, [other(), deletion, other(), other()]);
}

#[test]
fn a_run_keeps_what_it_relies_on_but_reports_nothing() {
    for occasion in OCCASIONS {
        let mut record = full();
        record.handles.take();
        let (mut record, endings) = record.leave(occasion, FREE);
        assert!(record.handles.have_expired());
        assert!(record.retrying.is_none() && record.position.is_none());
        // Without these, the run could delete what an owner wants kept, or what the cache has missed.
        assert!(record.set.is_orphaning && record.finalizer.is_doubted);
        assert!(!endings.contains(&Ending::Reads) && !endings.contains(&Ending::Set));

        assert_eq!(record.handles.give_back(), Some(occasion));
        let (record, endings) = record.leave(occasion, FREE);
        assert!(record.is_blank());
        assert!(endings.contains(&Ending::Reads) && endings.contains(&Ending::Set));
    }
}

#[test]
fn the_record_ends_with_its_last_handle_unless_the_object_is_back() {
    for is_back in [false, true] {
        let mut record = full();
        record.handles.take();
        record.handles.take();
        let (mut record, _) = record.leave(Occasion::HandOver, FREE);
        assert_eq!(record.handles.give_back(), None);
        if is_back {
            record.handles.renew();
        }
        let due = (!is_back).then_some(Occasion::HandOver);
        assert_eq!(record.handles.give_back(), due);
    }
}

#[test]
fn a_deletion_keeps_what_the_release_of_the_finalizer_needs() {
    let (mut record, _) = full().leave(Occasion::Deletion, WITH_FINALIZER);
    assert_eq!(record.finalizer, FinalizerState::RELEASING);
    assert!(record.set.is_orphaning && record.retrying.is_none());

    record.retrying = Some(());
    let (record, _) = record.leave(Occasion::Deletion, WITH_FINALIZER);
    assert!(record.retrying.is_some());
    assert!(
        record
            .leave(Occasion::HandOver, WITH_FINALIZER)
            .0
            .is_blank()
    );
}

#[test]
fn a_successor_keeps_its_reads_and_a_returning_object_its_commands() {
    let leave = |name| full().leave(Occasion::Deletion, Circumstances { name, ..FREE });
    assert!(!leave(Name::Taken).1.contains(&Ending::Reads));
    let (record, endings) = leave(Name::Own);
    assert!(record.inbox.is_some() && !endings.contains(&Ending::Undelivered(())));
}

#[test]
fn stored_state_goes_only_if_no_host_repeats_the_cleanup() {
    let unrecorded = ObjectRecord {
        ledger: None,
        ..full()
    };
    let (_, endings) = unrecorded.leave(Occasion::LostFinalizer, WITH_FINALIZER);
    assert!(endings.contains(&Ending::StoredState));
}
