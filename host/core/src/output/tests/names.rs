//! Tests of the names and result keys of requests.

use super::*;

#[test]
fn a_result_key_is_used_once() {
    let in_group = |name: &str, group: &str| {
        modified(get(name), |request| request.group_by = Some(group.into()))
    };
    check_table(
        [
            (
                "one group of many",
                with_requests([in_group("a", "g"), in_group("b", "g"), get("c")]),
            ),
            (
                "a duplicate name",
                with_requests([get("a"), get("b"), get("a")]),
            ),
            (
                "a duplicate name in two groups",
                with_requests([in_group("a", "g"), in_group("a", "h")]),
            ),
            (
                "a request named like a later group",
                with_requests([get("g"), in_group("a", "g")]),
            ),
            (
                "a request named like an earlier group",
                with_requests([in_group("a", "g"), get("g")]),
            ),
            (
                "a request named like its own group",
                with_requests([in_group("g", "g")]),
            ),
        ],
        expect![[r#"
            one group of many: ok
            a duplicate name: ResourceGeneric: the output is invalid: two requests are named "a"
            a duplicate name in two groups: ResourceGeneric: the output is invalid: two requests are named "a"
            a request named like a later group: ResourceGeneric: the output is invalid: the request "g" has the same name as the group of the request "a"; rename the request or the group
            a request named like an earlier group: ResourceGeneric: the output is invalid: the request "g" has the same name as the group of the request "a"; rename the request or the group
            a request named like its own group: ResourceGeneric: the output is invalid: the request "g" has the same name as the group of the request "g"; rename the request or the group
        "#]],
    );
}

#[test]
fn a_name_has_1_to_256_bytes() {
    let grouped = |group: String| {
        with_requests([modified(get("a"), |request| request.group_by = Some(group))])
    };
    check_table(
        [
            ("256 bytes", with_requests([get(&"n".repeat(256))])),
            ("257 bytes", with_requests([get(&"n".repeat(257))])),
            (
                "258 bytes in 129 characters",
                with_requests([get(&"é".repeat(129))]),
            ),
            ("none", with_requests([get("")])),
            ("a group of 256 bytes", grouped("g".repeat(256))),
            ("a group of 257 bytes", grouped("g".repeat(257))),
            ("a group without a name", grouped(String::new())),
        ],
        expect![[r#"
            256 bytes: ok
            257 bytes: ResourceGeneric: the output is invalid: the name "nnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnn"… of a request or group must have 1 to 256 bytes
            258 bytes in 129 characters: ResourceGeneric: the output is invalid: the name "éééééééééééééééééééééééééééééééééééééééééééééééééééééééééééééééééééééééééééééééé"… of a request or group must have 1 to 256 bytes
            none: ResourceGeneric: the output is invalid: the name "" of a request or group must have 1 to 256 bytes
            a group of 256 bytes: ok
            a group of 257 bytes: ResourceGeneric: the output is invalid: the name "gggggggggggggggggggggggggggggggggggggggggggggggggggggggggggggggggggggggggggggggg"… of a request or group must have 1 to 256 bytes
            a group without a name: ResourceGeneric: the output is invalid: the name "" of a request or group must have 1 to 256 bytes
        "#]],
    );
}

#[test]
fn pass_through_arguments_have_unique_names() {
    let with_args = |names: &[&str]| HandlerOutput {
        pass_through_args: names
            .iter()
            .map(|name| ((*name).into(), Document::null()))
            .collect(),
        ..HandlerOutput::default()
    };
    check_table(
        [
            ("two names", with_args(&["a", "b"])),
            ("a name twice", with_args(&["a", "b", "a"])),
        ],
        expect![[r#"
            two names: ok
            a name twice: ResourceGeneric: the output is invalid: two pass-through arguments are named "a"
        "#]],
    );
}

/// Generates a request whose name and optional group come from a few letters, so that they often collide.
fn named_request() -> impl Strategy<Value = Request> {
    let word = || prop::sample::select(vec!["a", "b", "c", "d", "e", "f", "g", "h"]);
    (word(), prop::option::weighted(0.3, word())).prop_map(|(name, group)| {
        modified(get(name), |request| {
            request.group_by = group.map(Into::into)
        })
    })
}

proptest! {
    #[test]
    fn names_are_valid_when_result_keys_do_not_collide(
        requests in prop::collection::vec(named_request(), 0..6),
    ) {
        let names: BTreeSet<&str> = requests.iter().map(|request| request.name.as_str()).collect();
        let groups: BTreeSet<&str> =
            requests.iter().filter_map(|request| request.group_by.as_deref()).collect();
        let is_valid = names.len() == requests.len() && names.is_disjoint(&groups);
        let check_result = check_result(&with_requests(requests.clone()), false);
        prop_assert_eq!(check_result == "ok", is_valid, "{}", check_result);
    }
}
