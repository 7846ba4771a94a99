//! Finds out whether a validator that does not list `scale` sees a change through it.

use std::sync::Arc;
use std::time::Duration;

use configurator_cluster::impersonation::acting_as;
use configurator_core::configurator::Configurator;
use configurator_resource::ConfiguratorSpec;
use configurator_tasks::clock::SharedClock;
use kube::Client;

use super::scale;
use crate::declaration::permissions::{Permissions, WatchedResource};
use crate::tenancy::permissions::is_allowed;

/// The interval at which the host checks whether a custom kind has gained or lost the subresource.
const INTERVAL: Duration = Duration::from_mins(5);
/// The interval while `scale` bypasses the validator.
const BYPASSED_INTERVAL: Duration = Duration::from_secs(20);

/// What a write of `scale` means for such a validator.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) enum ScaleCover {
    /// The kind has no `scale`, or the spec says what to do with it.
    #[default]
    Needless,
    /// The host reviews it, as if the validator listed it.
    Implied,
    /// It bypasses the validator. The text tells the user what to do.
    Bypassed(String),
}

/// The facts on which the cover of a custom kind depends.
#[derive(Clone)]
pub(crate) struct CustomValidator {
    configurator: Arc<Configurator>,
    watched: WatchedResource,
}

impl ScaleCover {
    /// Returns the cover, and what to follow if it can change.
    ///
    /// # Errors
    /// Fails if the API server does not say.
    pub(crate) async fn of(
        client: &Client,
        spec: &ConfiguratorSpec,
        configurator: &Configurator,
        watched: &WatchedResource,
    ) -> kube::Result<(Self, Option<CustomValidator>)> {
        let Some(webhooks) = spec.webhooks.as_ref().filter(|it| it.omits_scale()) else {
            return Ok((Self::Needless, None));
        };
        let watch = &configurator.watch;
        if !watch.group.contains('.') {
            let warning = webhooks.scale_warning(&watch.group, &watch.kind);
            let cover = warning.map(|warning| Self::Bypassed(warning.to_owned()));
            return Ok((cover.unwrap_or_default(), None));
        }
        let validator = CustomValidator {
            configurator: Arc::new(configurator.clone()),
            watched: watched.clone(),
        };
        Ok((validator.cover(client).await?, Some(validator)))
    }
}

impl CustomValidator {
    /// Waits until the cover differs from `known`.
    pub(crate) async fn changed(
        self,
        client: Client,
        clock: SharedClock,
        known: ScaleCover,
    ) -> ScaleCover {
        let interval = match known {
            ScaleCover::Bypassed(_) => BYPASSED_INTERVAL,
            ScaleCover::Needless | ScaleCover::Implied => INTERVAL,
        };
        loop {
            clock.sleep(interval).await;
            match self.cover(&client).await {
                Ok(cover) if cover != known => return cover,
                Ok(_) | Err(_) => {}
            }
        }
    }

    async fn cover(&self, client: &Client) -> kube::Result<ScaleCover> {
        let (configurator, watched) = (&*self.configurator, &self.watched);
        let watch = &configurator.watch;
        if !scale::is_served(client, &watch.group, &watch.kind).await? {
            return Ok(ScaleCover::Needless);
        }
        let (mut of_host, mut of_account) = (Permissions::default(), Permissions::default());
        of_host.grant_scale_path(configurator, watched);
        of_account.grant_scaled_objects(configurator, watched);
        let account = acting_as(client, configurator.service_account.as_ref());
        let mut missing = Vec::new();
        for (client, permissions) in [(client, of_host), (&account, of_account)] {
            for permission in permissions.to_list() {
                if !is_allowed(client, &permission).await? {
                    missing.push(permission.to_string());
                }
            }
        }
        let cause = if !missing.is_empty() {
            format!(
                "until the host may {} (apply the output of `configurator rbac --separate -f FILE`)",
                missing.join(", and ")
            )
        } else if (scale::declared_path(client, watch, &watched.plural).await?).is_none() {
            format!(
                "because no CRD declares the subresource in {} (watch a version that has it, or set `subresources: []` to accept that)",
                watch.version
            )
        } else {
            return Ok(ScaleCover::Implied);
        };
        Ok(ScaleCover::Bypassed(format!(
            "`kubectl scale` and autoscalers bypass the handler {cause}"
        )))
    }
}
