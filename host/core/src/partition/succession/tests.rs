use super::Fate::{Expiring, Unclaimed};
use super::Predecessor::{Known, Missing, Possible};
use super::*;

/// Returns the facts for the Namespace `shop/new` in the cluster `here`. `old` and `new` describe the two partitions in words.
fn facts(mark: &str, old: &str, new: &str) -> Succession {
    let partition = |words: &str| StoredPartition {
        has_data: words.contains("data"),
        home: ["here", "abroad"]
            .into_iter()
            .find(|home| words.contains(home))
            .map(str::to_owned),
        is_closed: words.contains("closed"),
        warned_in: None,
        source: words.contains("source").then(|| "old".to_owned()),
        copied: words.contains("copied").then(String::new),
    };
    let stored = [("old", old), ("new", new)]
        .into_iter()
        .filter(|(_, words)| !words.is_empty());
    Succession {
        name: "shop".to_owned(),
        cluster: "here".to_owned(),
        uid: Some("new".to_owned()),
        mark: (!mark.is_empty()).then(|| mark.to_owned()),
        partitions: stored
            .map(|(uid, words)| (uid.to_owned(), partition(words)))
            .collect(),
    }
}

#[test]
fn a_restored_namespace_is_told_from_a_recreated_one() {
    let (none, possible) = (|| Predecessor::None, || Possible(vec!["old"]));
    #[rustfmt::skip]
    let cases = [
        ("first use",                  "",         "",                   "",                   false, none(),       Expiring),
        ("recreated",                  "",         "data here",          "",                   false, none(),       Expiring),
        ("recreated, then marked",     "shop/old", "data here",          "here",               false, none(),       Expiring),
        ("deleted before the backup",  "",         "data abroad closed", "",                   false, none(),       Expiring),
        ("restored",                   "shop/old", "data abroad",        "",                   true,  Known("old"), Unclaimed),
        ("deleted, then restored",     "shop/old", "data here closed",   "",                   true,  Known("old"), Unclaimed),
        ("restored before the stores", "shop/old", "",                   "",                   true,  Missing,      Unclaimed),
        ("mark of another namespace",  "bank/old", "data here",          "",                   true,  Missing,      Unclaimed),
        ("created before the restore", "",         "data abroad",        "",                   true,  possible(),   Unclaimed),
        ("marked by hand",             "shop/new", "data abroad",        "",                   true,  possible(),   Unclaimed),
        ("used before the restore",    "shop/new", "data abroad",        "data here",          false, possible(),   Unclaimed),
        ("backup without records",     "",         "data",               "",                   true,  possible(),   Unclaimed),
        ("imported",                   "shop/old", "",                   "data",               false, none(),       Expiring),
        ("interrupted copy",           "",         "data here closed",   "data source",        true,  Known("old"), Unclaimed),
        ("interrupted copy, in use",   "",         "data here closed",   "here source",        false, Known("old"), Unclaimed),
        ("carried over",               "shop/new", "data abroad closed", "here source copied", false, Known("old"), Expiring),
    ];
    for (case, mark, old, new, is_held, predecessor, fate) in cases {
        let facts = facts(mark, old, new);
        let found = (facts.is_held(), facts.predecessor(), facts.fate("old"));
        assert_eq!(found, (is_held, predecessor, fate), "{case}");
        assert_eq!(facts.fate("new"), Fate::Current, "{case}");
    }
}

#[test]
fn a_partition_of_another_cluster_waits_for_its_namespace() {
    for (old, fate) in [
        ("data abroad", Unclaimed),
        ("data abroad closed", Expiring),
        ("data here", Expiring),
        ("data", Expiring),
    ] {
        let facts = Succession {
            uid: None,
            ..facts("", old, "")
        };
        assert_eq!(facts.fate("old"), fate, "{old}");
    }
}

#[test]
fn a_permanent_namespace_needs_no_mark() {
    let facts = Succession {
        name: "default".to_owned(),
        ..facts("", "data abroad", "")
    };
    assert_eq!(facts.predecessor(), Known("old"));
}
