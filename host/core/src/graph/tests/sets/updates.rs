//! Changed entries, and members that differ from their entries.

use expect_test::expect;

use super::{check, graph_of, groups, rejection};
use crate::graph::Graph;
use crate::graph::entry::{Entry, OnImmutable, Orders};
use crate::graph::observation::{MemberOwner, RejectionKind};
use crate::graph::plan::Pruning;
use crate::graph::tests::server::{Server, entry, graph};

#[test]
fn only_changed_entries_are_written() {
    let graph = graph(&["db", "web: db", "cache"]);
    let mut server = Server::default();
    server.run(&graph);
    server.change("db");
    server.change("web");
    check(
        server.run(&graph),
        expect![[r#"
        update db
        update web
        ready
    "#]],
    );
}

#[test]
fn orders_replace_dependencies_for_one_kind_of_action() {
    let orders = Orders {
        provision: groups(&["web", "db cache"]),
        update: groups(&["cache", "web db"]),
        terminate: groups(&["db", "web", "cache"]),
    };
    let entries = vec![entry("db"), entry("web: db"), entry("cache: web")];
    let graph = Graph::new(entries, &orders).unwrap();
    let mut server = Server::default();
    check(
        server.run(&graph),
        expect![[r#"
        observe db web cache
        record db web cache
        create web
        confirm web; create db cache
        confirm db cache
        ready
    "#]],
    );
    for name in ["db", "web", "cache"] {
        server.change(name);
    }
    check(
        server.run(&graph),
        expect![[r#"
        update cache
        update db web
        ready
    "#]],
    );
    check(
        server.delete(),
        expect![[r#"
        delete db
        forget db
        delete web
        forget web
        delete cache
        forget cache
        complete
    "#]],
    );
}

#[test]
fn a_creation_goes_first_where_orders_contradict_one_another() {
    let orders = Orders {
        provision: groups(&["primary", "replica"]),
        update: groups(&["replica", "primary"]),
        ..Orders::default()
    };
    let set = |names: &[&str]| {
        let entries = names.iter().map(|name| entry(name)).collect();
        Graph::new(entries, &orders).unwrap()
    };
    let small = Graph::new(vec![entry("primary")], &Orders::default()).unwrap();
    let mut server = Server::default();
    server.run(&small);
    server.change("primary");
    check(
        server.run(&set(&["primary", "replica"])),
        expect![[r#"
        observe replica
        record replica
        create replica
        confirm replica; update primary
        ready
    "#]],
    );
}

#[test]
fn a_lost_member_is_created_again() {
    let graph = graph(&["a"]);
    let mut server = Server::default();
    server.run(&graph);
    server.objects.clear();
    server.observe_all();
    check(
        server.run(&graph),
        expect![[r#"
        create a
        confirm a
        ready
    "#]],
    );
}

#[test]
fn a_member_that_is_being_deleted_is_created_again_when_it_is_gone() {
    let graph = graph(&["a"]);
    let mut server = Server::default();
    server.run(&graph);
    server.get("a").is_terminating = true;
    server.observe_all();
    check(
        server.run(&graph),
        expect![[r#"
            progressing
              a: waiting: ConfigMap shop/a is being deleted; the host creates it again when it is gone
        "#]],
    );
    server.objects.clear();
    server.observe_all();
    check(
        server.run(&graph),
        expect![[r#"
        create a
        confirm a
        ready
    "#]],
    );
}

#[test]
fn removed_labels_are_restored() {
    let graph = graph(&["a"]);
    let mut server = Server::default();
    server.run(&graph);
    server.get("a").owner = MemberOwner::Unowned;
    server.observe_all();
    check(
        server.run(&graph),
        expect![[r#"
        update a
        ready
    "#]],
    );
}

#[test]
fn an_immutable_field_is_changed_by_recreation_only_if_the_entry_allows_it() {
    let mut server = Server::default();
    let recreate = |name: &str| Entry {
        on_immutable: OnImmutable::Recreate,
        ..entry(name)
    };
    let graph = graph_of(vec![entry("job"), recreate("batch"), entry("web: batch")]);
    server.run(&graph);
    for name in ["job", "batch"] {
        server.change(name);
        server.observation(name).rejection = Some(rejection(RejectionKind::Immutable));
    }
    server.pruning = Pruning::Suspended;
    check(
        server.run(&graph),
        expect![[r#"
            progressing
              job: failed: the server says no
              batch: waiting: ConfigMap shop/batch is recreated when the canary is promoted or the pipeline completes
        "#]],
    );
    server.pruning = Pruning::Confirmed;
    check(
        server.run(&graph),
        expect![[r#"
            delete batch
            create batch
            confirm batch
            failed
              job: failed: the server says no
        "#]],
    );
}
