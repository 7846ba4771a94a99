//! The options for serving webhooks, and the order in which `run` applies objects that have them.

use std::net::TcpListener;
use std::time::Duration;

use anyhow::Context as _;
use configurator_host::webhooks::{WebhookOptions, Webhooks};
use http::uri::Authority;
use kube::Client;

use crate::cluster_store;
use crate::manifests::{self, Manifest};
use crate::settings::Settings;

/// Binds the port, and returns the options for a cluster.
///
/// # Errors
/// Fails if the URL is invalid or the port is in use.
pub fn options(settings: &Settings, client: &Client) -> anyhow::Result<WebhookOptions> {
    let given = &settings.webhooks;
    let authority = given.url.as_deref().map(|url| {
        let authority = url
            .strip_prefix("https://")
            .filter(|rest| !rest.contains('@'));
        let authority =
            authority.and_then(|rest| rest.trim_end_matches('/').parse::<Authority>().ok());
        authority.context("webhooks.url must have the form https://HOST:PORT, without a path")
    });
    let authority = authority.transpose()?;
    let listener = TcpListener::bind(given.listen).with_context(|| {
        format!(
            "cannot serve webhooks at {}; set webhooks.listen to another address",
            given.listen
        )
    })?;
    let store = cluster_store::namespace(settings, client);
    let mut options = WebhookOptions::new(
        listener,
        given.namespace.as_ref().unwrap_or(&store),
        &given.name,
    );
    options.authority = authority;
    options
        .certificate_secret
        .clone_from(&given.certificate_secret);
    options.exclude_namespaces.push(store);
    options
        .exclude_namespaces
        .extend(settings.sharding.namespace.clone());
    Ok(options)
}

/// Warns about each validator of a built-in kind that `scale` bypasses.
pub fn warn_about_scale(manifests: &[Manifest]) {
    for manifest in manifests.iter().filter(|one| one.is_configurator()) {
        if let Ok(declared) = manifest.configurator()
            && let Some(watched) = declared.spec.watch.group_version_kind()
            && let Some(spec) = declared.spec.webhooks
            && let Some(warning) = spec.scale_warning(&watched.group, &watched.kind)
        {
            let (file, name) = (manifest.file.display(), manifest.name());
            crate::input::warn(format_args!(
                "{file} {name}: spec.webhooks.validate: {warning}"
            ));
        }
    }
}

/// Applies manifests. Objects whose kind gets a webhook from these manifests wait for it.
///
/// # Errors
/// Fails if the API refuses an object, or if a Configurator with webhooks does not start.
pub async fn apply(
    client: &Client,
    settings: &Settings,
    webhooks: Option<Webhooks>,
    mut objects: Vec<Manifest>,
) -> anyhow::Result<()> {
    let configurators = objects
        .iter()
        .filter(|manifest| manifest.is_configurator())
        .map(Manifest::configurator);
    let mut configurators = configurators.collect::<Result<Vec<_>, _>>()?;
    configurators.retain(|configurator| configurator.spec.webhooks.is_some());
    // A Configurator may need objects of these kinds to start.
    let must_wait = |manifest: &mut Manifest| {
        !matches!(
            manifest.kind(),
            "Namespace"
                | "CustomResourceDefinition"
                | "ConfigMap"
                | "Secret"
                | "ServiceAccount"
                | "Role"
                | "RoleBinding"
        ) && configurators
            .iter()
            .any(|configurator| configurator.spec.watch.kind == manifest.kind())
    };
    let waiting = Vec::from_iter(objects.extract_if(.., must_wait));
    manifests::apply(client, objects).await?;
    if waiting.is_empty() {
        return Ok(());
    }
    let webhooks =
        webhooks.context("the manifests have objects that need a webhook; set webhooks.enabled")?;
    for configurator in &configurators {
        let key = configurator.key();
        let serving = tokio::time::timeout(
            Duration::from_secs(settings.compile_seconds),
            webhooks.serving(&key),
        )
        .await;
        serving.with_context(|| {
            format!("the webhooks of {key} did not start, so its objects are not applied")
        })?;
    }
    if settings.is_cluster() {
        // An API server does not report when it has read a webhook configuration.
        tokio::time::sleep(Duration::from_secs(2)).await;
    }
    manifests::apply(client, waiting).await?;
    Ok(())
}
