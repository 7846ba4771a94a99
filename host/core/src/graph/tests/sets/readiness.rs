//! Members that are progressing or have failed.

use std::time::Duration;

use expect_test::expect;

use super::{check, graph_of};
use crate::graph::entry::Entry;
use crate::graph::observation::Health;
use crate::graph::tests::server::{Server, entry, graph, key};

#[test]
fn a_wait_reports_its_reason_and_fails_at_the_timeout() {
    let slow = Entry {
        timeout: Some(Duration::from_secs(60)),
        ..entry("db")
    };
    let graph = graph_of(vec![slow, entry("web: db")]);
    let mut server = Server::default();
    let waiting = Health::Waiting("1 of 3 replicas are ready".to_owned());
    server.healths.insert(key("db"), waiting.clone());
    check(
        server.run(&graph),
        expect![[r#"
            observe db web
            record db web
            create db
            confirm db
            progressing
              db: waiting: 1 of 3 replicas are ready
              web: blocked: waits for db: 1 of 3 replicas are ready
              plans again after 60 s
        "#]],
    );
    server.wait(60);
    check(
        server.run(&graph),
        expect![[r#"
            failed
              db: failed: ConfigMap shop/db was not ready within 60 s: 1 of 3 replicas are ready
              web: blocked: waits for db: ConfigMap shop/db was not ready within 60 s: 1 of 3 replicas are ready
        "#]],
    );
    // The member becomes ready after the timeout.
    server.get("db").health = Health::Ready;
    server.observe_all();
    check(
        server.run(&graph),
        expect![[r#"
        create web
        confirm web
        ready
    "#]],
    );
    // The member loses its readiness. Existing dependents remain, and their updates wait.
    server.get("db").health = waiting;
    let now = server.now;
    server.get("db").unready_since = now;
    server.observe_all();
    server.change("web");
    check(
        server.run(&graph),
        expect![[r#"
            progressing
              db: waiting: 1 of 3 replicas are ready
              web: blocked: waits for db: 1 of 3 replicas are ready
              plans again after 60 s
        "#]],
    );
}

#[test]
fn a_failed_member_is_distinguished_from_a_progressing_one() {
    let graph = graph(&["db", "web: db", "cache"]);
    let mut server = Server::default();
    let failed = Health::Failed("the image does not exist".to_owned());
    server.healths.insert(key("db"), failed);
    check(
        server.run(&graph),
        expect![[r#"
            observe db web cache
            record db web cache
            create db cache
            confirm db cache
            failed
              db: failed: the image does not exist
              web: blocked: waits for db: the image does not exist
        "#]],
    );
}
