//! Existing objects, and how a set recognizes its members.

use expect_test::expect;

use super::{check, graph_of};
use crate::graph::entry::{Entry, OnExisting};
use crate::graph::observation::MemberOwner;
use crate::graph::tests::server::{Server, entry, graph, key, name_of};

#[test]
fn existing_objects_are_treated_according_to_their_entries() {
    let existing = |name: &str, on_existing| Entry {
        on_existing,
        ..entry(name)
    };
    let graph = graph_of(vec![
        entry("refused"),
        existing("adopted", OnExisting::Adopt),
        existing("left", OnExisting::CreateOnly),
        existing("created", OnExisting::CreateOnly),
        existing("foreign", OnExisting::Adopt),
        existing("lost", OnExisting::Adopt),
    ]);
    let mut server = Server::default();
    for name in ["refused", "adopted", "left"] {
        server.add(name, MemberOwner::Unowned);
    }
    server.add(
        "foreign",
        MemberOwner::Other("ObjectSet shop/other".to_owned()),
    );
    let nonce = "a nonce that is not in the inventory".to_owned();
    server.add("lost", MemberOwner::ThisSet { nonce });
    check(
        server.run(&graph),
        expect![[r#"
            observe refused adopted left created foreign lost
            record adopted created
            update adopted; create created
            confirm adopted created
            failed
              refused: failed: ConfigMap shop/refused exists and belongs to no set; set `on-existing` to `adopt`, or choose another name
              foreign: failed: ConfigMap shop/foreign belongs to ObjectSet shop/other; remove it from this set, or move it: set `on-delete` to `retain` there, and then remove that entry. If that set is gone, remove the label `applyset.kubernetes.io/part-of`
              lost: failed: ConfigMap shop/lost carries the labels of this set, but is missing from its inventory; remove its labels `applyset.kubernetes.io/part-of` and `configurator.dev/configurator`, and set `on-existing` to `adopt`
        "#]],
    );
    // A `CreateOnly` entry never updates its member.
    server.change("created");
    server.change("adopted");
    check(
        server.run(&graph),
        expect![[r#"
            update adopted
            failed
              refused: failed: ConfigMap shop/refused exists and belongs to no set; set `on-existing` to `adopt`, or choose another name
              foreign: failed: ConfigMap shop/foreign belongs to ObjectSet shop/other; remove it from this set, or move it: set `on-delete` to `retain` there, and then remove that entry. If that set is gone, remove the label `applyset.kubernetes.io/part-of`
              lost: failed: ConfigMap shop/lost carries the labels of this set, but is missing from its inventory; remove its labels `applyset.kubernetes.io/part-of` and `configurator.dev/configurator`, and set `on-existing` to `adopt`
        "#]],
    );
    check(
        server.delete(),
        expect![[r#"
        delete adopted created
        forget adopted created
        complete
    "#]],
    );
    let remaining: Vec<&str> = server.objects.keys().map(name_of).collect();
    assert_eq!(remaining, ["foreign", "left", "lost", "refused"]);
}

#[test]
fn members_restored_from_a_backup_with_new_uids_are_recognized() {
    let graph = graph(&["a"]);
    let mut server = Server::default();
    server.run(&graph);
    server.get("a").uid = "restored".to_owned();
    server.restart();
    check(
        server.run(&graph),
        expect![[r#"
        observe a
        confirm a
        ready
    "#]],
    );
}

#[test]
fn a_member_is_recognized_after_a_crash_before_its_uid_is_recorded() {
    let graph = graph(&["a"]);
    let mut server = Server::default();
    for _ in 0..3 {
        let plan = server.plan(&graph);
        for action in &plan.actions {
            server.execute(action, graph.entries());
        }
    }
    assert_eq!(server.inventory[&key("a")].uid, None);
    server.restart();
    check(
        server.run(&graph),
        expect![[r#"
        observe a
        confirm a
        ready
    "#]],
    );
}
