//! Tests of the order and concurrency with which the host creates members.

use expect_test::expect;

use super::{check, graph_of, rejection};
use crate::graph::entry::{Entry, Provides};
use crate::graph::member::MemberKey;
use crate::graph::observation::{Presence, RejectionKind};
use crate::graph::tests::server::{Server, entry, graph, key};
use crate::time::Timestamp;

#[test]
fn members_are_created_after_their_dependencies() {
    let graph = graph(&["web: db cache", "db", "cache", "ingress: web"]);
    let mut server = Server::default();
    check(
        server.run(&graph),
        expect![[r#"
        observe web db cache ingress
        record web db cache ingress
        create db cache
        confirm db cache; create web
        confirm web; create ingress
        confirm ingress
        ready
    "#]],
    );
    // Neither a second plan nor another host finds anything to do.
    check(
        server.run(&graph),
        expect![[r#"
        ready
    "#]],
    );
    server.restart();
    check(
        server.run(&graph),
        expect![[r#"
        observe web db cache ingress
        ready
    "#]],
    );
}

#[test]
fn concurrent_actions_stay_within_the_limit() {
    let mut server = Server {
        parallel: 2,
        ..Server::default()
    };
    check(
        server.run(&graph(&["a", "b", "c"])),
        expect![[r#"
        observe a b
        record a b; observe c
        record c; create a b
        confirm a b; create c
        confirm c
        ready
    "#]],
    );
    server.restart();
    // Actions in flight count toward the limit.
    server.observation("a").is_busy = true;
    let plan = server.plan(&graph(&["a", "b", "c"]));
    assert_eq!(plan.actions.len(), 1, "{plan:?}");
}

/// Returns a CustomResourceDefinition, an object of its kind, a Namespace and an object in it. No entry declares a dependency.
fn without_dependencies() -> Vec<Entry> {
    let object = |name: &str, group: &str, kind: &str, namespace: &str| Entry {
        key: MemberKey::Kubernetes {
            group: group.to_owned(),
            kind: kind.to_owned(),
            namespace: namespace.to_owned(),
            name: name.to_owned(),
        },
        ..entry(name)
    };
    let definition = Provides::Kind {
        group: "shop.example".to_owned(),
        kind: "Widget".to_owned(),
    };
    vec![
        object("widget", "shop.example", "Widget", "other"),
        entry("config"),
        Entry {
            provides: Some(Provides::Namespace("shop".to_owned())),
            ..object("shop", "", "Namespace", "")
        },
        Entry {
            provides: Some(definition),
            ..object(
                "widgets",
                "apiextensions.k8s.io",
                "CustomResourceDefinition",
                "",
            )
        },
    ]
}

#[test]
fn definitions_and_namespaces_are_created_before_their_objects() {
    let mut server = Server::default();
    check(
        server.run(&graph_of(without_dependencies())),
        expect![[r#"
        observe widget config shop widgets
        record widget config shop widgets
        create shop widgets
        confirm shop widgets; create widget config
        confirm widget config
        ready
    "#]],
    );
    check(
        server.delete(),
        expect![[r#"
            delete widget
            forget widget
            delete config
            forget config
            delete shop widgets
            forget shop widgets
            complete
        "#]],
    );
}

#[test]
fn a_kind_that_is_not_served_is_awaited_only_if_its_definition_is_an_entry() {
    let mut entries = without_dependencies();
    let widget = entries[0].key.clone();
    let mut server = Server::default();
    server.run(&graph_of(entries.clone()));
    server.observations.get_mut(&widget).unwrap().found = Presence::NoKind;
    check(
        server.run(&graph_of(entries.clone())),
        expect![[r#"
            progressing
              widget: waiting: the API server does not serve the kind of Widget.shop.example other/widget yet
        "#]],
    );
    entries.pop();
    check(
        server.run(&graph_of(entries.clone())),
        expect![[r#"
            remove widgets
            failed
              widget: failed: the API server does not serve the kind of Widget.shop.example other/widget in this version; check `apiVersion`, or install its CustomResourceDefinition
              - widgets: Deferred
        "#]],
    );
    // If the server no longer serves a kind, its objects count as deleted.
    server.version = 2;
    entries.remove(0);
    check(
        server.run(&graph_of(entries)),
        expect![[r#"
        remove widget; mark widgets
        delete widgets
        forget widgets
        forget widget
        ready
    "#]],
    );
}

#[test]
fn a_failure_blocks_only_its_dependents() {
    let graph = graph(&["db", "web: db", "cache", "ingress: web", "job: cache"]);
    let mut server = Server::default();
    server
        .rejections
        .insert(key("db"), rejection(RejectionKind::Permanent));
    check(
        server.run(&graph),
        expect![[r#"
            observe db web cache ingress job
            record db web cache ingress job
            create db cache
            confirm cache; create job
            confirm job
            failed
              db: failed: the server says no
              web: blocked: waits for db: the server says no
              ingress: blocked: waits for web → db: the server says no
        "#]],
    );
    // The server stops rejecting the write.
    server.rejections.clear();
    server.observation("db").rejection = None;
    check(
        server.run(&graph),
        expect![[r#"
        create db
        confirm db; create web
        confirm web; create ingress
        confirm ingress
        ready
    "#]],
    );
}

#[test]
fn a_rejected_write_is_retried_at_its_retry_time() {
    let graph = graph(&["a"]);
    let mut server = Server::default();
    let at = Timestamp::from_millis(5_000);
    server
        .rejections
        .insert(key("a"), rejection(RejectionKind::RetryAt(at)));
    check(
        server.run(&graph),
        expect![[r#"
            observe a
            record a
            create a
            progressing
              a: waiting: the server says no
              plans again after 5 s
        "#]],
    );
    server.wait(5);
    server.rejections.clear();
    check(
        server.run(&graph),
        expect![[r#"
        create a
        confirm a
        ready
    "#]],
    );
}
