//! The deletion of a whole set.

use expect_test::expect;

use super::{check, rejection};
use crate::graph::observation::{MemberOwner, RejectionKind};
use crate::graph::tests::server::{Server, graph, key};

#[test]
fn a_deletion_runs_in_reverse_order_and_waits_until_each_wave_is_gone() {
    let mut server = Server::default();
    server.run(&graph(&["db", "web: db", "cache"]));
    server.get("web").is_terminating = true;
    server.restart();
    check(
        server.delete(),
        expect![[r#"
            observe cache web
            delete cache
            forget cache
            progressing
              - web: Waiting("ConfigMap shop/web is being deleted; its finalizers are not complete")
              - db: after web
        "#]],
    );
    server.objects.remove(&key("web"));
    server.observe_all();
    check(
        server.delete(),
        expect![[r#"
        forget web
        observe db
        delete db
        forget db
        complete
    "#]],
    );
}

#[test]
fn a_rejected_deletion_stays_in_the_inventory() {
    let mut server = Server::default();
    server.run(&graph(&["db", "web: db"]));
    server
        .rejections
        .insert(key("web"), rejection(RejectionKind::Permanent));
    check(
        server.delete(),
        expect![[r#"
            delete web
            failed
              - web: Failed("the server says no")
              - db: after web
        "#]],
    );
}

#[test]
fn an_object_that_took_the_name_of_a_member_is_left_alone() {
    let mut server = Server::default();
    server.run(&graph(&["a"]));
    server.objects.clear();
    server.add("a", MemberOwner::Unowned);
    server.observe_all();
    check(
        server.delete(),
        expect![[r#"
        forget a
        complete
    "#]],
    );
    assert_eq!(server.objects.len(), 1);
}

#[test]
fn members_of_an_unknown_wave_are_deleted_last() {
    let mut server = Server::default();
    server.run(&graph(&["db", "web: db"]));
    let member = server.inventory.get_mut(&key("web")).unwrap();
    member.facts.wave = None;
    check(
        server.delete(),
        expect![[r#"
        delete db
        forget db
        delete web
        forget web
        complete
    "#]],
    );
}
