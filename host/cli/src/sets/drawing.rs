//! Renders a set as text: a tree of its members and what they wait for.
//!
//! A member is an object, key or secret of a desired set. An entry describes one member, and the set's inventory lists the members.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;

use anyhow::bail;
use configurator_console::queries::sets::{members, unlisted_state};
use configurator_resource::object_set::{MemberStatus, ObjectSet, ObjectSetStatus};

use crate::escape::Escaped;
use crate::style::{BAD, FAINT, GOOD, NAME, Style, WAITING};

/// Renders the members in creation order, one line each, with their states.
pub(super) fn tree(set: &ObjectSet) -> String {
    let status = set.status.clone().unwrap_or_default();
    let mut text = header(&status);
    for member in members(set) {
        Line::of(&member.status).draw(0, &mut text);
    }
    text
}

/// Renders the members that block others, each with its reason and the members that wait for it. If `entry` is given, renders only what
/// that entry waits for.
///
/// # Errors
/// Fails if the set has no such entry.
pub(super) fn blockers(set: &ObjectSet, entry: Option<&str>) -> anyhow::Result<String> {
    let status = set.status.clone().unwrap_or_default();
    let mut text = header(&status);
    let mut waiting: BTreeMap<&str, Vec<&MemberStatus>> = BTreeMap::new();
    let mut names: BTreeSet<&str> = BTreeSet::new();
    for member in &status.members {
        names.insert(&member.entry);
        names.insert(&member.object);
        waiting.entry(&member.waits_for).or_default().push(member);
    }
    if let Some(entry) = entry {
        draw_path(set, &status, entry, &mut text)?;
        return Ok(text);
    }
    // Without a reason of its own, a set repeats the reason of its first member.
    let first = status.members.first();
    let is_about_member = first.is_some_and(|member| status.waiting_for == member.summary());
    if !is_about_member && !status.waiting_for.is_empty() {
        let _ = writeln!(text, "{}", Escaped(&status.waiting_for));
    }
    let mut drawn = BTreeSet::new();
    for member in &status.members {
        if member.waits_for.is_empty() || !names.contains(member.waits_for.as_str()) {
            draw_waiting(member, &waiting, 0, &mut drawn, &mut text);
        }
    }
    Ok(text)
}

fn draw_waiting<'a>(
    member: &'a MemberStatus,
    waiting: &BTreeMap<&str, Vec<&'a MemberStatus>>,
    depth: usize,
    drawn: &mut BTreeSet<&'a str>,
    text: &mut String,
) {
    if !drawn.insert(&member.object) {
        return;
    }
    let line = Line::of(member);
    // A member drawn below its blocker needs no separate reason.
    let line = if depth == 0 {
        line
    } else {
        line.without_reason()
    };
    line.draw(depth, text);
    let waiting_for_entry = waiting.get(member.entry.as_str());
    let waiting_for_object = waiting.get(member.object.as_str());
    for next in [waiting_for_entry, waiting_for_object]
        .into_iter()
        .flatten()
        .flatten()
    {
        draw_waiting(next, waiting, depth + 1, drawn, text);
    }
}

fn draw_path(
    set: &ObjectSet,
    status: &ObjectSetStatus,
    entry: &str,
    text: &mut String,
) -> anyhow::Result<()> {
    let find = |name: &str| {
        let mut members = status.members.iter();
        members.find(|member| member.entry == name || member.object == name)
    };
    let Some(mut member) = find(entry) else {
        let Some(known) = set.spec.members.iter().find(|known| known.entry == entry) else {
            let owner = &status.owner;
            bail!("the set of {owner} has no entry {entry:?}; `configurator sets tree` lists them");
        };
        Line::unlisted(status, &known.key().to_string(), entry).draw(0, text);
        return Ok(());
    };
    for depth in 0..=status.members.len() {
        let next = find(&member.waits_for).filter(|_| !member.waits_for.is_empty());
        let line = Line::of(member);
        let Some(next) = next else {
            line.draw(depth, text);
            break;
        };
        line.without_reason().draw(depth, text);
        member = next;
    }
    Ok(())
}

fn header(status: &ObjectSetStatus) -> String {
    let ObjectSetStatus {
        owner,
        state,
        objects,
        ready,
        ..
    } = status;
    let style = style_of(state);
    let state = match state.as_str() {
        "" => "the host has not published its state yet",
        state => state,
    };
    format!(
        "{NAME}{}{NAME:#}  {style}{}{style:#}, {objects} objects, {ready} ready\n",
        Escaped(owner),
        Escaped(state)
    )
}

fn style_of(state: &str) -> Style {
    match state {
        "Ready" => GOOD,
        "Failed" | "Unconfirmed" => BAD,
        _ => WAITING,
    }
}

/// The output line for one member.
#[derive(Clone, Copy)]
struct Line<'a> {
    object: &'a str,
    entry: &'a str,
    state: &'a str,
    reason: &'a str,
}

impl<'a> Line<'a> {
    /// Returns the line for a member that the status does not list. The member is ready, unless the list is full and may be truncated.
    fn unlisted(status: &ObjectSetStatus, object: &'a str, entry: &'a str) -> Self {
        Self {
            object,
            entry,
            state: unlisted_state(&status.members),
            reason: "",
        }
    }

    fn of(member: &'a MemberStatus) -> Self {
        Self {
            object: &member.object,
            entry: &member.entry,
            state: &member.state,
            reason: &member.reason,
        }
    }

    const fn without_reason(self) -> Self {
        Self { reason: "", ..self }
    }

