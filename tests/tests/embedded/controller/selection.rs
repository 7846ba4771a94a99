//! The namespaces whose objects a Configurator selects.

use anyhow::Result;
use configurator_tests::world::World;
use serde_json::json;

use crate::controller::fixture::{has_key, object, put, scripted};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn objects_of_excluded_namespaces_are_not_selected() -> Result<()> {
    let world = World::start().await?;
    let create = async |namespace: &str, name: &str| {
        let mut config_map = object(name);
        config_map["metadata"]["namespace"] = namespace.into();
        world.apply(&config_map).await
    };
    for name in ["kube-team", "team"] {
        let namespace =
            json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}});
        world.apply(&namespace).await?;
        create(name, "listed").await?;
    }
    let mut excluding = scripted(
        "most",
        json!({"requests": [put("put", "{namespace}-{name}")]}),
    );
    excluding["spec"]["watch"]["excludeNamespaces"] = json!(["kube-*"]);
    world.apply(&excluding).await?;
    world.settled(&["most"]).await?;
    create("kube-team", "watched").await?;
    create("team", "watched").await?;
    let exists = || has_key(&world, "basic/team-watched");
    world.until("the watched object is handled", exists).await?;
    world.settled(&["most"]).await?;
    assert!(has_key(&world, "basic/team-listed").await?);
    for key in ["basic/kube-team-listed", "basic/kube-team-watched"] {
        assert!(!has_key(&world, key).await?, "{key}");
    }
    world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn namespaces_are_selected_by_their_labels() -> Result<()> {
    let world = World::start().await?;
    let label = async |name: &str, team: &str| {
        let metadata = json!({"name": name, "labels": {"team": team}});
        world
            .apply(&json!({"apiVersion": "v1", "kind": "Namespace", "metadata": metadata}))
            .await
    };
    for (name, team) in [("one", "a"), ("two", "b")] {
        label(name, team).await?;
        let mut config_map = object("web");
        config_map["metadata"]["namespace"] = name.into();
        world.apply(&config_map).await?;
    }
    let mut by_team = scripted("of-team", json!({"requests": [put("put", "{namespace}")]}));
    by_team["spec"]["watch"]["namespaceSelector"] = json!({"matchLabels": {"team": "a"}});
    by_team["spec"]["deletion"] = json!({"phases": [{"name": "clean", "handler": "root"}]});
    by_team["spec"]["parameters"]["clean"] = json!({"requests": [put("put", "{namespace}-left")]});
    world.apply(&by_team).await?;
    world.settled(&["of-team"]).await?;
    let keys = async || {
        let keys = world.keys().await?.into_iter();
        Ok::<_, anyhow::Error>(keys.map(|(key, _)| key).collect::<Vec<_>>())
    };
    assert_eq!(keys().await?, ["basic/one"]);

    label("two", "a").await?;
    let exists = || has_key(&world, "basic/two");
    world.until("two is selected", exists).await?;
    label("one", "b").await?;
    let exists = || has_key(&world, "basic/one-left");
    world.until("one is not selected any more", exists).await?;
    world.settled(&["of-team"]).await?;
    assert_eq!(keys().await?, ["basic/one", "basic/one-left", "basic/two"]);
    world.stop().await
}
