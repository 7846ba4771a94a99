//! Members in the config store and the secret store.

use anyhow::Result;
use configurator_core::layers::Write;
use configurator_resource::ClusterConfigurator;
use configurator_sinks::configstore::ConfigStore as _;
use expect_test::expect;
use kube::api::{Api, Patch, PatchParams};
use serde_json::{Value, json};

use crate::sets::scene::{Scene, entry, entry_after, on_both};

/// Returns an entry for a key of the config store.
pub fn key(scene: &Scene, name: &str, value: &str) -> Value {
    json!({"name": name, "config": [format!("{}-{name}", scene.name), value]})
}

/// Returns an entry for a secret whose value the host generates.
pub fn secret(scene: &Scene, name: &str) -> Value {
    json!({"name": name, "secret": format!("{}-{name}", scene.name)})
}

impl Scene {
    /// Lets the Configurator write to the stores, and sets the poll interval for store members to one second.
    pub async fn with_stores(&self) -> Result<()> {
        self.configure(|object| {
            let verbs = ["get", "create", "update", "delete"];
            object["spec"]["sets"] = json!({"maxPrunePercent": 100, "pollInterval": "1s"});
            let capabilities = &mut object["spec"]["capabilities"];
            capabilities["configstore"] = json!([
                {"prefixes": ["basic/"], "verbs": verbs},
                {"prefixes": ["basic/"], "verbs": verbs, "namespaces": [self.name]},
            ]);
            capabilities["secretstore"] =
                json!([{"names": [format!("{}-*", self.name)], "verbs": verbs}]);
        })
        .await
    }

    fn key_of(&self, name: &str) -> String {
        format!("basic/{}-{name}", self.name)
    }

    /// Returns the value of a key of the config store, or `None` if it does not exist.
    async fn value(&self, name: &str) -> Result<Option<String>> {
        Ok(self.world.config.get(&self.key_of(name)).await?)
    }

    /// Waits until a key has this value.
    pub async fn until_value(&self, name: &str, value: Option<&str>) -> Result<()> {
        let description = format!("{name} is {value:?}");
        self.world
            .until(&description, || async {
                Ok(self.value(name).await?.as_deref() == value)
            })
            .await
    }

    /// Sets a key of the config store as another client.
    async fn put(&self, name: &str, value: &str) -> Result<()> {
        let write = Write::Put(self.key_of(name), value.to_owned());
        Ok(self.world.config.write(vec![write], &[]).await?)
    }

    /// Returns the value of a secret, or `None` if it does not exist.
    pub async fn secret(&self, name: &str) -> Result<Option<Value>> {
        let found = self
            .world
            .secrets
            .get(&format!("{}-{name}", self.name))
            .await?;
        Ok(found.map(|secret| secret.value.to_value()))
    }

    /// Returns the host's marks. A mark is a config store key that records that a key or secret is a member.
    async fn marks(&self) -> Result<Vec<String>> {
        let marks = self.world.config.scan("members/").await?.into_iter();
        Ok(marks
            .map(|(key, _)| key.replace(&self.name, "SCENE"))
            .collect())
    }
}

