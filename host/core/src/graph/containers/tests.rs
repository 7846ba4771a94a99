use super::*;

/// Returns contents with objects of the form `KIND NAME OWNER…`. A name is also a uid. The owner `pruned` leaves.
fn contents(objects: &[&str]) -> Contents {
    let mut contents = Contents::default();
    contents.fates.insert("pruned".into(), Fate::Leaves);
    for object in objects {
        let mut words = object.split(' ').map(str::to_owned);
        let (kind, name) = (words.next().unwrap(), words.next().unwrap());
        contents
            .fates
            .insert(name.clone(), Fate::Follows(words.collect()));
        let (group, namespace) = (String::new(), "shop".to_owned());
        contents.objects.insert(
            name.clone(),
            MemberKey::Kubernetes {
                group,
                kind,
                namespace,
                name,
            },
        );
    }
    contents
}

#[test]
fn only_objects_that_would_otherwise_stay_count() {
    let table: [(&[&str], Option<&str>); 8] = [
        (
            &["ServiceAccount default", "ConfigMap kube-root-ca.crt"],
            None,
        ),
        (&["Event a", "Endpoints b"], None),
        (&["Secret default"], Some("Secret")),
        (&["Pod a b", "ReplicaSet b pruned"], None),
        (
            &["Pod db-0 pruned", "PersistentVolumeClaim data-db-0"],
            Some("PersistentVolumeClaim"),
        ),
        (&["Secret a pruned unreadable"], Some("Secret")),
        (
            &["Secret a default", "ServiceAccount default"],
            Some("Secret"),
        ),
        (&["Secret a b", "Secret b a"], Some("Secret")),
    ];
    for (objects, kind) in table {
        let expected = kind.map(|kind| Obstacle::Foreign([kind.to_owned()].into()));
        assert_eq!(contents(objects).obstacle(), expected, "{objects:?}");
    }
}

#[test]
fn the_verdict_follows_from_the_occasion_and_the_obstacle() {
    let occasions = [
        (Occasion::Prune, false),
        (Occasion::Prune, true),
        (Occasion::Recreation, false),
        (Occasion::Recreation, true),
        (Occasion::Termination(TerminationPolicy::Delete), false),
        (Occasion::Termination(TerminationPolicy::WipeOut), false),
    ];
    let (mut forbidden, mut unlisted) = (contents(&[]), contents(&[]));
    forbidden.forbidden.insert("secrets".into());
    unlisted.forbidden.insert("pods".into());
    unlisted.unlisted.insert("secrets".into());
    let retained = Some(Survivor::Retained(None));
    for (survivor, contents, expected) in [
        (
            None,
            contents(&[]),
            "delete delete delete delete delete delete",
        ),
        (
            None,
            contents(&["Secret a"]),
            "hold delete hold delete release delete",
        ),
        (None, forbidden, "hold delete hold delete release delete"),
        (None, unlisted, "hold delete hold delete fail delete"),
        (
            retained,
            contents(&[]),
            "release release fail fail release release",
        ),
    ] {
        let verdicts = occasions.map(|(occasion, is_confirmed)| {
            let (survivor, contents) = (survivor.clone(), contents.clone());
            match decide(&Facts {
                is_hurried: false,
                occasion,
                is_confirmed,
                survivor,
                contents,
            }) {
                Verdict::Delete => "delete",
                Verdict::Release(_) => "release",
                Verdict::Hold(_) => "hold",
                Verdict::Fail(_) => "fail",
            }
        });
        assert_eq!(verdicts.join(" "), expected, "{survivor:?} {contents:?}");
    }
}
