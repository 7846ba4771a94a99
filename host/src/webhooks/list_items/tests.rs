use proptest::prelude::*;
use serde_json::{Value, json};

use crate::webhooks::mutation::defaulted;

/// Returns a value as a type without the field `x` represents it.
fn visible(value: &Value) -> Value {
    match value {
        Value::Object(fields) => fields
            .iter()
            .filter(|(name, _)| *name != "x")
            .map(|(name, value)| (name.clone(), visible(value)))
            .collect(),
        Value::Array(items) => items.iter().map(visible).collect(),
        _ => value.clone(),
    }
}

/// Merges the output of a handler that means `intended`, and cannot see `x`.
fn merged(original: &Value, intended: &Value) -> Result<Value, String> {
    defaulted(original, Some(&visible(original)), visible(intended))
}

fn parse(case: &str) -> [Value; 2] {
    <[&str; 2]>::from(case.split_once(" => ").unwrap())
        .map(|text| configurator_yaml::from_str(text).unwrap())
}

#[test]
fn unseen_fields_stay_with_their_items() {
    for case in [
        "[{port: 53, x: 1}] => [{name: main, port: 53, x: 1}, {name: metrics, port: 90}]",
        "[{port: 53, x: 1}] => [{name: metrics, port: 90}, {name: main, port: 53, x: 1}]",
        "[{name: '', port: 53, x: 1}] => [{name: main, port: 53, x: 1}, {name: metrics, port: 90}]",
        "[{port: 53, x: 1}, {port: 53, x: 2}] => [{name: a, port: 53, x: 1}, {name: b, port: 53, x: 2}, {port: 90}]",
        "[{port: 53, x: 1}] => [{port: 53, x: 1}, {port: 90}]",
        "[{port: 53, x: 1}, {port: 80, x: 2}] => [{port: 54, x: 1}, {port: 81, x: 2}]",
        "[{image: web, x: 1}] => [{image: proxy}, {image: m/web, x: 1}]",
        "[{image: web/1, x: 1}] => [{image: web/2, x: 1}, {image: proxy}]",
        "[{host: B, x: 2}, {host: A, x: 1}] => [{host: a, x: 1}, {host: b, x: 2}]",
        "[{name: a, pull: Always, x: 1}] => [{name: team-a, pull: Always, x: 1}]",
        "{a: [{name: m, x: 1}, {name: o}], b: []} => {a: [], b: [{name: o}]}",
        "[{image: a, x: 1}, {image: b, x: 2}] => [{image: m/a, x: 1}, {image: m/b, x: 2}]",
        "[{x: 1}, {pull: Always, x: 2}] => [{pull: Always, x: 1}, {pull: Always, x: 2}]",
        "[{x: 1}, {x: 2}] => [{seconds: 5, x: 1}, {x: 2}]",
        "[{x: 1}, {x: 2}] => [{key: new}, {x: 1}, {x: 2}]",
        "[{name: a, port: 1, x: 1}] => [{name: b, port: 1, x: 1}]",
        "[{port: 2, weight: 1, x: 2}, {port: 1, weight: 1, x: 1}] => [{port: 1, weight: 5, x: 1}, {port: 2, weight: 5, x: 2}]",
        "[{port: 1, x: 1}, {port: 2, x: 2}] => [{name: b, port: 2, x: 2}]",
        "[{name: a, x: 1}, {name: b, x: 2}] => [{name: b, x: 2}, {name: c}]",
        "[{name: a, path: p, x: 1}, {name: a, path: q, x: 2}] => [{name: a, path: q, ro: true, x: 2}, {name: a, path: p, ro: true, x: 1}]",
        "[{port: 1, x: 1}, {port: 1, x: 1}] => [{port: 1, x: 1}]",
        "[{name: a, port: 1}] => [{name: b, port: 2}]",
        "[{paths: [{path: a, x: 1}], x: 2}] => [{host: h}, {paths: [{path: b}, {path: a, type: t, x: 1}], x: 2}]",
        "[[{a: 1, x: 1}], [{a: 2, x: 2}]] => [[{a: 2, b: 1, x: 2}]]",
    ] {
        let [original, intended] = parse(case);
        assert_eq!(merged(&original, &intended), Ok(intended), "{case}");
    }
}

