//! Helpers that request and render previews for the `Scene` test fixture.

use anyhow::Result;
use configurator_cli::plan_text::PlanText;
use configurator_core::request::ObjectRef;
use configurator_host::preview::{Preview, PreviewRequest, Subject};
use expect_test::Expect;
use regex::Regex;
use serde_json::{Value, json};

use crate::sets::scene::Scene;

impl Scene {
    pub fn key(&self, name: &str) -> ObjectRef {
        ObjectRef {
            namespace: self.name.clone(),
            name: name.to_owned(),
        }
    }

    pub fn request(&self, subject: Subject) -> PreviewRequest {
        PreviewRequest::new(ObjectRef::cluster_scoped(&self.name), subject)
    }

    /// Returns a preview as a terminal shows it, with `NS` for the name of the scene.
    pub fn render(&self, preview: &Preview) -> String {
        let text = PlanText {
            preview,
            is_wide: false,
        }
        .to_string()
        .replace(&self.name, "NS");
        Regex::new("\u{1b}\\[[0-9;]*m")
            .unwrap()
            .replace_all(&text, "")
            .into_owned()
    }

    pub async fn check_plan(&self, request: PreviewRequest, expected: Expect) -> Result<Preview> {
        let preview = self.world.previewer.plan(request).await?;
        expected.assert_eq(&self.render(&preview));
        Ok(preview)
    }

    /// Gives the owner `web` these entries, and waits until they are ready.
    pub async fn apply_until_ready(&self, entries: Value) -> Result<()> {
        self.owner("web", entries).await?;
        self.until_state("web", "Ready").await.map(drop)
    }

    pub fn request_with_entries(&self, entries: Value) -> PreviewRequest {
        self.request(Subject::Applied(vec![
            self.manifest("web", &json!({"entries": entries})),
        ]))
    }

    /// Returns a preview request that assumes this merge patch of the Configurator's spec.
    pub fn request_with_spec(&self, patch: &Value) -> PreviewRequest {
        let declaration = self.declaration(|object| json_patch::merge(&mut object["spec"], patch));
        PreviewRequest {
            declaration: Some(declaration),
            ..self.request(Subject::All)
        }
    }
}

pub fn merged(mut entry: Value, patch: Value) -> Value {
    json_patch::merge(&mut entry, &patch);
    entry
}

pub fn login(password: &str) -> Value {
    json!({"name": "login", "object": {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "login"}, "stringData": {"password": password}}})
}
