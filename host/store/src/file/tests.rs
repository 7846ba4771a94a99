//! The file store on a disk that fails on demand.
//!
//! The store *publishes* a transaction by running its callback.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};

use futures::future::join_all;

use crate::testing::{Disk, Fault, SeededRng, WriterBlocker};
use crate::{Read as _, Store, StoreError, StoreOptions, WriteError};

type PublishedRevisions = Arc<Mutex<Vec<u64>>>;

fn put(store: &Store, key: &'static str, value: Vec<u8>) -> Result<u64, WriteError<String>> {
    store.write_blocking(move |tx| {
        tx.put(key, value);
        Ok(tx.revision())
    })
}

fn value_length(store: &Store, key: &str) -> Result<Option<usize>, StoreError> {
    Ok(store.get(key.as_bytes())?.map(|value| value.len()))
}

#[test]
fn a_full_disk_fails_the_write_but_leaves_the_store_usable() {
    let disk = Disk::default();
    let store = disk.store().unwrap();
    assert_eq!(put(&store, "a", vec![1; 100]).unwrap(), 1);

    disk.set_full(true);
    let error = put(&store, "b", vec![1; 20_000_000]).unwrap_err();
    assert!(
        matches!(error, WriteError::Store(StoreError::Full { .. })),
        "{error:?}"
    );
    assert!(error.to_string().contains("free some space"), "{error}");

    disk.set_full(false);
    assert_eq!(value_length(&store, "a").unwrap(), Some(100));
    assert_eq!(value_length(&store, "b").unwrap(), None);
    assert_eq!(put(&store, "b", vec![1; 300_000]).unwrap(), 2);

    drop(store);
    let store = disk.store().unwrap();
    assert_eq!(value_length(&store, "b").unwrap(), Some(300_000));
    assert_eq!(put(&store, "c", vec![]).unwrap(), 3);
}

#[test]
fn a_panicking_transaction_writes_nothing() {
    let store = Disk::default().store().unwrap();
    let error = store
        .write_blocking::<(), String>(|tx| {
            tx.put("a", "1");
            panic!("on purpose")
        })
        .unwrap_err();
    assert!(error.to_string().contains("on purpose"), "{error}");
    assert_eq!(value_length(&store, "a").unwrap(), None);
    assert_eq!(put(&store, "b", vec![]).unwrap(), 1);
}

/// Returns a value long enough to give each key its own page, so that writing another key leaves that page unchanged.
fn content(revision: u64) -> String {
    format!("{revision:<3000}")
}

/// Writes a key and records the revision once the store publishes it. With `only_new`, refuses an existing key.
async fn publish(
    store: &Store,
    published: &PublishedRevisions,
    key: &'static str,
    only_new: bool,
) -> Result<u64, WriteError<&'static str>> {
    let published = Arc::clone(published);
    let change = move |tx: &mut crate::Transaction<'_>| {
        if only_new && tx.get(key.as_bytes()).unwrap().is_some() {
            return Err("exists");
        }
        tx.put(key, content(tx.revision()));
        Ok(tx.revision())
    };
    store
        .write_then(change, move |revision| {
            published.lock().unwrap().push(*revision);
        })
        .await
}

/// Injects a fault into a group of three writes, repairs the disk, and then cuts the power. Returns whether the fault occurred.
async fn check_fault(after: u64, fault: Fault) -> bool {
    let disk = Disk::default();
    let store = disk.store().unwrap();
    let published = PublishedRevisions::default();
    publish(&store, &published, "a", false).await.unwrap();

    let fault_index = disk.fail(after, fault);
    let blocker = WriterBlocker::start(&store);
    let writes = [("b", false), ("b", true), ("c", true)]
        .map(|(key, only_new)| publish(&store, &published, key, only_new));
    let (results, ()) = tokio::join!(join_all(writes), async { drop(blocker) });
    let was_injected = disk.operations() > fault_index;
    disk.repair();

    let revision = store.revision().unwrap();
    let revisions_up_to = |last| (1..=last).collect::<Vec<u64>>();
    let context = format!("{fault:?} after {after}: {results:?}");
    assert_eq!(
        *published.lock().unwrap(),
        revisions_up_to(revision),
        "{context}"
    );
    for (key, result) in ["b", "b", "c"].into_iter().zip(&results) {
        let found = store.get(key.as_bytes()).unwrap();
        match result {
            Ok(revision) => assert_eq!(found.unwrap(), content(*revision), "{context}"),
            Err(WriteError::Refused(_)) => assert!(found.is_some(), "{context}"),
            Err(WriteError::Store(StoreError::Unknown { .. })) => {}
            Err(WriteError::Store(_)) => assert_eq!(found, None, "{context}"),
        }
    }
    let last = publish(&store, &published, "d", false).await.unwrap();
    assert_eq!(
        *published.lock().unwrap(),
        revisions_up_to(last),
        "{context}"
    );

    let acknowledged = store.range(b"", 10).unwrap();
    disk.power_loss(&mut SeededRng::new(after));
    drop(store);
    let store = disk.store().unwrap();
    assert_eq!(store.range(b"", 10).unwrap(), acknowledged, "{context}");
    was_injected
}

