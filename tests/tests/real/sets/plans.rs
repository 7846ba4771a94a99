//! Previews of sets, requests and machines.

use anyhow::Result;
use configurator_host::preview::{PreviewRequest, Subject};
use expect_test::expect;
use kube::api::{Patch, PatchParams};
use serde_json::{Value, json};

use crate::sets::machines::{declare_creating_machine, until_phase};
use crate::sets::previewing::{login, merged};
use crate::sets::scene::{Scene, entry, entry_after, on_both};
use crate::sets::stores::{key, secret};

async fn check_order(scene: Scene) -> Result<()> {
    let frozen = |text| {
        merged(
            entry("frozen", text),
            json!({"recreate": true, "object": {"immutable": true}}),
        )
    };
    scene
        .apply_until_ready(json!([
            entry("a", "1"),
            entry("old", "1"),
            merged(entry("kept", "1"), json!({"onDelete": "retain"})),
            frozen("1")
        ]))
        .await?;
    scene
        .check_plan(
            scene.request(Subject::All),
            expect![[r#"
            Plan for 1 owner: no changes.
        "#]],
        )
        .await?;
    scene
        .world
        .apply(&merged(
            entry("free", "1")["object"].take(),
            json!({"metadata": {"namespace": scene.name}}),
        ))
        .await?;
    let members = scene.members().await?;
    let slow = merged(
        entry("slow", "1"),
        json!({"readyWhen": "has(object.data.done)"}),
    );
    let entries = json!([
        entry_after("a", "2", &["slow"]),
        slow,
        frozen("2"),
        merged(entry("free", "1"), json!({"onExisting": "adopt"}))
    ]);
    scene
        .check_plan(scene.request_with_entries(entries), expect![[r#"
            ConfigMap NS/web
              create  ConfigMap NS/slow (entry "slow")
              adopt   ConfigMap NS/free (entry "free"; approximate: it follows another write to the object)
              delete  ConfigMap NS/frozen (entry "frozen" changes an immutable field)
              create  ConfigMap NS/frozen (entry "frozen"; approximate: it follows another write to the object)
              release ConfigMap NS/kept (the set no longer has its entry)
              wait    ConfigMap NS/slow (it must become ready)
              update  ConfigMap NS/a (entry "a")
                        /data/text: "1" → "2"
              delete  ConfigMap NS/old (the set no longer has its entry)
            Plan for 1 owner: 2 to create, 1 to update, 1 to adopt, 2 to delete, 1 to release.
        "#]])
        .await?;
    assert_eq!(scene.members().await?, members);
    scene.world.stop().await
}
on_both!(a_plan_shows_order_waits_and_reasons, check_order);

async fn check_hidden_secrets(scene: Scene) -> Result<()> {
    scene.with_stores().await?;
    let token = |value: &str| merged(secret(&scene, "token"), json!({"value": value}));
    scene
        .apply_until_ready(json!([
            login("first-hidden"),
            token("second-hidden"),
            entry("copy", "second-hidden"),
            key(&scene, "level", "1"),
            key(&scene, "old", "1")
        ]))
        .await?;
    let entries = json!([
        login("third-hidden"),
        token("fourth-hidden"),
        entry("copy", "fourth-hidden"),
        key(&scene, "level", "2"),
        secret(&scene, "new")
    ]);
    let prefix = format!("basic/{}", scene.name);
    let before = scene.world.config.scan(&prefix).await?;
    let preview = scene
        .check_plan(scene.request_with_entries(entries), expect![[r#"
            ConfigMap NS/web
              create  secret-store secret NS-new (entry "new"; approximate: the store has not checked it)
              update  Secret NS/login (entry "login")
                        /data/password: "[redacted]" → "[redacted]"
              update  secret-store secret NS-token (entry "token"; approximate: the store has not checked it)
              update  ConfigMap NS/copy (entry "copy")
                        /data/text: "[redacted]" → "[redacted]"
              update  config-store key basic/NS-level (entry "level"; approximate: the store has not checked it)
                        /value: "1" → "2"
              delete  config-store key basic/NS-old (the set no longer has its entry; approximate: the store has not checked it)
            Plan for 1 owner: 1 to create, 4 to update, 1 to delete.
        "#]])
        .await?;
    assert!(!json!(preview).to_string().contains("hidden"));
    assert_eq!(scene.world.config.scan(&prefix).await?, before);
    assert!(
        !scene
            .world
            .has_secret(&format!("{}-new", scene.name))
            .await?
    );
    scene.world.stop().await
}
on_both!(
    a_plan_simulates_stores_and_hides_secrets,
    check_hidden_secrets
);

async fn check_secret_owner(scene: Scene) -> Result<()> {
    scene
        .configure(|object| {
            object["spec"]["watch"]["kind"] = json!("Secret");
            object["spec"]["parameters"]["root"]["desiredAt"] = json!("/metadata/annotations/set");
        })
        .await?;
    let owner = |password: &str, copy: &str| {
        let set = json!({"entries": [entry("a", copy)]}).to_string();
        let patch = json!({"kind": "Secret", "metadata": {"annotations": {"set": set}}, "data": null, "stringData": {"password": password}});
        merged(scene.manifest("web", &Value::Null), patch)
    };
    scene
        .world
        .apply(&owner("first-hidden", "first-hidden"))
        .await?;
    scene.until_state("web", "Ready").await?;
    let request = scene.request(Subject::Applied(vec![owner("second-hidden", "plain")]));
    let text = scene.render(&scene.world.previewer.plan(request).await?);
    assert!(
        text.contains(r#"/data/text: "[redacted]" → "[redacted]""#),
        "{text}"
    );
    assert!(!text.contains("hidden"), "{text}");
    scene.world.stop().await
}
on_both!(
    the_old_data_of_an_owner_that_is_a_secret_stays_hidden,
    check_secret_owner
);

async fn check_prerequisites(scene: Scene) -> Result<()> {
    scene.apply_until_ready(json!([entry("a", "1")])).await?;
    let version = json!({"name": "v1", "served": true, "storage": true, "schema": {"openAPIV3Schema": {"type": "object"}}});
    let spec = json!({"group": "planned.example", "scope": "Namespaced", "names": {"kind": "Idea", "plural": "ideas"}, "versions": [version]});
    let objects = [
        json!({"apiVersion": "planned.example/v1", "kind": "Idea", "metadata": {"name": "idea"}}),
        json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "inside", "namespace": "planned"}}),
        json!({"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition", "metadata": {"name": "ideas.planned.example"}, "spec": spec}),
        json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "planned"}}),
        json!({"apiVersion": "v1", "kind": "Service", "metadata": {"name": "front"}, "spec": {"ports": [{"port": 80}]}}),
    ];
    let entries = objects
        .map(|object| json!({"name": object["kind"], "object": object, "readyWhen": "exists"}));
    let rule = json!({
        "apiGroups": ["", "apiextensions.k8s.io", "planned.example"], "namespaces": ["*"], "verbs": ["get", "apply", "delete", "watch"],
        "resources": ["configmaps", "customresourcedefinitions", "ideas", "namespaces", "services"],
    });
    let request = PreviewRequest {
        subject: scene.request_with_entries(json!(entries)).subject,
        ..scene.request_with_spec(&json!({"capabilities": {"kubernetes": [rule]}}))
    };
    scene.check_plan(request, expect![[r#"
        ConfigMap NS/web
          create  CustomResourceDefinition.apiextensions.k8s.io ideas.planned.example (entry "CustomResourceDefinition")
          create  Namespace planned (entry "Namespace")
          create  Service NS/front (entry "Service"; approximate: it has generated values)
          create  Idea.planned.example NS/idea (entry "Idea"; approximate: it depends on an earlier change in the plan)
          create  ConfigMap planned/inside (entry "ConfigMap"; approximate: it depends on an earlier change in the plan)
          delete  ConfigMap NS/a (the set no longer has its entry)
        Plan for 1 owner: 5 to create, 1 to delete.
    "#]]).await?;
    let define = json!({"name": "define", "kubernetes": {
        "verb": "apply", "group": "apiextensions.k8s.io", "plural": "customresourcedefinitions", "kind": "CustomResourceDefinition",
        "namespace": "", "name": "ideas.planned.example", "body": {"spec": spec},
    }});
    let script =
        json!({"requests": [define], "desired": {"entries": [entry("a", "1"), entries[0]]}});
    let request = PreviewRequest {
        declaration: Some(scene.declaration(|object| {
            object["spec"]["capabilities"]["kubernetes"] = json!([rule]);
            object["spec"]["parameters"] = json!({"root": script});
        })),
        ..scene.request(Subject::All)
    };
    scene.check_plan(request, expect![[r#"
        ConfigMap NS/web
          create  CustomResourceDefinition.apiextensions.k8s.io ideas.planned.example (request "define")
          create  Idea.planned.example NS/idea (entry "Idea"; approximate: it depends on an earlier change in the plan)
        Plan for 1 owner: 2 to create.
    "#]]).await?;
    assert!(scene.api("planned.example/v1", "Idea").await.is_err());
    assert!(scene.object("v1", "Namespace", "planned").await?.is_none());
    scene.world.stop().await
}
on_both!(
    objects_of_a_planned_kind_or_namespace_are_approximate,
    check_prerequisites
);

async fn check_later_phases(scene: Scene) -> Result<()> {
    scene.apply_until_ready(json!([entry("a", "1")])).await?;
    let apply = |name| json!({"name": name, "apply": merged(entry(name, "1")["object"].take(), json!({"metadata": {"namespace": scene.name}}))});
    let request = scene.request_with_spec(&json!({
        "chain": {"phases": [{"name": "root"}, {"name": "second", "handler": "root"}, {"name": "third", "handler": "root"}]},
        "capabilities": {"http": [{"hosts": ["127.0.0.1:0"], "methods": ["POST"]}]},
        "parameters": {
            "root": {"graph": true, "requests": [merged(apply("c"), json!({"dependsOn": ["b"]})), merged(apply("b"), json!({"readyWhen": "false"}))]},
            "second": {"requests": [merged(apply("d"), json!({"declarative": true})), {"name": "hook", "http": {"method": "POST", "url": "https://127.0.0.1:0/x"}}]},
            "third": {"requests": [apply("never")]},
        },
    }));
    scene
        .check_plan(
            request,
            expect![[r#"
        ConfigMap NS/web
          create  ConfigMap NS/b (request "b")
          wait    request "b" (its object must be ready)
          create  ConfigMap NS/c (request "c")
          create  ConfigMap NS/d (request "d"; approximate: it depends on simulated results)
          send    POST https://127.0.0.1:0 (request "hook"; approximate: a dry run is unsupported)
          note: the plan ends before third, which needs the response to a request that was not sent
        Plan for 1 owner: 3 to create, 1 to send.
    "#]],
        )
        .await?;
    assert!(scene.config_map("d").await?.is_none());
    scene.world.stop().await
}
on_both!(
    later_phases_are_approximate_and_http_is_not_sent,
    check_later_phases
);

async fn check_repeated_writes(scene: Scene) -> Result<()> {
    let service = json!({"apiVersion": "v1", "kind": "Service", "metadata": {"name": "front"}, "spec": {"ports": [{"port": 80}]}});
    scene
        .apply_until_ready(json!([login("well-hidden")]))
        .await?;
    for object in [entry("a", "1")["object"].take(), service] {
        scene
            .world
            .apply(&merged(
                object,
                json!({"metadata": {"namespace": scene.name}}),
            ))
            .await?;
    }
    let api_request = |name: &str, verb: &str, (kind, object): (&str, &str), body: Value| {
        let plural = format!("{}s", kind.to_lowercase());
        json!({"name": name, "kubernetes": {"verb": verb, "plural": plural, "kind": kind, "namespace": scene.name, "name": object, "body": body}})
    };
    let preview_of = |requests: Value| {
        let rule = json!({"apiGroups": [""], "resources": ["configmaps", "secrets", "services"], "namespaces": ["*"], "verbs": ["get", "patch", "apply", "delete", "watch"]});
        scene.request_with_spec(&json!({"capabilities": {"kubernetes": [rule]}, "parameters": {"root": {"serial": true, "requests": requests}}}))
    };
    let request = preview_of(json!([
        api_request("read", "get", ("Secret", "login"), json!({})),
        api_request(
            "set",
            "patch",
            ("ConfigMap", "a"),
            json!({"data": {"flag": "on", "copy": "well-hidden"}})
        ),
        api_request(
            "reset",
            "patch",
            ("ConfigMap", "a"),
            json!({"data": {"flag": null}})
        ),
    ]));
    scene.check_plan(request, expect![[r#"
        ConfigMap NS/web
          update  ConfigMap NS/a (request "set")
                    /data/copy: (absent) → "[redacted]"
                    /data/flag: (absent) → "on"
          update  ConfigMap NS/a (request "reset"; approximate: it follows another write to the object)
                    /data/flag: "on" → (absent)
        Plan for 1 owner: 2 to update.
    "#]]).await?;
    let expose = api_request(
        "expose",
        "patch",
        ("Service", "front"),
        json!({"spec": {"type": "NodePort"}}),
    );
    let preview = scene
        .world
        .previewer
        .plan(preview_of(json!([expose])))
        .await?;
    let text = scene.render(&preview);
    assert!(text.contains("NodePort"), "{text}");
    assert_eq!(
        text.contains("nodePort"),
        text.contains("generated values"),
        "{text}"
    );
    scene.world.stop().await
}
on_both!(
    a_plan_follows_repeated_writes_and_hides_secrets_that_it_reads,
    check_repeated_writes
);

async fn check_adoption_removals(scene: Scene) -> Result<()> {
    scene.apply_until_ready(json!([entry("a", "1")])).await?;
    let earlier = merged(
        entry("free", "1")["object"].take(),
        json!({"data": {"old": "x"}}),
    );
    let api = scene.api("v1", "ConfigMap").await?;
    api.patch(
        "free",
        &PatchParams::apply("some-tool"),
        &Patch::Apply(earlier),
    )
    .await?;
    for text in ["1", "2"] {
        let adopted = merged(entry("free", text), json!({"onExisting": "adopt"}));
        let preview = scene
            .world
            .previewer
            .plan(scene.request_with_entries(json!([adopted])))
            .await?;
        assert!(scene.render(&preview).contains("/data/old"), "{preview:?}");
    }
    scene.world.stop().await
}
on_both!(
    a_plan_shows_what_an_adoption_removes,
    check_adoption_removals
);

async fn check_adoption_conflict(scene: Scene) -> Result<()> {
    scene
        .configure(|object| object["spec"]["sets"] = json!({"adoptedManagers": ["kubectl"]}))
        .await?;
    scene.apply_until_ready(json!([entry("a", "1")])).await?;
    let api = scene.api("v1", "ConfigMap").await?;
    for manager in ["kubectl", "autoscaler"] {
        api.patch(
            "free",
            &PatchParams::apply(manager),
            &Patch::Apply(&entry("free", "1")["object"]),
        )
        .await?;
    }
    let adopted = merged(entry("free", "2"), json!({"onExisting": "adopt"}));
    let preview = scene
        .world
        .previewer
        .plan(scene.request_with_entries(json!([adopted])))
        .await?;
    assert!(
        preview.has_errors() && scene.render(&preview).contains("autoscaler"),
        "{preview:?}"
    );
    scene.world.stop().await
}
on_both!(
    a_conflict_that_survives_an_adoption_fails_the_plan,
    check_adoption_conflict
);

async fn check_changed_declaration(scene: Scene) -> Result<()> {
    scene
        .world
        .apply(&merged(
            login("well-hidden")["object"].take(),
            json!({"metadata": {"namespace": scene.name}}),
        ))
        .await?;
    let source = json!([{"secret": {"namespace": scene.name, "name": "login"}}]);
    scene
        .configure(|object| object["spec"]["parametersFrom"] = source)
        .await?;
    scene
        .apply_until_ready(json!([entry("a", "well-hidden")]))
        .await?;
    let request = PreviewRequest {
        subject: scene
            .request_with_entries(json!([entry("a", "plain")]))
            .subject,
        ..scene.request_with_spec(&json!({}))
    };
    scene
        .check_plan(
            request,
            expect![[r#"
        ConfigMap NS/web
          update  ConfigMap NS/a (entry "a")
                    /data/text: "[redacted]" → "[redacted]"
        Plan for 1 owner: 1 to update.
    "#]],
        )
        .await?;
    let related =
        json!({"watch": {"related": [{"apiVersion": "policy/v1", "kind": "PodDisruptionBudget"}]}});
    let refusal = scene
        .world
        .previewer
        .plan(scene.request_with_spec(&related))
        .await
        .unwrap_err();
    assert!(
        refusal.to_string().starts_with("spec.watch.related[0]: "),
        "{refusal}"
    );
    scene.world.stop().await
}
on_both!(
    a_changed_declaration_is_checked_and_its_old_secrets_stay_hidden,
    check_changed_declaration
);

async fn check_failures(scene: Scene) -> Result<()> {
    scene.apply_until_ready(json!([entry("a", "1")])).await?;
    scene
        .check_plan(
            scene.request_with_entries(json!([key(&scene, "level", "1")])),
            expect![[r#"
                ConfigMap NS/web
                  error: ResourcePermission: no member was written, because rules are missing: entry "level": spec.capabilities has no rule that allows configstore: {prefixes: [basic/NS-level], verbs: [get]}. The set needs:
                    configstore:
                    - {prefixes: ["basic/NS-level"], verbs: [create, delete, get, update]}
                Plan for 1 owner: 1 failing.
            "#]],
        )
        .await?;
    scene
        .check_plan(
            scene.request_with_entries(json!([
                entry_after("a", "1", &["b"]),
                entry_after("b", "1", &["a"])
            ])),
            expect![[r#"
                ConfigMap NS/web
                  error: ResourceGeneric: entries depend on one another in a cycle: "a" → "b" → "a"
                Plan for 1 owner: 1 failing.
            "#]],
        )
        .await?;
    let invalid = merged(entry("b", "1"), json!({"object": {"data": {"a b": ""}}}));
    let preview = scene
        .world
        .previewer
        .plan(scene.request_with_entries(json!([invalid])))
        .await?;
    assert!(
        preview.writes().next().is_none() && scene.render(&preview).contains("a valid config key"),
        "{preview:?}"
    );
    let missing = scene
        .world
        .previewer
        .plan(scene.request(Subject::Stored(vec![scene.key("a")])))
        .await;
    assert!(
        missing
            .unwrap_err()
            .to_string()
            .starts_with("spec.watch selects no ConfigMap")
    );
    scene.owner("zoo", json!([entry("z", "1")])).await?;
    scene
        .check_plan(
            PreviewRequest {
                limit: 1,
                ..scene.request(Subject::All)
            },
            expect![[r#"
                Plan for 1 owner: no changes.
                There are more owners. Raise --limit to see them.
            "#]],
        )
        .await?;
    scene.world.stop().await
}
on_both!(a_plan_reports_failures_and_its_limit, check_failures);

async fn check_deletion(scene: Scene) -> Result<()> {
    let farewell = json!({"name": "farewell", "apply": merged(entry("farewell", "1")["object"].take(), json!({"metadata": {"namespace": scene.name}})), "readyWhen": "false"});
    scene.owner_of_set("web", json!({"entries": [entry("a", "1"), entry_after("b", "1", &["a"])], "preTerminate": [farewell]})).await?;
    scene
        .owner_of_set(
            "safe",
            json!({"entries": [entry("c", "1")], "terminationPolicy": "DoNotTerminate"}),
        )
        .await?;
    scene.until_state("web", "Ready").await?;
    scene.until_state("safe", "Ready").await?;
    scene
        .world
        .until("the requests are stored", || async {
            Ok(scene
                .object_set("web")
                .await?
                .is_some_and(|set| !set.spec.pre_terminate.is_empty()))
        })
        .await?;
    scene
        .check_plan(
            scene.request(Subject::Deleted(vec![scene.key("web"), scene.key("safe")])),
            expect![[r#"
                ConfigMap NS/web
                  create  ConfigMap NS/farewell (request "farewell")
                  wait    request "farewell" (its object must be ready)
                  delete  ConfigMap NS/b (the set ends with the policy Delete)
                  delete  ConfigMap NS/a (the set ends with the policy Delete)
                ConfigMap NS/safe
                  note: the set stops here: the termination policy of the owner is DoNotTerminate
                Plan for 2 owners: 1 to create, 2 to delete.
            "#]],
        )
        .await?;
    assert!(
        scene
            .object_set("web")
            .await?
            .unwrap()
            .metadata
            .deletion_timestamp
            .is_none()
    );
    assert_eq!(scene.members().await?.len(), 3);
    scene.world.stop().await
}
on_both!(a_planned_deletion_follows_the_policy, check_deletion);

async fn check_machine(scene: Scene) -> Result<()> {
    declare_creating_machine(&scene, Some("root")).await?;
    scene
        .check_plan(scene.request_with_entries(json!([entry("a", "1")])), expect![[r#"
            ConfigMap NS/web
              create  ConfigMap NS/a (entry "a"; approximate: the real input of the handler may differ)
            Plan for 1 owner: 1 to create.
        "#]])
        .await?;
    scene.apply_until_ready(json!([entry("a", "1")])).await?;
    until_phase(&scene, "web", "Running").await?;
    scene
        .check_plan(
            scene.request_with_entries(json!([entry("a", "2")])),
            expect![[r#"
            ConfigMap NS/web
              update  ConfigMap NS/a (entry "a")
                        /data/text: "1" → "2"
            Plan for 1 owner: 1 to update.
        "#]],
        )
        .await?;
    scene.world.stop().await
}
on_both!(a_machine_is_planned_from_its_stored_phase, check_machine);

/// Runs only on a real control plane, because the embedded API has no RBAC.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_plan_as_a_user_names_each_missing_permission() -> Result<()> {
    let scene = Scene::real("plan-as-user").await?;
    scene.apply_until_ready(json!([entry("a", "1")])).await?;
    scene.world.apply_yaml(&"
{apiVersion: rbac.authorization.k8s.io/v1, kind: Role, metadata: {name: read, namespace: NS}, rules: [{apiGroups: [''], resources: [configmaps], verbs: [get, list]}]}
---
{apiVersion: rbac.authorization.k8s.io/v1, kind: RoleBinding, metadata: {name: read, namespace: NS}, roleRef: {kind: Role, name: read}, subjects: [{kind: Group, name: readers}]}
".replace("NS", &scene.name)).await?;
    let request = PreviewRequest {
        user: Some("ada".into()),
        groups: vec!["readers".into()],
        ..scene.request_with_entries(json!([entry("a", "2"), login("x")]))
    };
    scene
        .world
        .until("the binding is in effect", || async {
            Ok(scene.world.previewer.plan(request.clone()).await.is_ok())
        })
        .await?;
    scene.check_plan(request, expect![[r#"
        ConfigMap NS/web
          error: ResourceGeneric: entry "a": apply configmaps NS/a: configmaps "a" is forbidden: User "ada" cannot patch resource "configmaps" in API group "" in the namespace "NS" (Forbidden); entry "login": apply secrets NS/login: secrets "login" is forbidden: User "ada" cannot patch resource "secrets" in API group "" in the namespace "NS" (Forbidden)
        Plan for 1 owner: 1 failing.
    "#]]).await?;
    scene.world.stop().await
}
