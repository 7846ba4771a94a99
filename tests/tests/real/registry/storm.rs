//! A thousand reloads from an unreliable registry while objects change continuously. The host must not drop or duplicate a run, and no run
//! may use two modules.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use anyhow::Result;
use async_trait::async_trait;
use configurator_host::observer::Notice;
use configurator_modules::oci::{Signature, SigningKey};
use configurator_modules::{
    FetchedModule, ModulePolicies, ModuleSource, ModuleSources, SourceError,
};
use configurator_resource::ModuleSpec;
use configurator_tests::guests::digest;
use configurator_tests::run_recorder::RunRecorder;
use configurator_tests::world::{WAIT_TIMEOUT, World};
use configurator_tiers::cases;
use serde_json::json;
use tokio::sync::watch;

use crate::registry::fixture::{HostSettings, configurator, variant, world_with};
use crate::registry::mock_registry::{
    MockRequest, MockResponse, manifest, module, ok, plain_http_options, registry, status,
};
use crate::registry::signatures::key;

const OBJECTS: usize = 8;
/// The number of modules that may run. Variants with this number or a higher one must never run.
const GOOD_MODULES: u8 = 6;

/// The current behavior of the registry.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum RegistryBehavior {
    /// The registry serves a good module.
    Healthy,
    /// The registry serves a good module slowly.
    Slow,
    /// The registry closes the connection without a response.
    Unavailable,
    /// The registry responds with 503.
    Busy,
    /// The registry responds with garbage.
    Garbage,
    /// The connection breaks in the middle of the module.
    Truncated,
    /// The module is not the one that the manifest names.
    WrongModule,
    /// The module is unsigned.
    Unsigned,
    /// The module is signed with an unknown key.
    Forged,
}

impl RegistryBehavior {
    /// Returns the behavior for a reload. The registry is healthy for every even-numbered reload.
    fn for_reload(number: usize) -> Self {
        match number % 16 {
            1 => Self::Unavailable,
            3 => Self::Busy,
            5 => Self::Garbage,
            7 => Self::Truncated,
            9 => Self::WrongModule,
            11 => Self::Unsigned,
            13 => Self::Forged,
            15 => Self::Slow,
            _ => Self::Healthy,
        }
    }

    fn is_good(self) -> bool {
        matches!(self, Self::Healthy | Self::Slow)
    }
}

/// The current content of the registry.
struct RegistryContent {
    behavior: RegistryBehavior,
    module: Vec<u8>,
    manifest: Vec<u8>,
    signature: Signature,
    signatures: Vec<u8>,
}

impl RegistryContent {
    fn new(behavior: RegistryBehavior, module: Vec<u8>, key: &SigningKey) -> Self {
        let manifest = manifest(&module, module.len());
        let signature = key.sign("127.0.0.1/team/scripted", &digest(&manifest));
        let signature = signature.unwrap();
        let payload = signature.payload.as_bytes();
        let signatures = json!({
            "schemaVersion": 2,
            "mediaType": "application/vnd.oci.image.manifest.v1+json",
            "config": {"mediaType": "application/vnd.oci.image.config.v1+json", "digest": digest(b"{}"), "size": 2},
            "layers": [{
                "mediaType": "application/vnd.dev.cosign.simplesigning.v1+json",
                "digest": digest(payload),
                "size": payload.len(),
                "annotations": {"dev.cosignproject.cosign/signature": signature.signature},
            }],
        });
        Self {
            behavior,
            module,
            manifest,
            signatures: signatures.to_string().into_bytes(),
            signature,
        }
    }

    /// Returns the response, and whether it makes the module unusable.
    fn respond(&self, path: &str) -> (MockResponse, bool) {
        match self.behavior {
            RegistryBehavior::Unavailable => return (MockResponse::ThenClose(Vec::new()), true),
            RegistryBehavior::Busy => {
                return (
                    MockResponse::Immediate(status("503 Service Unavailable")),
                    true,
                );
            }
            RegistryBehavior::Garbage => {
                return (MockResponse::Immediate(ok(b"<html>welcome</html>")), true);
            }
            _ => {}
        }
        if path.ends_with(".sig") {
            return match self.behavior {
                RegistryBehavior::Unsigned => {
                    (MockResponse::Immediate(status("404 Not Found")), true)
                }
                _ => (self.respond_with(&self.signatures), false),
            };
        }
        // No signatures exist at other locations, and the registry requires no authentication.
        if path.contains("/manifests/sha256-") || path == "/v2/" {
            return (MockResponse::Immediate(status("404 Not Found")), false);
        }
        if path.contains("/manifests/") {
            return (self.respond_with(&self.manifest), false);
        }
        if path.ends_with(&digest(self.signature.payload.as_bytes())) {
            let payload = self.respond_with(self.signature.payload.as_bytes());
            return (payload, self.behavior == RegistryBehavior::Forged);
        }
        if !path.ends_with(&digest(&self.module)) {
            return (MockResponse::Immediate(status("404 Not Found")), false);
        }
        match self.behavior {
            RegistryBehavior::Truncated => {
                let mut half = ok(&self.module);
                half.truncate(half.len() / 2);
                (MockResponse::ThenClose(half), true)
            }
            RegistryBehavior::WrongModule => {
                let other: Vec<u8> = self.module.iter().rev().copied().collect();
                (MockResponse::Immediate(ok(&other)), true)
            }
            _ => (self.respond_with(&self.module), false),
        }
    }

