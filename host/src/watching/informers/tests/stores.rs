use kube::api::{Patch, PatchParams};
use tokio::sync::mpsc;
use tokio::time::{sleep, timeout};

use super::*;

/// An informer, and its notifications as text.
struct Observed {
    informer: Arc<Informer>,
    changes: mpsc::Receiver<String>,
    _listener: Listener,
}

impl Observed {
    fn new(fixture: &Fixture, subject: Subject, budget: &Budget) -> Self {
        let informer =
            fixture
                .watches
                .informer(subject, &fixture.client, budget, &fixture.tasks, 1);
        let (sender, changes) = mpsc::channel(100);
        let _listener = informer.listen(move |change| {
            let text = match change {
                Change::Object { old, new } => format!("{} > {}", describe(*old), describe(*new)),
                Change::Unstored(object) => format!("unstored {}", object.key.name),
                Change::Missed => "missed".to_owned(),
                Change::State(SyncState::Broken(_)) => "Broken".to_owned(),
                Change::State(SyncState::Forbidden(_)) => "Forbidden".to_owned(),
                Change::State(state) => format!("{state:?}"),
            };
            sender.try_send(text).unwrap();
        });
        Self {
            informer,
            changes,
            _listener,
        }
    }

    /// Returns the notifications that precede `last`.
    async fn until(&mut self, last: &str) -> Vec<String> {
        let mut seen = Vec::new();
        loop {
            match timeout(Duration::from_secs(300), self.changes.recv()).await {
                Ok(Some(change)) if change == last => return seen,
                Ok(Some(change)) => seen.push(change),
                _ => panic!("expected {last:?} after {seen:?}"),
            }
        }
    }

    fn names(&self, namespace: &str, tier: Option<&str>) -> Vec<String> {
        let objects = self
            .informer
            .read(|store| store.list(namespace, tier.map(|tier| ("tier", tier))));
        objects
            .unwrap()
            .iter()
            .map(|object| object.key.name.clone())
            .collect()
    }
}

fn describe(object: Option<&CachedObject>) -> String {
    object.map_or("none".to_owned(), |object| {
        format!(
            "{}{}",
            object.key.name,
            object.labels.get("tier").unwrap_or_default()
        )
    })
}

pub(super) async fn set_tier(fixture: &Fixture, name: &str, tier: &str) {
    let patch = Patch::Merge(json!({"metadata": {"labels": {"tier": tier}}}));
    fixture
        .objects()
        .patch(name, &PatchParams::default(), &patch)
        .await
        .unwrap();
}

#[tokio::test(start_paused = true)]
async fn a_relist_reports_only_differences_and_updates_the_indexes() {
    let (fixture, budget) = (Fixture::new().await, Budget::new(1 << 20));
    for name in ["a", "b", "c"] {
        fixture.create(name).await;
        set_tier(&fixture, name, "1").await;
    }
    let mut observed = Observed::new(&fixture, subject(None), &budget);
    assert!(observed.until("Synced").await.is_empty());
    fixture.cut(Some(Fault::Status(503)));
    observed.until("Broken").await;
    assert!(observed.informer.read(|_| ()).is_err());
    set_tier(&fixture, "b", "2").await;
    fixture.delete("c").await;
    fixture.create("d").await;
    fixture.cut(Some(Fault::Expired));
    let mut changes = observed.until("c1 > none").await;
    changes.retain(|change| change.contains('>'));
    assert_eq!(changes, ["b1 > b2", "none > d"]);
    assert!(observed.until("Synced").await.is_empty());
    assert_eq!(observed.names("", None), ["a", "b", "d"]);
    assert_eq!(observed.names("", Some("1")), ["a"]);
    assert_eq!(observed.names("default", Some("2")), ["b"]);
    assert!(observed.names("another", None).is_empty());
    assert!(observed.names("another", Some("2")).is_empty());
    let live = fixture.get("b").await;
    let cached = observed
        .informer
        .read(|store| store.get(&live.key())?.json.clone());
    assert_eq!(
        cached.unwrap().unwrap().to_value(),
        serde_json::to_value(&live).unwrap()
    );
}

#[tokio::test(start_paused = true)]
async fn an_informer_is_shared_within_an_account_and_ends_when_unused() {
    let (fixture, budget) = (Fixture::new().await, Budget::new(1 << 20));
    fixture.create("a").await;
    fixture.create("b").await;
    let all = [Some("x"), Some("x"), Some("y")]
        .map(|account| Observed::new(&fixture, subject(account).named("a"), &budget));
    for observed in &all {
        observed.informer.started().await;
        assert_eq!(observed.names("", None), ["a"]);
    }
    assert_eq!(fixture.opened.load(Ordering::Relaxed), 2);
    assert!(budget.used() > 0);
    drop(all);
    assert_eq!(budget.used(), 0);
    assert!(fixture.watches.users.lock().is_empty());
    sleep(Duration::from_secs(600)).await;
    assert_eq!(fixture.opened.load(Ordering::Relaxed), 2);
}

