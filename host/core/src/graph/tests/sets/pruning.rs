//! Members that no longer have an entry.

use expect_test::expect;

use super::{check, graph_of};
use crate::graph::deletion::TerminationPolicy;
use crate::graph::entry::{Entry, OnDelete};
use crate::graph::observation::Health;
use crate::graph::plan::Pruning;
use crate::graph::tests::server::{Server, entry, graph, key, name_of};

#[test]
fn members_without_an_entry_are_pruned_in_reverse_order_at_the_end() {
    let mut server = Server::default();
    server.run(&graph(&["db", "web: db", "ingress: web"]));
    server.version = 2;
    let smaller = graph(&["new"]);
    check(
        server.run(&smaller),
        expect![[r#"
        observe new; remove db ingress web
        record new
        create new
        confirm new; mark ingress
        delete ingress
        forget ingress
        mark web
        delete web
        forget web
        mark db
        delete db
        forget db
        ready
    "#]],
    );
}

#[test]
fn nothing_is_pruned_while_an_entry_fails() {
    let mut server = Server::default();
    server.run(&graph(&["a", "old"]));
    server.version = 2;
    server
        .healths
        .insert(key("new"), Health::Failed("crashes".to_owned()));
    check(
        server.run(&graph(&["a", "new"])),
        expect![[r#"
            observe new; remove old
            record new
            create new
            confirm new
            failed
              new: failed: crashes
              - old: Deferred
        "#]],
    );
}

#[test]
fn a_large_prune_waits_for_a_confirmation() {
    let mut server = Server::default();
    server.run(&graph(&["a", "b", "c", "d", "e", "f", "g"]));
    server.version = 2;
    check(
        server.run(&graph(&["a"])),
        expect![[r#"
        remove b c d e f g
        prunes 6 of 7 after a confirmation
          - b: Deferred
          - c: Deferred
          - d: Deferred
          - e: Deferred
          - f: Deferred
          - g: Deferred
    "#]],
    );
    server.pruning = Pruning::Confirmed;
    check(
        server.run(&graph(&["a"])),
        expect![[r#"
        mark b c d e f g
        delete b c d e f g
        forget b c d e f g
        ready
    "#]],
    );
}

#[test]
fn a_member_that_gets_an_entry_again_loses_its_mark() {
    let mut server = Server::default();
    server.run(&graph(&["a", "b"]));
    server.version = 2;
    server.get("b").is_marked_for_pruning = true;
    server.observe_all();
    check(
        server.run(&graph(&["a", "b"])),
        expect![[r#"
        update b
        ready
    "#]],
    );
}

#[test]
fn a_canary_becomes_ready_without_pruning() {
    let mut server = Server::default();
    server.run(&graph(&["a", "b"]));
    server.version = 2;
    server.pruning = Pruning::Suspended;
    check(
        server.run(&graph(&["a", "c"])),
        expect![[r#"
        observe c; remove b
        record c
        create c
        confirm c
        ready
          - b: Deferred
    "#]],
    );
    server.pruning = Pruning::Confirmed;
    check(
        server.run(&graph(&["a", "c"])),
        expect![[r#"
        mark b
        delete b
        forget b
        ready
    "#]],
    );
}

#[test]
fn members_that_an_earlier_version_removed_are_deleted_first() {
    let mut server = Server {
        pruning: Pruning::Suspended,
        ..Server::default()
    };
    server.run(&graph(&["db", "web: db", "ingress: web"]));
    server.version = 2;
    server.run(&graph(&["db", "web: db"]));
    server.version = 3;
    server.run(&graph(&["db"]));
    server.pruning = Pruning::Confirmed;
    check(
        server.run(&graph(&["db"])),
        expect![[r#"
        mark ingress
        delete ingress
        forget ingress
        mark web
        delete web
        forget web
        ready
    "#]],
    );
}

#[test]
fn a_removed_workload_goes_before_what_its_pods_may_use() {
    let mut server = Server {
        pruning: Pruning::Suspended,
        ..Server::default()
    };
    server.run(&graph(&["claim-old", "job", "settings"]));
    server.version = 2;
    server.run(&graph(&["job", "settings"]));
    server.version = 3;
    server.pruning = Pruning::Confirmed;
    let actions = server.run(&graph(&[]));
    let steps = actions.split([';', '\n']).map(str::trim);
    let deletions = steps.filter(|step| step.starts_with("delete"));
    assert_eq!(Vec::from_iter(deletions), ["delete job", "delete settings"]);
}

#[test]
fn members_are_kept_according_to_their_entries_and_the_policy() {
    let with_on_delete = |name: &str, on_delete| Entry {
        on_delete,
        ..entry(name)
    };
    let entries = || {
        vec![
            entry("web"),
            with_on_delete("config", OnDelete::Retain),
            with_on_delete("backup", OnDelete::OnlyUnderWipeOut),
        ]
    };
    let mut server = Server::default();
    server.run(&graph_of(entries()));
    check(
        server.delete(),
        expect![[r#"
        release backup config; delete web
        forget backup config web
        complete
    "#]],
    );
    let remaining: Vec<&str> = server.objects.keys().map(name_of).collect();
    assert_eq!(remaining, ["backup", "config"]);
    let mut server = Server {
        policy: TerminationPolicy::WipeOut,
        ..Server::default()
    };
    server.run(&graph_of(entries()));
    check(
        server.delete(),
        expect![[r#"
        delete backup; release config; delete web
        forget backup config web
        complete
    "#]],
    );
    let mut server = Server {
        policy: TerminationPolicy::DoNotTerminate,
        ..Server::default()
    };
    server.run(&graph_of(entries()));
    check(
        server.delete(),
        expect![[r#"
        refused
          - backup: Deferred
          - config: Deferred
          - web: Deferred
    "#]],
    );
}
