//! Properties that hold for every sequence of events.

use super::*;

#[derive(Debug, Clone)]
enum Event {
    Observe(u8, u64),
    Gone(u8),
    End(u8, u8),
    Wait(u64),
}

fn any_event() -> impl Strategy<Value = Event> {
    prop_oneof![
        4 => (0..4u8, 0..3u64).prop_map(|(name, number)| Event::Observe(name, number)),
        1 => (0..4u8).prop_map(Event::Gone),
        4 => (0..8u8, 0..4u8).prop_map(|(index, variant)| Event::End(index, variant)),
        1 => (0..5000u64).prop_map(Event::Wait),
    ]
}

fn finish_for(variant: u8, is_batch: bool) -> Finish {
    match variant {
        0 | 1 => Finish::Succeeded,
        2 if is_batch => Finish::Split {
            failure: failure(FaultKind::ResourceGeneric),
        },
        2 => restart(1),
        _ => Finish::Failed {
            failure: failure(FaultKind::ResourcePermission),
            failures: 1,
        },
    }
}

fn check_invariants(harness: &Harness) {
    assert!(
        harness.in_flight.len() <= 2,
        "more runs than the concurrency allows"
    );
    let mut seen = BTreeSet::new();
    for member in harness.in_flight.values().flatten() {
        assert!(
            seen.insert(member.key.clone()),
            "{} is in two runs at once",
            member.key
        );
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(512))]

    /// No object is ever in two runs at once. Once the queue has no more work, every existing object has passed its phases in its newest
    /// version, and every deleted object has passed the deletion phases.
    #[test]
    fn the_newest_version_of_every_object_is_eventually_processed(
        events in prop::collection::vec(any_event(), 0..60),
        batched: bool,
    ) {
        let mut declared = configurator();
        if batched {
            declared.batch = Some(BatchOptions { max_size: 3, max_delay: Duration::from_millis(200) });
        }
        let mut harness = Harness::listed(declared);
        let mut exists: BTreeMap<u8, (u64, u64)> = BTreeMap::new();
        let mut last_uid = 0;
        let mut done: BTreeMap<String, ContentDigest> = BTreeMap::new();
        let mut deleted: BTreeSet<String> = BTreeSet::new();
        let mut all: BTreeSet<String> = BTreeSet::new();
        let settle = |harness: &mut Harness, ticket: Ticket, finish: Finish, done: &mut BTreeMap<String, ContentDigest>, deleted: &mut BTreeSet<String>| {
            if finish == Finish::Succeeded {
                for member in &harness.in_flight[&ticket] {
                    if member.event == WatchEvent::Deleted {
                        deleted.insert(member.uid.clone());
                    } else {
                        done.insert(member.uid.clone(), member.content);
                    }
                }
            }
            let outcome = harness.finished(ticket, finish);
            let actions = harness.queue.end(ticket, outcome, harness.now);
            harness.record(actions);
        };
        for event in events {
            match event {
                Event::Observe(name, number) => {
                    let (uid, _) = *exists.entry(name).or_insert_with(|| { last_uid += 1; (last_uid, 0) });
                    exists.insert(name, (uid, number));
                    all.insert(uid.to_string());
                    harness.observe_with_uid(&name.to_string(), &uid.to_string(), number);
                }
                Event::Gone(name) => {
                    if let Some((uid, _)) = exists.remove(&name) {
                        let actions = harness.queue.gone(&key(&name.to_string()), &uid.to_string(), harness.now);
                        harness.record(actions);
                    }
                }
                Event::End(index, variant) => {
                    let ticket = harness.in_flight.keys().nth(usize::from(index)).copied();
                    if let Some(ticket) = ticket {
                        let is_batch = harness.in_flight[&ticket].len() > 1;
                        settle(&mut harness, ticket, finish_for(variant, is_batch), &mut done, &mut deleted);
                    }
                }
                Event::Wait(millis) => { harness.wait(millis); }
            }
            check_invariants(&harness);
        }
        // From here on, every run succeeds. Change each object once more, so that permanently failed objects run again.
        for (name, (uid, number)) in &mut exists {
            *number += 100;
            harness.observe_with_uid(&name.to_string(), &uid.to_string(), *number);
        }
        // A failed cleanup holds its name until someone retries it.
        let actions = harness.queue.retry_failed(harness.now);
        harness.record(actions);
        for _ in 0..1000 {
            while let Some(ticket) = harness.in_flight.keys().next().copied() {
                settle(&mut harness, ticket, Finish::Succeeded, &mut done, &mut deleted);
                check_invariants(&harness);
            }
            match harness.queue.next_deadline() {
                Some(next) => {
                    let wait = next.since(harness.now);
                    harness.wait(u64::try_from(wait.as_millis()).unwrap());
                }
                None => break,
            }
        }
        prop_assert!(harness.queue.is_settled());
        for (uid, number) in exists.values() {
            prop_assert_eq!(done.get(&uid.to_string()), Some(&content(*number)));
        }
        let existing: BTreeSet<String> = exists.values().map(|(uid, _)| uid.to_string()).collect();
        let missing = all.difference(&existing).filter(|uid| !deleted.contains(*uid)).count();
        prop_assert!(missing == 0, "{missing} deletions were not handled");
    }
}