/// Whichever operation fails, an error means that the store wrote nothing, unless the error reports an unknown outcome. The store publishes
/// every written transaction and makes it durable.
#[tokio::test]
async fn an_error_means_that_nothing_was_written() {
    for fault in [
        Fault::Retained,
        Fault::Forgotten,
        Fault::Reverted,
        Fault::Permanent,
    ] {
        let mut positions = 0;
        while check_fault(positions, fault).await {
            positions += 1;
        }
        assert!(positions > 5, "{fault:?}: {positions}");
    }
}

/// A sync fails, and the test kills the process before the store rewrites the lost data. The next process must not rely on data that is
/// readable but not on the disk. The store must open after a power loss at any point.
#[test]
fn data_from_a_failed_sync_of_an_earlier_process_is_discarded() {
    let mut positions = 0;
    loop {
        let disk = Disk::default();
        let store = disk.store().unwrap();
        put(&store, "a", vec![1; 3_000]).unwrap();
        let fault_index = disk.fail(positions, Fault::Forgotten);
        // The process cannot reopen the file.
        disk.fail(positions + 1, Fault::Permanent);
        let written = put(&store, "b", vec![2; 3_000]).is_ok();
        if disk.operations() <= fault_index {
            break;
        }
        positions += 1;
        disk.kill();
        drop(store);
        for power_off_after in 0.. {
            let disk = disk.copy();
            let store = disk.store().unwrap();
            let power_off_index = disk.fail(power_off_after, Fault::PowerOff);
            let acknowledged = put(&store, "c", vec![3; 3_000]).is_ok();
            let is_last = disk.operations() <= power_off_index;
            disk.power_loss(&mut SeededRng::new(power_off_after));
            drop(store);
            let context = format!("sync {positions}, power off after {power_off_after}");
            let store = disk.store().expect(&context);
            assert_eq!(value_length(&store, "a").unwrap(), Some(3_000), "{context}");
            assert!(
                !written || value_length(&store, "b").unwrap().is_some(),
                "{context}"
            );
            assert!(
                !acknowledged || value_length(&store, "c").unwrap().is_some(),
                "{context}"
            );
            if is_last {
                break;
            }
        }
    }
    assert!(positions > 3, "{positions}");
}

/// While the disk is broken, the outcome of a transaction that the store was flushing is unknown. If the file contains the transaction, the
/// store publishes it later.
#[tokio::test]
async fn an_outcome_that_was_unknown_is_published_later() {
    let mut unknown = 0;
    for after in 0.. {
        let disk = Disk::default();
        let store = disk.store().unwrap();
        let published = PublishedRevisions::default();
        let fault_index = disk.fail(after, Fault::Permanent);
        let result = publish(&store, &published, "a", false).await;
        if disk.operations() <= fault_index {
            break;
        }
        let is_unknown = matches!(result, Err(WriteError::Store(StoreError::Unknown { .. })));
        unknown += u32::from(is_unknown);
        assert!(store.get(b"a").is_err());
        assert_eq!(*published.lock().unwrap(), []);

        disk.repair();
        let exists = store.get(b"a").unwrap().is_some();
        assert!(is_unknown || !exists, "{after}: {result:?}");
        let expected = if exists { vec![1] } else { vec![] };
        assert_eq!(*published.lock().unwrap(), expected, "{after}: {result:?}");
    }
    assert!(unknown > 0);
}

/// Returns a store with a 20 MB file, whose last transaction deleted 150 of its 200 values.
fn sparse_store(disk: &Disk) -> Store {
    let store = disk.store().unwrap();
    for key in 0..200 {
        store
            .write_blocking(move |tx| {
                tx.put(format!("{key}"), vec![7; 100_000]);
                Ok::<_, ()>(())
            })
            .unwrap();
    }
    store
        .write_blocking(|tx| {
            (50..200).for_each(|key| tx.delete(format!("{key}")));
            Ok::<_, ()>(())
        })
        .unwrap();
    store
}

/// Runs one more iteration of the writer, with an empty transaction.
fn run_writer_once(store: &Store) {
    store.write_blocking(|_| Ok::<_, ()>(())).unwrap();
}

/// Runs the writer until it compacts the file, which it does only when its queue is empty.
fn wait_for_compaction(store: &Store, disk: &Disk) {
    for _ in 0..100_000 {
        if disk.file_length() < 8_000_000 {
            return;
        }
        run_writer_once(store);
    }
    panic!("the file still has {} bytes", disk.file_length());
}

#[test]
fn a_mostly_free_file_is_compacted_when_the_writer_is_idle() {
    let disk = Disk::default();
    let store = sparse_store(&disk);
    wait_for_compaction(&store, &disk);
    assert_eq!(store.range(b"", 1000).unwrap().len(), 50);
    disk.power_loss(&mut SeededRng::new(1));
    assert_eq!(disk.store().unwrap().range(b"", 1000).unwrap().len(), 50);
}