on_both!(
    /// One dependency graph spans Kubernetes, the config store and the secret store.
    a_set_has_members_in_all_stores,
    async |scene: Scene| {
        scene.with_stores().await?;
        let mut password = secret(&scene, "password");
        password["dependsOn"] = json!(["limits"]);
        let all = json!([
            key(&scene, "limits", "10"),
            password,
            entry_after("web", "1", &["password"])
        ]);
        scene.owner("shop", all).await?;
        let status = scene.until_state("shop", "Ready").await?;
        assert_eq!((status.objects, status.ready), (3, 3));
        assert_eq!(scene.value("limits").await?.as_deref(), Some("10"));
        let generated = scene.secret("password").await?;
        assert!(
            generated
                .as_ref()
                .and_then(Value::as_str)
                .is_some_and(|value| value.len() > 32)
        );
        expect![[r#"["members/config/basic/SCENE-limits", "members/secret/SCENE-password"]"#]]
            .assert_eq(&format!("{:?}", scene.marks().await?));
        let set = scene.object_set("shop").await?.unwrap();
        let keys: Vec<String> = set
            .spec
            .members
            .iter()
            .map(|member| member.key().to_string())
            .collect();
        expect![[r#"["ConfigMap SCENE/web", "config-store key basic/SCENE-limits", "secret-store secret SCENE-password"]"#]]
            .assert_eq(&format!("{keys:?}").replace(&scene.name, "SCENE"));

        // A change of one entry does not affect the other entries. A generated value is stable.
        let mut password = secret(&scene, "password");
        password["dependsOn"] = json!(["web"]);
        scene
            .owner(
                "shop",
                json!([key(&scene, "limits", "20"), password, entry("web", "1")]),
            )
            .await?;
        scene.until_value("limits", Some("20")).await?;
        scene.until_state("shop", "Ready").await?;
        assert_eq!(scene.secret("password").await?, generated);

        // The host prunes the member of an omitted entry.
        scene
            .owner(
                "shop",
                json!([secret(&scene, "password"), entry("web", "1")]),
            )
            .await?;
        scene.until_value("limits", None).await?;
        scene.until_state("shop", "Ready").await?;

        scene.delete_owner("shop").await?;
        scene.until_gone("shop").await?;
        assert_eq!(
            (scene.secret("password").await?, scene.marks().await?),
            (None, vec![])
        );
        scene.world.stop().await
    }
);

on_both!(
    a_damaged_member_fails_its_idle_owner,
    async |scene: Scene| {
        scene.with_stores().await?;
        scene
            .apply_until_ready(json!([secret(&scene, "password")]))
            .await?;
        let generated = scene.secret("password").await?;
        let mark = format!("members/secret/{}-password", scene.name);
        scene
            .world
            .config
            .write(vec![Write::Put(mark, "damaged".to_owned())], &[])
            .await?;
        let failure = scene.failure("web").await?;
        assert!(failure.contains("cannot be read"), "{failure}");
        scene.until_state("web", "Failed").await?;
        assert_eq!(scene.secret("password").await?, generated);
        scene.world.stop().await
    }
);

on_both!(
    a_generated_secret_is_stable_across_a_restart,
    async |scene: Scene| {
        scene.with_stores().await?;
        let password = secret(&scene, "password");
        scene.apply_until_ready(json!([password])).await?;
        let generated = scene.secret("password").await?.unwrap();
        let scene = scene.restart().await?;
        scene
            .owner("web", json!([password, entry("a", "1")]))
            .await?;
        scene
            .until_status("web", "both are ready", |status| status.ready == 2)
            .await?;
        assert_eq!(scene.secret("password").await?, Some(generated));
        scene.world.stop().await
    }
);

on_both!(
    /// `WipeOut` deletes the members that all other policies retain.
    wipe_out_deletes_members_in_all_stores,
    async |scene: Scene| {
        scene.with_stores().await?;
        let mut entries = [
            key(&scene, "limits", "10"),
            secret(&scene, "password"),
            entry("web", "1"),
        ];
        for member in &mut entries {
            member["onDelete"] = json!("onlyUnderWipeOut");
        }
        scene
            .owner_of_set(
                "shop",
                json!({"entries": entries, "terminationPolicy": "WipeOut"}),
            )
            .await?;
        assert_eq!(scene.until_state("shop", "Ready").await?.ready, 3);
        scene.delete_owner("shop").await?;
        scene.until_gone("shop").await?;
        assert_eq!(scene.value("limits").await?, None);
        assert_eq!(scene.secret("password").await?, None);
        assert_eq!(scene.config_map("web").await?, None);
        assert_eq!(scene.marks().await?, [""; 0]);
        scene.world.stop().await
    }
);

on_both!(
    /// A secret has the value from the handler. The host updates the secret when that value changes.
    a_secret_with_a_value_is_updated,
    async |scene: Scene| {
        scene.with_stores().await?;
        let mut token = secret(&scene, "token");
        token["value"] = json!({"user": "web", "password": "first-secret"});
        scene.owner("shop", json!([token])).await?;
        scene.until_state("shop", "Ready").await?;
        assert_eq!(scene.secret("token").await?, Some(token["value"].clone()));
        token["value"]["password"] = json!("second-secret");
        scene.owner("shop", json!([token])).await?;
        scene
            .world
            .until("the secret has changed", || async {
                Ok(scene.secret("token").await? == Some(token["value"].clone()))
            })
            .await?;
        scene.until_state("shop", "Ready").await?;
        // The value appears in neither the inventory nor the marks.
        let stored = serde_json::to_string(&scene.object_set("shop").await?)?;
        let marks = format!("{:?}", scene.world.config.scan("members/").await?);
        assert!(
            !stored.contains("secret\"") && !marks.contains("-secret\""),
            "{stored} {marks}"
        );
        scene.world.stop().await
    }
);

on_both!(
    /// The next phase sees the value of a key, but only the version of a secret.
    results_contain_no_secret_values,
    async |scene: Scene| {
        scene.with_stores().await?;
        let mut token = secret(&scene, "token");
        token["value"] = json!("hidden-secret");
        let entries = json!([key(&scene, "limits", "10"), token]);
        let api: Api<ClusterConfigurator> = Api::all(scene.world.client.clone());
        let results = json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"namespace": scene.name, "name": "results"}, "data": {"text": "{results}"}});
        let spec = json!({"spec": {
            "chain": {"phases": [{"name": "root"}, {"name": "tell", "handler": "root"}]},
            "parameters": {
                "root": {"desiredAt": null, "desired": {"entries": entries}},
                "tell": {"requests": [{"name": "tell", "apply": results}]},
            },
        }});
        api.patch(&scene.name, &PatchParams::default(), &Patch::Merge(&spec))
            .await?;
        scene.owner("shop", json!([])).await?;
        scene
            .world
            .until("the results are written", || async {
                Ok(scene.config_map("results").await?.is_some())
            })
            .await?;
        let results = scene.config_map("results").await?.unwrap();
        let results: Vec<Value> = serde_json::from_str(results["data"]["text"].as_str().unwrap())?;
        let objects: Vec<String> = results
            .iter()
            .map(|result| {
                result["objects"][0]
                    .as_str()
                    .unwrap()
                    .replace(&scene.name, "SCENE")
            })
            .collect();
        let version = scene
            .world
            .secrets
            .get(&format!("{}-token", scene.name))
            .await?
            .unwrap()
            .version;
        assert_eq!(
            objects,
            [
                json!({"key": "basic/SCENE-limits", "value": "10"}).to_string(),
                json!({"name": "SCENE-token", "version": version}).to_string(),
            ]
        );
        scene.world.stop().await
    }
);

on_both!(
    /// The host polls the members in the stores, and repairs those that other clients have changed.
    drift_in_the_stores_is_repaired,
    async |scene: Scene| {
        scene.with_stores().await?;
        let all = json!([
            key(&scene, "limits", "10"),
            key(&scene, "gone", "1"),
            secret(&scene, "password")
        ]);
        scene.owner("shop", all).await?;
        scene.until_state("shop", "Ready").await?;
        scene.put("limits", "99").await?;
        scene.until_value("limits", Some("10")).await?;
        let events = scene.events("DriftRepaired").await?;
        expect!["config-store key basic/SCENE-limits was repaired after an external change: the store does not record the writer"]
            .assert_eq(&events[0].replace(&scene.name, "SCENE"));

        scene
            .world
            .config
            .write(vec![Write::Delete(scene.key_of("gone"))], &[])
            .await?;
        scene.until_value("gone", Some("1")).await?;

        // A generated secret that another client changes keeps its new value. The host generates a lost secret again.
        let name = format!("{}-password", scene.name);
        let first = scene.world.secrets.get(&name).await?.unwrap();
        let rotated = configurator_core::document::Document::parse("\"rotated\"")?;
        scene
            .world
            .secrets
            .update(&name, first.version, rotated)
            .await?;
        scene.put("limits", "98").await?;
        scene.until_value("limits", Some("10")).await?;
        assert_eq!(scene.secret("password").await?, Some(json!("rotated")));
        scene.world.secrets.delete(&name).await?;
        scene
            .world
            .until("the secret is recreated", || async {
                Ok(scene.secret("password").await?.is_some())
            })
            .await?;
        assert_ne!(scene.secret("password").await?, Some(json!("rotated")));
        scene.world.stop().await
    }
);

on_both!(
    /// The host adopts an existing key or secret only on request. The member belongs to one set, and remains if that set retains it.
    keys_and_secrets_belong_to_one_set,
    async |scene: Scene| {
        scene.with_stores().await?;
        scene.put("limits", "theirs").await?;
        scene
            .owner("shop", json!([key(&scene, "limits", "ours")]))
            .await?;
        let status = scene.until_state("shop", "Failed").await?;
        expect!["config-store key basic/SCENE-limits exists and belongs to no set; set `on-existing` to `adopt`, or choose another name"]
            .assert_eq(&status.waiting_for.replace(&scene.name, "SCENE"));
        assert_eq!(
            (
                scene.value("limits").await?.as_deref(),
                scene.marks().await?
            ),
            (Some("theirs"), vec![])
        );

        let mut adopted = key(&scene, "limits", "ours");
        adopted["onExisting"] = json!("adopt");
        adopted["onDelete"] = json!("retain");
        scene.owner("shop", json!([adopted])).await?;
        scene.until_state("shop", "Ready").await?;
        assert_eq!(scene.value("limits").await?.as_deref(), Some("ours"));

        scene.owner("other", json!([adopted])).await?;
        let status = scene.until_state("other", "Failed").await?;
        let reason = status.waiting_for.replace(&scene.name, "SCENE");
        assert!(
            reason.contains("belongs to the ObjectSet SCENE/shop-"),
            "{reason}"
        );

        scene.delete_owner("other").await?;
        scene.until_gone("other").await?;
        scene.delete_owner("shop").await?;
        scene.until_gone("shop").await?;
        assert_eq!(
            (
                scene.value("limits").await?.as_deref(),
                scene.marks().await?
            ),
            (Some("ours"), vec![])
        );
        scene.world.stop().await
    }
);

on_both!(
    /// The host refuses the whole set if it has a member that no rule allows. The message lists the missing rules.
    members_in_stores_need_capabilities,
    async |scene: Scene| {
        scene
            .owner(
                "shop",
                json!([
                    entry("web", "1"),
                    key(&scene, "limits", "10"),
                    secret(&scene, "password")
                ]),
            )
            .await?;
        let failure = scene.failure("shop").await?;
        expect![[r#"
            ResourcePermission: no member was written, because rules are missing: entry "limits": spec.capabilities has no rule that allows configstore: {prefixes: [basic/SCENE-limits], verbs: [get]}. The set needs:
            configstore:
            - {prefixes: ["basic/SCENE-limits"], verbs: [create, delete, get, update]}
            secretstore:
            - {names: ["SCENE-password"], verbs: [create, delete, get, update]}"#]]
        .assert_eq(&failure.replace(&scene.name, "SCENE"));
        assert_eq!(
            (scene.config_map("web").await?, scene.marks().await?),
            (None, vec![])
        );
        scene.world.stop().await
    }
);

on_both!(
    /// The partition of a namespace holds both the members and their marks, so that the host deletes all of them with the namespace.
    a_member_is_in_the_partition_that_its_entry_names,
    async |scene: Scene| {
        scene.with_stores().await?;
        let mut limits = key(&scene, "limits", "10");
        limits["partition"] = json!(scene.name);
        scene.owner("shop", json!([limits])).await?;
        scene.until_state("shop", "Ready").await?;
        let prefix = format!("namespaces/{}/", scene.name);
        let partition_keys = async || {
            let keys = scene.world.config.scan(&prefix).await?.into_iter();
            let within = keys.filter_map(|(key, _)| {
                Some(key.splitn(4, '/').nth(3)?.replace(&scene.name, "SCENE"))
            });
            anyhow::Ok(within.collect::<Vec<String>>())
        };
        assert_eq!(
            partition_keys().await?,
            ["basic/SCENE-limits", "members/config/basic/SCENE-limits"]
        );
        scene.delete_owner("shop").await?;
        scene.until_gone("shop").await?;
        assert_eq!(partition_keys().await?, [""; 0]);
        scene.world.stop().await
    }
);

on_both!(
    /// An expression evaluates the value of a key, which other clients may set.
    a_key_is_ready_when_its_expression_is_true,
    async |scene: Scene| {
        scene.with_stores().await?;
        let mut state = key(&scene, "state", "done");
        state["onExisting"] = json!("createOnly");
        state["readyWhen"] = json!("object.value == 'done'");
        scene.put("state", "pending").await?;
        scene
            .owner("shop", json!([state, entry_after("web", "1", &["state"])]))
            .await?;
        scene
            .until_reason("shop", "object.value == 'done' is false")
            .await?;
        scene.put("state", "done").await?;
        scene.until_state("shop", "Ready").await?;
        assert!(scene.config_map("web").await?.is_some());
        scene.world.stop().await
    }
);
