//! Validates `spec.webhooks`.

use configurator_core::configurator::Configurator;

use super::{DeclarationError, invalid_field};
use crate::resource::ConfiguratorSpec;
use crate::resource::webhooks::WebhookOperationSpec;

/// The limit on the text of a tenant's selectors. The webhooks of all Configurators share one object.
const MAX_SELECTOR_BYTES: usize = 2048;

pub(super) fn check(
    spec: &ConfiguratorSpec,
    configurator: &Configurator,
) -> Result<(), DeclarationError> {
    let Some(webhooks) = &spec.webhooks else {
        return Ok(());
    };
    let invalid =
        |field: &str, message: &str| Err(invalid_field(&format!("spec.webhooks{field}"), message));
    let (watch, is_tenant) = (&configurator.watch, !configurator.key.namespace.is_empty());
    if matches!(
        watch.group.as_str(),
        "configurator.dev" | "admissionregistration.k8s.io"
    ) {
        return invalid(
            "",
            &format!(
                "the kinds of {} cannot have webhooks, because a webhook could prevent its own removal",
                watch.group
            ),
        );
    }
    if is_tenant && webhooks.convert.is_some() {
        return invalid(
            ".convert",
            "a conversion affects all namespaces: use a ClusterConfigurator",
        );
    }
    let selector_bytes = watch.label_selector.len()
        + watch.namespace_selector.len()
        + watch.exclude_namespaces.join(",").len();
    if is_tenant && selector_bytes > MAX_SELECTOR_BYTES {
        return invalid(
            "",
            &format!("the selectors in spec.watch must have at most {MAX_SELECTOR_BYTES} bytes"),
        );
    }
    for (name, webhook) in [
        ("default", &webhooks.default),
        ("validate", &webhooks.validate),
    ] {
        let Some(webhook) = webhook else { continue };
        if !(1..=3).contains(&webhook.operations.len()) {
            return invalid(
                &format!(".{name}.operations"),
                "must have from 1 to 3 entries",
            );
        }
        if name == "default" && webhook.operations.contains(&WebhookOperationSpec::Delete) {
            return invalid(
                ".default.operations",
                "a deletion has no object to change: remove Delete",
            );
        }
        if !(1..=30).contains(&webhook.timeout_seconds) {
            return invalid(&format!(".{name}.timeoutSeconds"), "must be from 1 to 30");
        }
    }
    Ok(())
}
