//! The quotas and gateways of hosted registries.

use std::sync::Arc;
use std::sync::atomic::{AtomicU8, Ordering};

use anyhow::Result;
use configurator_modules::oci::{ArtifactMetadata, Login, Registries, Registry};
use configurator_modules::{ModulePolicies, ModuleSource as _};
use serde_json::json;

use super::fixture::digest;
use super::mock_registry::{
    MockRequest, MockResponse, manifest, ok_with, plain_http_options, registry, status,
};
use super::signatures::key;

async fn refusal(source: &Registries, address: &str, name: &str) -> String {
    let module = json!({"oci": {"reference": format!("{address}/{name}")}});
    let module = serde_json::from_value(module).unwrap();
    let fetched = source.fetch(&module, &ModulePolicies::default()).await;
    fetched.unwrap_err().to_string()
}

#[tokio::test]
async fn a_refused_manifest_is_downloaded_again_only_after_it_changes() -> Result<()> {
    static VERSION: AtomicU8 = AtomicU8::new(0);
    static DOWNLOADS: AtomicU8 = AtomicU8::new(0);
    let (address, _) = registry(Arc::new(|request: &MockRequest| {
        MockResponse::Immediate(match VERSION.load(Ordering::Relaxed) {
            0 => status("403 Forbidden"),
            version if request.path.ends_with("/manifests/1") => {
                DOWNLOADS.fetch_add(u8::from(request.method == "GET"), Ordering::Relaxed);
                let text = manifest(&[version], 1);
                ok_with(&format!("docker-content-digest: {}", digest(&text)), &text)
            }
            _ => status("404 Not Found"),
        })
    }))
    .await?;
    let policy = serde_json::from_value(json!({"signers": [key().1]}))?;
    let source = Registries::new(&plain_http_options(&[&address]), Arc::new(policy));
    for version in [1, 1, 1, 2, 2] {
        VERSION.store(version, Ordering::Relaxed);
        let expected = format!("{} has no signature", digest(&manifest(&[version], 1)));
        assert!(refusal(&source, &address, "a:1").await.contains(&expected));
        assert_eq!(DOWNLOADS.load(Ordering::Relaxed), version);
    }
    // An earlier download does not replace the registry's permission.
    VERSION.store(0, Ordering::Relaxed);
    assert!(refusal(&source, &address, "a:1").await.contains("denied"));
    Ok(())
}

#[tokio::test]
async fn retry_after_pauses_the_requests_for_one_repository() -> Result<()> {
    let (address, requests) = registry(Arc::new(|request: &MockRequest| {
        MockResponse::Immediate(match request.path.contains("/busy/") {
            true => status("429 Too Many Requests\r\nretry-after: 18446744073709551615"),
            false => status("404 Not Found"),
        })
    }))
    .await?;
    let source = Registries::new(&plain_http_options(&[&address]), Arc::default());
    let first = refusal(&source, &address, "busy:1").await;
    let count = requests.load(Ordering::Relaxed);
    assert_eq!(refusal(&source, &address, "busy:1").await, first);
    assert_eq!(requests.load(Ordering::Relaxed), count);
    assert!(
        refusal(&source, &address, "other:1")
            .await
            .contains("no artifact")
    );
    Ok(())
}

#[tokio::test]
async fn every_upload_states_its_length() -> Result<()> {
    let (address, _) = registry(Arc::new(|request: &MockRequest| {
        MockResponse::Immediate(match request.head.matches("content-length").count() {
            1 => status("202 Accepted\r\nlocation: /upload"),
            _ => status("411 Length Required"),
        })
    }))
    .await?;
    let options = plain_http_options(&[&address]);
    let client = Registry::new(
        format!("{address}/a:1").parse()?,
        Login::anonymous(),
        &options,
    )?;
    client.push(vec![1], &ArtifactMetadata::default()).await?;
    Ok(())
}
