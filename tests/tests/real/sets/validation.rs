//! The host refuses invalid sets before any write.

use serde_json::{Value, json};

use crate::sets::scene::{Scene, entry, entry_after, on_both};

/// Checks that an owner with these entries fails with `message`, and that the host creates no member.
async fn check_refused(scene: Scene, entries: Value, message: &str) -> anyhow::Result<()> {
    scene.owner("web", entries).await?;
    let failure = scene.failure("web").await?;
    assert!(failure.contains(message), "{failure}");
    assert_eq!(scene.members().await?, [""; 0]);
    scene.world.stop().await
}

on_both!(a_cycle_is_refused_with_its_path, async |scene: Scene| {
    let entries = json!([entry_after("a", "1", &["b"]), entry_after("b", "1", &["a"])]);
    check_refused(scene, entries, r#""a" → "b" → "a""#).await
});

on_both!(an_unknown_dependency_is_refused, async |scene: Scene| {
    let entries = json!([entry_after("a", "1", &["misspelled"])]);
    check_refused(scene, entries, "misspelled").await
});

on_both!(
    an_entry_that_depends_on_itself_is_refused,
    async |scene: Scene| {
        let entries = json!([entry_after("a", "1", &["a"])]);
        check_refused(scene, entries, r#""a" → "a""#).await
    }
);

on_both!(
    one_object_under_two_names_is_refused,
    async |scene: Scene| {
        let mut copy = entry("a", "2");
        copy["name"] = json!("copy");
        let message = r#"the entries "a" and "copy" both describe ConfigMap"#;
        check_refused(scene, json!([entry("a", "1"), copy]), message).await
    }
);

on_both!(
    an_expression_that_does_not_compile_is_refused_before_any_write,
    async |scene: Scene| {
        let mut a = entry("a", "1");
        a["readyWhen"] = json!("object.data.");
        let message = r#"entry "a": `ready-when`: the expression cannot be compiled"#;
        check_refused(scene, json!([entry("b", "1"), a]), message).await
    }
);

on_both!(
    a_configurator_with_sets_and_batches_is_refused,
    async |scene: Scene| {
        let declaration =
            scene.declaration(|object| object["spec"]["chain"]["batch"] = json!({"maxSize": 2}));
        let error = scene
            .world
            .apply(&declaration)
            .await
            .unwrap_err()
            .to_string();
        assert!(error.contains("sets are not valid with batches"), "{error}");
        scene.world.stop().await
    }
);