#[test]
fn a_change_fails_if_unseen_fields_could_be_lost_or_moved() {
    for (case, path) in [
        ("[{port: 53, x: 1}] => [{port: 54}, {port: 90}]", "/0"),
        (
            "[{image: b/1, x: 2}, {image: a/1, x: 1}] => [{image: a/2}, {image: b/2}]",
            "/0",
        ),
        (
            "[{name: debug, pull: Always, x: 1}] => [{name: proxy, pull: Always}]",
            "/0",
        ),
        (
            "{a: [{name: m, x: 1}], b: []} => {a: [], b: [{name: m}]}",
            "/a/0",
        ),
        ("{a: [{port: 1, x: 1}]} => {b: [{port: 1, new: 1}]}", "/a/0"),
        ("[{name: a, port: 1, x: 1}] => [{name: b, port: 2}]", "/0"),
        ("[{port: 53, x: 1}] => [{name: metrics, port: 90}]", "/0"),
        (
            "[{key: a, operator: Exists, x: 1}] => [{key: b, operator: Exists}]",
            "/0",
        ),
        ("[{port: 53, x: 1}, {port: 53, x: 2}] => [{port: 53}]", "/0"),
        ("[{port: 1}, {port: 2, x: 2}] => [{port: 3}]", "/1"),
        (
            "[{name: a, env: [{name: b, x: 1}]}] => [{name: a, env: [{name: c}]}]",
            "/0/env/0",
        ),
    ] {
        let [original, intended] = parse(case);
        let error = merged(&original, &intended).expect_err(case);
        assert!(error.contains(&format!(" {path} ")), "{case}: {error}");
    }
}

#[test]
fn a_type_may_sort_a_list() {
    for field in ["name", "host"] {
        let original = json!([{field: "b", "x": 2}, {field: "a", "x": 1}]);
        let base = json!([{field: "a"}, {field: "b"}]);
        let intended = json!([{field: "a", "new": 1, "x": 1}, {field: "b", "x": 2}]);
        assert_eq!(
            defaulted(&original, Some(&base), visible(&intended)),
            Ok(intended)
        );
        let normalized = json!([{field: "A"}, {field: "B"}]);
        assert!(defaulted(&original, Some(&normalized), json!([{field: "A"}])).is_err());
    }
}

#[test]
fn a_long_list_can_be_reversed() {
    let original = (0..2000)
        .map(|id| json!({"name": id.to_string(), "x": id}))
        .collect();
    let intended = (0..2000)
        .rev()
        .map(|id| json!({"name": id.to_string(), "new": 1, "x": id}))
        .collect();
    assert_eq!(merged(&original, &intended), Ok(intended));
}

/// Generates a list, and the list after a handler has kept, filled, edited, removed or added each item, and perhaps sorted them. The flag
/// tells whether it has both removed and added items.
fn edits(depth: u32) -> BoxedStrategy<(Value, Value, bool)> {
    let nested = match depth {
        0 => Just((json!([]), json!([]), false)).boxed(),
        _ => edits(depth - 1),
    };
    let items = prop::collection::vec((0..5, any::<bool>(), any::<u8>(), nested), 0..6);
    (items, any::<bool>())
        .prop_map(move |(items, is_sorted)| {
            let has = |action| items.iter().any(|item| item.0 == action);
            let mut replaces = has(3) && has(4);
            let (mut original, mut intended) = (Vec::new(), Vec::new());
            for (id, (action, is_named, rank, nested)) in (1..).zip(items) {
                let mut item = json!({"port": id, "weight": 1, "list": nested.0, "x": id});
                if is_named || depth > 0 {
                    item["name"] = json!(format!("item-{id}"));
                }
                original.extend((action != 4).then(|| item.clone()));
                item["list"] = nested.1;
                replaces |= nested.2;
                match action {
                    1 => item["name"] = json!(format!("item-{id}")),
                    2 => item["weight"] = json!(2),
                    3 => continue,
                    4 => item = json!({"name": format!("new-{id}"), "port": id + 100, "weight": 1}),
                    _ => {}
                }
                intended.push((is_sorted.then_some(rank), item));
            }
            intended.sort_by_key(|(rank, _)| *rank);
            (
                original.into(),
                intended.into_iter().map(|(_, item)| item).collect(),
                replaces,
            )
        })
        .boxed()
}

proptest! {
    #[test]
    fn a_merge_has_the_intended_result_and_fails_only_for_a_replacement((original, intended, replaces) in edits(1)) {
        match merged(&original, &intended) {
            Ok(result) => prop_assert_eq!(result, intended),
            Err(error) => prop_assert!(replaces, "{}", error),
        }
    }
}