#[test]
fn compaction_does_not_wait_for_readers() {
    let disk = Disk::default();
    let store = disk.store().unwrap();
    put(&store, "big", vec![7; 20_000_000]).unwrap();
    store
        .read(|_| {
            put(&store, "big", vec![]).unwrap();
            run_writer_once(&store);
            assert!(disk.file_length() > 20_000_000);
        })
        .unwrap();
    wait_for_compaction(&store, &disk);
}

#[test]
fn a_file_too_large_to_compact_while_open_is_compacted_when_it_is_opened() {
    let disk = Disk::default();
    let options = StoreOptions {
        compact_open_bytes: 1_000_000,
        ..StoreOptions::default()
    };
    let store = disk.store_with(options.clone()).unwrap();
    put(&store, "kept", vec![7; 2_000_000]).unwrap();
    put(&store, "big", vec![7; 20_000_000]).unwrap();
    put(&store, "big", vec![]).unwrap();
    run_writer_once(&store);
    disk.kill();
    drop(store);
    assert!(disk.file_length() > 20_000_000);
    let store = disk.store_with(options).unwrap();
    assert!(disk.file_length() < 8_000_000, "{}", disk.file_length());
    assert_eq!(value_length(&store, "kept").unwrap(), Some(2_000_000));
}

/// An interrupted compaction never loses data.
#[test]
fn a_compaction_that_fails_loses_nothing() {
    let disk = Disk::default();
    disk.store_with(StoreOptions {
        free_percent: 100,
        ..StoreOptions::default()
    })
    .map(|store| {
        put(&store, "kept", vec![7; 500_000]).unwrap();
        put(&store, "big", vec![7; 3_000_000]).unwrap();
        for key in ["a", "b", "c", "d"] {
            put(&store, key, vec![7; 10_000]).unwrap();
        }
        put(&store, "big", vec![]).unwrap();
        disk.kill();
    })
    .unwrap();
    let image = disk.image();
    for after in 0.. {
        let fault = [Fault::PowerOff, Fault::Forgotten, Fault::Permanent][after as usize % 3];
        let disk = Disk::with_image(image.clone());
        let fault_index = disk.fail(after, fault);
        let opened = disk.store();
        if disk.operations() <= fault_index {
            assert!(disk.file_length() < 2_000_000, "{}", disk.file_length());
            assert!(after > 10, "{after}");
            break;
        }
        if let Ok(store) = opened
            && !disk.is_powered_off()
        {
            disk.repair();
            assert_eq!(
                value_length(&store, "kept").unwrap(),
                Some(500_000),
                "{fault:?} {after}"
            );
            put(&store, "e", vec![]).unwrap();
        }
        disk.power_loss(&mut SeededRng::new(after));
        let store = disk.store().unwrap();
        let lengths: Vec<_> = ["kept", "a", "b", "c", "d", "big"]
            .map(|key| value_length(&store, key).unwrap())
            .to_vec();
        let small = Some(10_000);
        let expected = vec![Some(500_000), small, small, small, small, Some(0)];
        assert_eq!(lengths, expected, "{fault:?} {after}");
    }
}

/// Flipped bits lead to an error or a result, never to a panic or a hang.
#[test]
fn flipped_bits_cause_no_panic_or_hang() {
    let disk = Disk::default();
    {
        let store = disk.store().unwrap();
        for key in ["a", "b", "c", "d"] {
            put(&store, key, vec![7; 3000]).unwrap();
        }
    }
    let intact = disk.image();
    // The database is mostly empty space, so flip bits only in the parts that hold data.
    let used: Vec<usize> = (0..intact.len())
        .step_by(64)
        .filter(|&offset| {
            intact[offset..(offset + 64).min(intact.len())]
                .iter()
                .any(|&byte| byte != 0 && byte != 7)
        })
        .collect();
    for offset in used.into_iter().step_by(29) {
        let mut bytes = intact.clone();
        for byte in &mut bytes[offset..(offset + 16).min(intact.len())] {
            *byte ^= 0xa5;
        }
        if let Ok(store) = Disk::with_image(bytes).store() {
            for key in ["a", "b", "c", "d"] {
                let _ = value_length(&store, key);
            }
            let _ = put(&store, "e", vec![1; 5000]);
        }
    }
}

#[test]
fn a_failed_write_returns_even_if_a_reader_reopens_the_file() {
    const WRITES: u64 = 2_000;
    let disk = Disk::default();
    let store = disk.store().unwrap();
    let is_finished = AtomicBool::new(false);
    std::thread::scope(|scope| {
        for _ in 0..2 {
            scope.spawn(|| {
                while !is_finished.load(Ordering::Relaxed) {
                    // The read may fail whenever the disk fails.
                    let _ = value_length(&store, "a");
                }
            });
        }
        for number in 0..WRITES {
            disk.fail(number % 12, Fault::Retained);
            let _ = put(&store, "a", vec![1; 10]);
            disk.repair();
        }
        is_finished.store(true, Ordering::Relaxed);
    });
    assert_eq!(value_length(&store, "a").unwrap(), Some(10));
}
