use tokio::time::{sleep, timeout};

use super::stores::set_tier;
use super::*;

impl Fixture {
    /// Returns a synced informer of all namespaces.
    async fn informer(&self, budget: u64) -> Arc<Informer> {
        let all = Subject::new(None, config_maps(), "");
        let informer =
            self.watches
                .informer(all, &self.client, &Budget::new(budget), &self.tasks, 1);
        informer.started().await;
        informer
    }

    fn share(&self, account: Option<&str>, labels: &str, sharing: Sharing) -> Events {
        let subject = Subject {
            label_selector: labels.to_owned(),
            ..subject(account)
        };
        let open = || {
            self.watches
                .subscribe(subject.clone(), &self.client, &self.tasks, 1)
        };
        self.watches
            .share(subject.clone(), &self.client, 1, sharing, open)
    }

    /// Returns the number of listings so far, and the number of open watches.
    fn counts(&self) -> (usize, usize) {
        let gateway = self.gateway.lock();
        (gateway.listings, Arc::strong_count(&gateway.open) - 1)
    }
}

fn from_start() -> Sharing {
    Sharing::FromStart(Mark::default())
}

async fn assert_silent(events: &mut Events) {
    assert_eq!(
        timeout(Duration::from_secs(20), next(events)).await.ok(),
        None
    );
}

#[tokio::test(start_paused = true)]
async fn an_informer_replaces_a_narrower_watch_and_shares_its_documents() {
    let fixture = Fixture::new().await;
    let mut events = fixture.share(None, "tier=1", Sharing::AfterListing);
    listing(&mut events).await;
    let informer = fixture.informer(1 << 20).await;
    assert_silent(&mut events).await;
    assert_eq!(fixture.counts(), (2, 1));

    fixture.create("a").await;
    set_tier(&fixture, "a", "1").await;
    let Some(Ok(Event::Apply(entered))) = events.next().await else {
        panic!("the object did not enter the selection")
    };
    let stored = informer.read(|store| store.get(&entered.key())?.json.clone());
    assert!(std::ptr::eq(
        stored.unwrap().unwrap().as_str(),
        entered.document().unwrap().as_str()
    ));
    set_tier(&fixture, "a", "2").await;
    let Some(Ok(Event::Delete(left))) = events.next().await else {
        panic!("the object did not leave the selection")
    };
    assert_eq!(left.label("tier").as_deref(), Some("1"));
    assert_eq!(left.version(), fixture.get("a").await.version());

    drop(informer);
    set_tier(&fixture, "a", "1").await;
    assert_eq!(next(&mut events).await, "applied a");
    assert_silent(&mut events).await;
    assert_eq!(fixture.counts(), (2, 1));
}

#[tokio::test(start_paused = true)]
async fn only_a_new_reader_of_the_same_account_lists_from_a_store() {
    let fixture = Fixture::new().await;
    fixture.create("a").await;
    let _informer = fixture.informer(1 << 20).await;
    for (account, sharing, counts) in [
        (None, from_start(), (1, 1)),
        (Some("other"), from_start(), (2, 2)),
        (None, Sharing::FromStart(Mark::of(None)), (3, 2)),
        (None, Sharing::AfterListing, (4, 2)),
    ] {
        let mut events = fixture.share(account, "", sharing);
        assert_eq!(listing(&mut events).await, ["init", "listed a", "done"]);
        assert_silent(&mut events).await;
        assert_eq!(fixture.counts(), counts);
    }
}

#[tokio::test(start_paused = true)]
async fn a_lagging_informer_shows_a_reader_nothing_older_than_its_listing() {
    let fixture = Fixture::new().await;
    let _informer = fixture.informer(1 << 20).await;
    let lag = fixture.hold_open_watches().await;
    fixture.create("gone").await;
    fixture.delete("gone").await;
    let mut events = fixture.share(None, "", Sharing::AfterListing);
    assert_eq!(listing(&mut events).await, ["init", "done"]);
    assert_silent(&mut events).await;
    drop(lag);
    fixture.create("a").await;
    assert_eq!(next(&mut events).await, "applied a");
    timeout(TIMEOUT, events.next()).await.unwrap_err();
    assert_eq!(fixture.counts(), (2, 1));
}

#[tokio::test(start_paused = true)]
async fn a_lagging_reader_loses_no_deletion_to_a_newer_informer() {
    let fixture = Fixture::new().await;
    fixture.create("a").await;
    let mut events = fixture.share(None, "", Sharing::AfterListing);
    listing(&mut events).await;
    let lag = fixture.hold_open_watches().await;
    fixture.delete("a").await;
    let _informer = fixture.informer(1 << 20).await;
    assert_silent(&mut events).await;
    drop(lag);
    assert_eq!(next(&mut events).await, "deleted a");
}

#[tokio::test(start_paused = true)]
async fn a_slow_follower_or_a_full_budget_loses_no_event_and_lists_nothing() {
    for (budget, changes) in [(1 << 30, followers::MAX_BUFFERED + 9), (10_000, 40)] {
        let fixture = Fixture::new().await;
        let _informer = fixture.informer(budget).await;
        let mut events = fixture.share(None, "", from_start());
        listing(&mut events).await;
        for number in 0..changes {
            fixture.create(&format!("n{number}")).await;
        }
        sleep(Duration::from_secs(1)).await;
        for number in 0..changes {
            assert_eq!(next(&mut events).await, format!("applied n{number}"));
        }
        assert_eq!(fixture.counts(), (1, 2));
    }
}

#[tokio::test(start_paused = true)]
async fn a_follower_gets_its_own_denial_and_lists_after_an_expiry() {
    let fixture = Fixture::new().await;
    let _informer = fixture.informer(1 << 20).await;
    let mut events = fixture.share(None, "", from_start());
    listing(&mut events).await;
    fixture.create("a").await;
    assert_eq!(next(&mut events).await, "applied a");
    fixture.cut(Some(Fault::Status(403)));
    assert!(events.next().await.unwrap().unwrap_err().is_denial());
    fixture.cut(Some(Fault::Expired));
    assert_eq!(
        listing(&mut events).await[1..],
        ["init", "listed a", "done"]
    );
    fixture.cut(Some(Fault::Gone));
    assert_eq!(
        listing(&mut events).await[1..],
        ["init", "listed a", "done"]
    );
}

#[tokio::test(start_paused = true)]
async fn a_store_catches_up_with_a_write_and_lists_only_if_its_event_stays_away() {
    for (keeps_lagging, listings) in [(false, 1), (true, 2)] {
        let fixture = Fixture::new().await;
        let informer = fixture.informer(1 << 20).await;
        let lag = fixture.hold_open_watches().await;
        fixture.create("a").await;
        let written = fixture.get("a").await;
        informer.catch_up(Mark::of(written.version()), &fixture.tasks);
        assert_eq!(informer.state(), SyncState::Starting);
        let _lag = keeps_lagging.then_some(lag);
        informer.started().await;
        assert_eq!(
            informer.read(|store| store.get(&written.key()).is_some()),
            Ok(true)
        );
        sleep(TIMEOUT).await;
        assert_eq!(fixture.counts(), (listings, 1));
    }
}