#[tokio::test(start_paused = true)]
async fn a_revoked_permission_empties_the_store_within_five_minutes() {
    let (fixture, budget) = (Fixture::new().await, Budget::new(1 << 20));
    let mut observed = Observed::new(&fixture, subject(None), &budget);
    observed.until("Synced").await;
    fixture.gateway.lock().fault = Some(Fault::Status(403));
    // The events keep the open watch from timing out.
    for minute in 0..5 {
        assert_eq!(observed.informer.state(), SyncState::Synced);
        fixture.create(&format!("n{minute}")).await;
        sleep(Duration::from_secs(60)).await;
    }
    assert!(matches!(
        observed.informer.read(|_| ()),
        Err(SyncState::Forbidden(_))
    ));
    assert_eq!(budget.used(), 0);
    observed.until("Forbidden").await;
    fixture.cut(None);
    assert_eq!(observed.until("Synced").await, ["missed"]);
    assert_eq!(observed.names("", None).len(), 5);
}

#[tokio::test(start_paused = true)]
async fn a_store_is_synced_only_while_its_watch_is_open() {
    let (fixture, budget) = (Fixture::new().await, Budget::new(1 << 20));
    // The account may list, but not watch.
    fixture.cut(Some(Fault::Status(403)));
    let mut observed = Observed::new(&fixture, subject(None), &budget);
    assert!(observed.until("Forbidden").await.is_empty());
    for fault in [Fault::Status(503), Fault::Silent] {
        fixture.cut(None);
        observed.until("Synced").await;
        fixture.cut(Some(fault));
        assert!(observed.until("Broken").await.is_empty());
    }
}

#[tokio::test(start_paused = true)]
async fn an_informer_over_its_budget_reports_changes_and_recovers() {
    let (fixture, budget) = (Fixture::new().await, Budget::new(10_000));
    fixture.create_sized("large", 20_000).await;
    let mut observed = Observed::new(&fixture, subject(None), &budget);
    assert!(observed.until("OverBudget").await.is_empty());
    assert_eq!(budget.used(), 0);
    // The watch resumes meanwhile, and must not list again.
    sleep(Duration::from_secs(600)).await;
    fixture.create("a").await;
    fixture.delete("large").await;
    assert_eq!(
        observed.until("Synced").await,
        ["unstored a", "unstored large", "Broken", "missed"]
    );
    assert_eq!(observed.names("", None), ["a"]);
    fixture.create_sized("large", 20_000).await;
    assert_eq!(observed.until("OverBudget").await, ["none > large"]);
    assert_eq!(budget.used(), 0);
}

#[tokio::test(start_paused = true)]
async fn a_requested_relist_includes_all_earlier_writes() {
    let (fixture, budget) = (Fixture::new().await, Budget::new(1 << 20));
    let observed = Observed::new(&fixture, subject(None), &budget);
    // The first listing has not started, so it is recent enough.
    observed.informer.relist();
    observed.informer.started().await;
    assert_eq!(fixture.opened.load(Ordering::Relaxed), 1);
    fixture.create("a").await;
    observed.informer.relist();
    assert_eq!(observed.informer.read(|_| ()), Err(SyncState::Starting));
    observed.informer.started().await;
    assert_eq!(observed.names("", None), ["a"]);
    assert_eq!(fixture.opened.load(Ordering::Relaxed), 2);
}

#[tokio::test(start_paused = true)]
async fn a_share_of_the_budget_leaves_as_much_free_as_it_uses() {
    let (fixture, budget) = (Fixture::new().await, Budget::new(50_000));
    fixture.create_sized("large", 20_000).await;
    fixture.create("small").await;
    let mut running = Vec::new();
    for (account, name, state) in [
        ("x", "large", "Synced"),
        ("y", "large", "OverBudget"),
        ("z", "small", "Synced"),
    ] {
        let mut observed = Observed::new(
            &fixture,
            subject(Some(account)).named(name),
            &budget.share(),
        );
        assert!(observed.until(state).await.is_empty());
        running.push(observed);
    }
}

#[tokio::test(start_paused = true)]
async fn a_change_of_roles_ends_the_pause_after_a_denial() {
    let (fixture, budget) = (Fixture::new().await, Budget::new(1 << 20));
    fixture.cut(Some(Fault::Status(403)));
    let observed = Observed::new(&fixture, subject(None), &budget);
    sleep(Duration::from_secs(1000)).await;
    // Wait for the start of a pause.
    let opened = fixture.opened.load(Ordering::Relaxed);
    while fixture.opened.load(Ordering::Relaxed) == opened {
        sleep(Duration::from_secs(1)).await;
    }
    fixture.cut(None);
    // The second change finds the watch open, and must leave it synced.
    for _ in 0..2 {
        fixture.watches.revocations.rbac_changes.notify("default");
        sleep(Duration::from_secs(30)).await;
        assert_eq!(observed.informer.state(), SyncState::Synced);
    }
}
