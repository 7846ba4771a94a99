//! Validates capability rules.

use configurator_core::capability::{
    Capabilities, ConfigstoreRule, ExecRule, ExtensionRule, HttpRule, KubernetesRule,
    SecretstoreRule,
};
use configurator_core::request::{ConfigVerb, KubernetesVerb, SecretVerb};
use configurator_resource::{CapabilitiesSpec, ConfigVerbSpec, KubernetesVerbSpec, SecretVerbSpec};

use super::{DeclarationError, invalid_field};

/// Validates the capabilities of a Configurator or of a host's policy.
///
/// # Errors
/// Fails if an HTTP method is not in upper case.
pub fn capabilities(spec: &CapabilitiesSpec) -> Result<Capabilities, DeclarationError> {
    for (index, rule) in spec.http.iter().enumerate() {
        if let Some(method) = rule
            .methods
            .iter()
            .find(|method| **method != method.to_ascii_uppercase())
        {
            let path = format!("spec.capabilities.http[{index}].methods");
            return Err(invalid_field(
                &path,
                &format!("{method:?} must be upper case"),
            ));
        }
    }
    Ok(Capabilities {
        kubernetes: spec
            .kubernetes
            .iter()
            .map(|rule| KubernetesRule {
                api_groups: rule.api_groups.clone(),
                resources: rule.resources.clone(),
                subresources: rule.subresources.clone(),
                namespaces: rule.namespaces.clone(),
                names: rule.names.clone(),
                verbs: rule
                    .verbs
                    .iter()
                    .filter_map(|verb| kubernetes_verb(*verb))
                    .collect(),
                watch: rule.verbs.contains(&KubernetesVerbSpec::Watch),
            })
            .collect(),
        configstore: spec
            .configstore
            .iter()
            .map(|rule| ConfigstoreRule {
                namespaces: rule.namespaces.clone(),
                prefixes: rule.prefixes.clone(),
                verbs: rule.verbs.iter().map(|verb| config_verb(*verb)).collect(),
            })
            .collect(),
        secretstore: spec
            .secretstore
            .iter()
            .map(|rule| SecretstoreRule {
                namespaces: rule.namespaces.clone(),
                names: rule.names.clone(),
                verbs: rule.verbs.iter().map(|verb| secret_verb(*verb)).collect(),
            })
            .collect(),
        http: spec
            .http
            .iter()
            .map(|rule| HttpRule {
                hosts: rule.hosts.clone(),
                methods: rule.methods.clone(),
            })
            .collect(),
        endpoints: Vec::new(),
        exec: spec
            .exec
            .iter()
            .map(|rule| ExecRule {
                namespaces: rule.namespaces.clone(),
                pods: rule.pods.clone(),
                containers: rule.containers.clone(),
                programs: rule.programs.clone(),
            })
            .collect(),
        extension: spec
            .extension
            .iter()
            .map(|rule| ExtensionRule {
                extensions: rule.extensions.clone(),
                targets: rule.targets.clone(),
                verbs: rule.verbs.clone(),
            })
            .collect(),
    })
}

/// Returns the corresponding request verb, or `None` for `watch`, which a handler cannot request.
fn kubernetes_verb(verb: KubernetesVerbSpec) -> Option<KubernetesVerb> {
    Some(match verb {
        KubernetesVerbSpec::Get => KubernetesVerb::Get,
        KubernetesVerbSpec::List => KubernetesVerb::List,
        KubernetesVerbSpec::Patch => KubernetesVerb::Patch,
        KubernetesVerbSpec::Delete => KubernetesVerb::Delete,
        KubernetesVerbSpec::Create => KubernetesVerb::Create,
        KubernetesVerbSpec::Replace => KubernetesVerb::Replace,
        KubernetesVerbSpec::Apply => KubernetesVerb::Apply,
        KubernetesVerbSpec::Watch => return None,
    })
}

fn config_verb(verb: ConfigVerbSpec) -> ConfigVerb {
    match verb {
        ConfigVerbSpec::Get => ConfigVerb::Get,
        ConfigVerbSpec::Create => ConfigVerb::Create,
        ConfigVerbSpec::Update => ConfigVerb::Update,
        ConfigVerbSpec::Delete => ConfigVerb::Delete,
    }
}

fn secret_verb(verb: SecretVerbSpec) -> SecretVerb {
    match verb {
        SecretVerbSpec::Get => SecretVerb::Get,
        SecretVerbSpec::Create => SecretVerb::Create,
        SecretVerbSpec::Update => SecretVerb::Update,
        SecretVerbSpec::Delete => SecretVerb::Delete,
    }
}
