//! Recordings of commands and reviews.

use std::sync::{Arc, OnceLock};

use async_trait::async_trait;
use configurator_core::authorization::AuthorizedOperation;
use configurator_core::fault::Fault;
use configurator_core::result::SinkResponse;
use configurator_sinks::{Scope, Sink};

use super::*;
use crate::scenarios::{read, simulator};

/// The base64 of `customers`.
const DUMP: &str = "Y3VzdG9tZXJz";

/// A container that prints a dump, and complains about its input as psql does.
struct Container {
    api: Arc<dyn Sink>,
    password: Arc<OnceLock<String>>,
}

#[async_trait]
impl Sink for Container {
    async fn execute(
        &self,
        sent: &AuthorizedOperation,
        scope: &Scope,
    ) -> Result<SinkResponse, Fault> {
        let Operation::Exec(exec) = sent.operation() else {
            return self.api.execute(sent, scope).await;
        };
        let line = str::from_utf8(exec.stdin.as_ref().unwrap()).unwrap();
        self.password
            .get_or_init(|| line.split('\'').nth(1).unwrap().to_owned());
        let (head, tail) = (&line[..line.len() - 3], &line[line.len() - 12..]);
        exec.respond(
            3,
            b"customers",
            format!("{line}\nLINE 1: {head}...\nLINE 1: ...{tail}\n").as_bytes(),
        )
    }

    async fn probe(&self) -> Result<(), Fault> {
        self.api.probe().await
    }
}

/// Returns a script that sets a new password, and reviews a new token.
fn rotation() -> Value {
    json!({"again": true, "requests": [
        {"name": "rotate", "extension": {"extension": "configurator.dev/exec", "verb": "create", "target": "default/db-0",
            "body": {"command": ["psql"], "stdin": "ALTER ROLE app PASSWORD 'p{seed}'", "check": false, "binary": true}}},
        {"name": "review", "kubernetes": {"group": "authentication.k8s.io", "plural": "tokenreviews", "kind": "TokenReview", "verb": "create",
            "body": {"spec": {"token": "t{seed}"}}}},
    ]})
}

#[tokio::test]
async fn a_later_entry_shows_no_new_password_and_a_recording_has_no_dump() -> Result<()> {
    let (folder, password) = (TempDir::new()?, Arc::new(OnceLock::new()));
    let (recorder, seen) = (
        Recorder::new(folder.path(), DEFAULT_RECORDINGS_SIZE)?,
        password.clone(),
    );
    let world = World::start_at(&StoreLocation::default(), |builder| {
        builder.recorder(recorder).decorate_sinks(move |mut sinks| {
            sinks.kubernetes = Arc::new(Container {
                api: sinks.kubernetes,
                password: seen,
            });
            sinks
        })
    })
    .await?;
    let spec = json!({
        "watch": {"apiVersion": "example.org/v1", "kind": "Widget"},
        "module": {"file": "scripted.wasm"},
        "machine": {"phases": [{"name": "Rotate", "handler": "root", "onDone": "Done", "onError": "Done"}, {"name": "Done", "terminal": true}]},
        "parameters": {"scripts": [rotation(), {"status": {"last": "{last}"}}]},
        "capabilities": {
            "exec": [{"namespaces": ["default"], "pods": ["db-0"], "programs": ["psql"]}],
            "kubernetes": [{"apiGroups": ["authentication.k8s.io"], "resources": ["tokenreviews"], "namespaces": ["*"], "verbs": ["create"]}],
        },
    });
    let manifests = [definition("Widget"), configurator::of("rotation", spec)];
    for manifest in &manifests {
        world.apply(manifest).await?;
    }
    world.apply(&json!({"apiVersion": "example.org/v1", "kind": "Widget", "metadata": {"name": "db", "namespace": "default"}})).await?;
    let widgets = world.objects("example.org/v1", "Widget", "default").await?;
    let status = async || anyhow::Ok(widgets.get("db").await?.data["status"].to_string());
    world
        .until("the status shows the error", || async {
            Ok(status().await?.contains("LINE 1"))
        })
        .await?;
    let status = status().await?;
    world.stop().await?;

    let mut recordings = check_replays(folder.path(), "scripted.wasm")?;
    let recorded = serde_json::to_string(&recordings)?;
    assert!(
        recordings.len() == 2 && recorded.contains("LINE 1") && !recorded.contains(DUMP),
        "{recorded}"
    );
    let password = password.get().unwrap();
    for start in 0..=password.len() - 8 {
        for text in [&status, &recorded] {
            assert!(
                !text.contains(&password[start..start + 8]),
                "{password} is in {text}"
            );
        }
    }

    recordings.sort_by_key(|recording| recording.calls[0].input.context.entry);
    let first = &mut recordings[0];
    let returned = json!(first.calls[0].result).to_string();
    assert!(
        returned.contains(" bytes, sha256:") && !returned.contains("ALTER"),
        "{returned}"
    );
    let file = folder.path().join("seen.yaml");
    fs::write(
        folder.path().join("all.yaml"),
        manifests
            .map(|manifest| manifest.to_string())
            .join("\n---\n"),
    )?;
    fs::write(&file, first.to_scenario("all.yaml").to_string())?;
    let (scenario, guest) = (read(&file)?, runtime());
    let played = std::thread::spawn(move || {
        simulator()?
            .play(&scenario)?
            .golden()
            .map_err(anyhow::Error::from)
    });
    let golden = played.join().unwrap()?;
    assert!(
        golden.contains("LINE 1") && !golden.contains("no response"),
        "{golden}"
    );

    let parameters = &mut first.calls[0].input.context.parameters;
    *parameters = Document::parse(parameters.as_str().replace("ALTER", "alter"))?;
    let module = guest.load_blocking(
        fs::read(module_path(folder.path(), &first.module))?,
        "scripted",
    )?;
    assert_eq!(
        first
            .replay(&guest, &module, MatchMode::Bytes, &[])
            .differences
            .len(),
        1
    );
    Ok(())
}