    fn draw(self, depth: usize, text: &mut String) {
        let indent = "  ".repeat(depth);
        let (style, mark) = match self.state {
            "Ready" => (GOOD, "✓"),
            "Failed" => (BAD, "✗"),
            "Blocked" | "Deferred" => (FAINT, "·"),
            "Unknown" => (WAITING, "?"),
            "Deleting" => (WAITING, "−"),
            _ => (WAITING, "▶"),
        };
        let caption = configurator_core::graph::labels::caption(self.entry);
        let (object, entry) = (Escaped(self.object), Escaped(&caption));
        let _ = write!(
            text,
            "{indent}{style}{mark}{style:#} {object}  {FAINT}{entry}{FAINT:#}"
        );
        if !self.reason.is_empty() {
            let _ = write!(text, "  {}", Escaped(self.reason));
        }
        text.push('\n');
    }
}

#[cfg(test)]
mod tests {
    use configurator_resource::object_set::MAX_LISTED_MEMBERS;
    use expect_test::{Expect, expect};
    use serde_json::json;

    use super::*;

    fn set() -> ObjectSet {
        let member = |name: &str, wave: u32| json!({"kind": "ConfigMap", "namespace": "shop", "name": name, "entry": name, "wave": wave, "nonce": "n"});
        let unready = |name: &str, state: &str, waits_for: &str, reason: &str| {
            json!({
                "object": format!("ConfigMap shop/{name}"), "entry": name,
                "state": state, "waitsFor": waits_for, "reason": reason,
            })
        };
        let set = json!({
            "apiVersion": "configurator.dev/v1alpha1", "kind": "ObjectSet",
            "metadata": {"name": "books-1", "namespace": "shop"},
            "spec": {
                "owner": {"apiVersion": "shop.example/v1", "kind": "Shop", "namespace": "shop", "name": "books", "uid": "u"},
                "configurator": {"name": "shops", "uid": "c"},
                "terminationPolicy": "Delete", "version": 1, "pages": 1, "sequence": 1, "seal": "",
                "members": [member("web", 0), member("cache", 1), member("queue", 1), member("account", 2)],
            },
            "status": {
                "state": "Failed", "owner": "Shop shop/books", "objects": 4, "ready": 1,
                "waitingFor": "ConfigMap shop/cache: no such image\u{1b}[2J",
                "members": [
                    unready("cache", "Failed", "", "no such image\u{1b}[2J"),
                    unready("queue", "Waiting", "", ".status.ready is false"),
                    unready("web", "Blocked", "cache", "waits for cache: no such image"),
                    unready("page", "Blocked", "web", "waits for web → cache: no such image"),
                ],
            },
        });
        serde_json::from_value(set).unwrap()
    }

    fn check(text: &str, expected: Expect) {
        let text = anstream::adapter::strip_str(text).to_string();
        expected.assert_eq(&text);
    }

    #[test]
    fn a_tree_has_each_member_with_its_state() {
        check(
            &tree(&set()),
            expect![[r#"
            Shop shop/books  Failed, 4 objects, 1 ready
            ✓ ConfigMap shop/account  account
            ✗ ConfigMap shop/cache  cache  no such image\u{1b}[2J
            ▶ ConfigMap shop/queue  queue  .status.ready is false
            · ConfigMap shop/web  web  waits for cache: no such image
            · ConfigMap shop/page  page  waits for web → cache: no such image
        "#]],
        );
    }

    #[test]
    fn the_reason_of_the_set_precedes_its_members() {
        let mut set = set();
        let status = set.status.as_mut().unwrap();
        status.waiting_for = "the request \"backup\" of `pre-terminate` has failed".to_owned();
        status.members.truncate(1);
        check(
            &blockers(&set, None).unwrap(),
            expect![[r#"
            Shop shop/books  Failed, 4 objects, 1 ready
            the request "backup" of `pre-terminate` has failed
            ✗ ConfigMap shop/cache  cache  no such image\u{1b}[2J
        "#]],
        );
    }

    #[test]
    fn blocking_members_come_first() {
        check(
            &blockers(&set(), None).unwrap(),
            expect![[r#"
            Shop shop/books  Failed, 4 objects, 1 ready
            ✗ ConfigMap shop/cache  cache  no such image\u{1b}[2J
              · ConfigMap shop/web  web
                · ConfigMap shop/page  page
            ▶ ConfigMap shop/queue  queue  .status.ready is false
        "#]],
        );
    }

    #[test]
    fn an_entry_names_what_it_waits_for() {
        check(
            &blockers(&set(), Some("page")).unwrap(),
            expect![[r#"
            Shop shop/books  Failed, 4 objects, 1 ready
            · ConfigMap shop/page  page
              · ConfigMap shop/web  web
                ✗ ConfigMap shop/cache  cache  no such image\u{1b}[2J
        "#]],
        );
        check(
            &blockers(&set(), Some("account")).unwrap(),
            expect![[r#"
            Shop shop/books  Failed, 4 objects, 1 ready
            ✓ ConfigMap shop/account  account
        "#]],
        );
        let unknown = blockers(&set(), Some("nothing")).unwrap_err();
        check(
            &unknown.to_string(),
            expect![[
                r#"the set of Shop shop/books has no entry "nothing"; `configurator sets tree` lists them"#
            ]],
        );
    }

    #[test]
    fn an_unlisted_entry_is_unknown_if_the_status_may_be_truncated() {
        let mut set = set();
        let status = set.status.as_mut().unwrap();
        status.members = vec![status.members[0].clone(); MAX_LISTED_MEMBERS];
        for text in [tree(&set), blockers(&set, Some("account")).unwrap()] {
            let text = anstream::adapter::strip_str(&text).to_string();
            assert!(text.contains("? ConfigMap shop/account"), "{text}");
        }
    }
}