    fn respond_with(&self, body: &[u8]) -> MockResponse {
        match self.behavior {
            RegistryBehavior::Slow => MockResponse::Delayed(ok(body)),
            _ => MockResponse::Immediate(ok(body)),
        }
    }
}

/// A module source that the host polls every millisecond.
struct EagerSource(ModuleSources);

#[async_trait]
impl ModuleSource for EagerSource {
    async fn fetch(
        &self,
        module: &ModuleSpec,
        policies: &ModulePolicies,
    ) -> Result<FetchedModule, SourceError> {
        self.0.fetch(module, policies).await
    }

    async fn version(
        &self,
        module: &ModuleSpec,
        policies: &ModulePolicies,
    ) -> Result<Option<String>, SourceError> {
        self.0.version(module, policies).await
    }

    fn interval(&self, _: &ModuleSpec) -> Duration {
        Duration::from_millis(1)
    }
}

async fn change(world: &World, object: &str, number: usize) -> Result<()> {
    world
        .apply(&json!({
            "apiVersion": "v1", "kind": "ConfigMap",
            "metadata": {"namespace": "shop", "name": object},
            "data": {"value": number.to_string()},
        }))
        .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn reloads_from_an_unreliable_registry_lose_no_run() -> Result<()> {
    let (trusted, public) = key();
    let (untrusted, _) = key();
    let first = RegistryContent::new(RegistryBehavior::Healthy, variant(0), &trusted);
    let content = Arc::new(Mutex::new(first));
    // The number of responses that made the current module unusable.
    let refusals = watch::Sender::new(0);
    let (shared_content, refusal_count) = (content.clone(), refusals.clone());
    let (address, _) = registry(Arc::new(move |request: &MockRequest| {
        let content = shared_content.lock().unwrap();
        let (response, is_refusal) = content.respond(&request.path);
        if is_refusal {
            refusal_count.send_modify(|refusals| *refusals += 1);
        }
        response
    }))
    .await?;
    let options = plain_http_options(&[&address]);
    let settings = HostSettings {
        policy: json!({"signers": [public]}),
        ..HostSettings::default()
    };
    let recorder = RunRecorder::new();
    let observer = recorder.clone();
    let world = world_with(options, settings, |builder, sources| {
        builder.modules(EagerSource(sources)).observer(observer)
    })
    .await?;
    world.apply(&configurator(&module(&address))).await?;
    let is_started = |notice: &Notice| matches!(notice, Notice::Started { .. });
    recorder.next(0, is_started).await;

    let mut changes = BTreeMap::new();
    let (mut swaps, mut good) = (0, 0);
    let mut running = digest(&variant(0));
    let reloads = cases(50, 1000);
    for number in 1..=reloads {
        let object = format!("o{}", number % OBJECTS);
        change(&world, &object, number).await?;
        let contents: &mut Vec<String> = changes.entry(object).or_default();
        contents.push(number.to_string());

        let behavior = RegistryBehavior::for_reload(number);
        let notices = recorder.notices().len();
        let key = if behavior == RegistryBehavior::Forged {
            &untrusted
        } else {
            &trusted
        };
        if behavior.is_good() {
            good = (good + 1) % GOOD_MODULES;
            let module = variant(good);
            running = digest(&module);
            recorder.until_unused(&running, &changes).await?;
            *content.lock().unwrap() = RegistryContent::new(behavior, module, key);
            let is_swap = |notice: &Notice| matches!(notice, Notice::Swapped { digest, .. } if *digest == running);
            recorder.next(notices, is_swap).await;
            swaps += 1;
        } else {
            let module = variant(GOOD_MODULES + u8::try_from(number % 200)?);
            {
                let mut content = content.lock().unwrap();
                refusals.send_replace(0);
                *content = RegistryContent::new(behavior, module, key);
            }
            let mut refusals = refusals.subscribe();
            let refused = refusals.wait_for(|refusals| *refusals > 0);
            let refused = tokio::time::timeout(WAIT_TIMEOUT, refused).await;
            refused.unwrap_or_else(|_| panic!("{number}: {behavior:?} was not seen"))?;
        }
    }
    recorder.until_caught_up(&running, &changes).await?;
    world.settled(&["scripted"]).await?;
    assert!(swaps > reloads / 2, "{swaps}");
    recorder.assert_consistent(&changes, &["root"], &running);
    let allowed: Vec<String> = (0..GOOD_MODULES)
        .map(|number| digest(&variant(number)))
        .collect();
    for run in recorder.runs() {
        assert!(
            allowed.iter().any(|digest| digest == run.module()),
            "{run:?}"
        );
    }
    world.stop().await
}
