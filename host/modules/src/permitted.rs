//! A source that reads only what the operator of the host allows.

use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use configurator_core::capability::Capabilities;
use configurator_guest::bytes::ModuleBytes;
use configurator_guest::source::Source;
use configurator_resource::ModuleSpec;

use super::{
    ExportedModule, FetchedModule, ModulePolicies, ModuleSource, PolicyError, SourceError,
};

/// A source that fetches a module only if the host's policy allows reading the objects that the module's spec refers to. The author of a
/// Configurator has no permissions of their own in the namespaces that `configMap` and `pullSecret` name. The source also refuses fetched
/// source code that a policy forbids.
pub struct PolicyCheckedSource {
    /// The source that fetches a module after the check.
    pub source: Arc<dyn ModuleSource>,
    /// The policy of the host.
    pub policy: Arc<Capabilities>,
}

impl PolicyCheckedSource {
    fn check(&self, module: &ModuleSpec) -> Result<(), SourceError> {
        for (field, plural, object) in module.references() {
            self.policy
                .check_reference(plural, &object)
                .map_err(|fault| PolicyError::Reference {
                    field,
                    missing: fault.message,
                })?;
        }
        Ok(())
    }

    fn check_content(
        &self,
        bytes: &ModuleBytes,
        policies: &ModulePolicies,
    ) -> Result<(), SourceError> {
        if Source::decode(bytes).is_some() {
            policies.check_source_code()?;
            self.check_source_code()?;
        }
        Ok(())
    }
}

#[async_trait]
impl ModuleSource for PolicyCheckedSource {
    async fn fetch(
        &self,
        module: &ModuleSpec,
        policies: &ModulePolicies,
    ) -> Result<FetchedModule, SourceError> {
        self.check(module)?;
        let fetched = self.source.fetch(module, policies).await?;
        self.check_content(&fetched.bytes, policies)?;
        Ok(fetched)
    }

    async fn version(
        &self,
        module: &ModuleSpec,
        policies: &ModulePolicies,
    ) -> Result<Option<String>, SourceError> {
        self.check(module)?;
        self.source.version(module, policies).await
    }

    async fn export(
        &self,
        module: &ModuleSpec,
        policies: &ModulePolicies,
    ) -> Result<Option<ExportedModule>, SourceError> {
        self.check(module)?;
        self.source.export(module, policies).await
    }

    async fn import(
        &self,
        module: &ModuleSpec,
        policies: &ModulePolicies,
        provenance: &str,
        stored: Option<ModuleBytes>,
    ) -> Result<ModuleBytes, SourceError> {
        self.check(module)?;
        let bytes = self
            .source
            .import(module, policies, provenance, stored)
            .await?;
        self.check_content(&bytes, policies)?;
        Ok(bytes)
    }

    fn interval(&self, module: &ModuleSpec) -> Duration {
        self.source.interval(module)
    }

    fn check_source_code(&self) -> Result<(), SourceError> {
        self.source.check_source_code()
    }
}

#[cfg(test)]
mod tests {
    use configurator_core::capability::KubernetesRule;
    use configurator_core::request::KubernetesVerb;
    use expect_test::expect;
    use serde_json::json;

    use super::*;

    struct StubSource;

    #[async_trait]
    impl ModuleSource for StubSource {
        async fn fetch(
            &self,
            _: &ModuleSpec,
            _: &ModulePolicies,
        ) -> Result<FetchedModule, SourceError> {
            Ok(Vec::new().into())
        }
    }

    /// Checks each module under a policy that allows reading Secrets and ConfigMaps in `modules`.
    #[tokio::test]
    async fn a_module_may_refer_only_to_objects_that_the_policy_allows_reading() {
        let rule = KubernetesRule {
            api_groups: vec![String::new()],
            resources: vec!["configmaps".into(), "secrets".into()],
            namespaces: vec!["modules".into()],
            verbs: vec![KubernetesVerb::Get],
            ..KubernetesRule::of_any_object()
        };
        let source = PolicyCheckedSource {
            source: Arc::new(StubSource),
            policy: Arc::new(Capabilities {
                kubernetes: vec![rule],
                ..Capabilities::default()
            }),
        };
        let config_map = |namespace: &str| json!({"digest": "sha256:0", "configMap": {"namespace": namespace, "name": "m", "key": "k"}});
        let pull_secret = |namespace: &str| json!({"oci": {"reference": "ghcr.io/team/m:1", "pullSecret": {"namespace": namespace, "name": "s"}}});
        let policies = ModulePolicies::default();
        let mut text = String::new();
        for module in [
            config_map("modules"),
            config_map("kube-system"),
            pull_secret("modules"),
            pull_secret("kube-system"),
            json!({"file": "m.wasm"}),
        ] {
            let module: ModuleSpec = serde_json::from_value(module).unwrap();
            for result in [
                source.fetch(&module, &policies).await.map(drop),
                source.version(&module, &policies).await.map(drop),
            ] {
                text += &result.map_or_else(|error| error.to_string(), |()| "allowed".to_owned());
                text += "\n";
            }
        }
        expect![[r#"
            allowed
            allowed
            configMap: the policy of this host has no rule that allows kubernetes: {apiGroups: [""], resources: [configmaps], namespaces: [kube-system], names: [m], verbs: [get]}
            configMap: the policy of this host has no rule that allows kubernetes: {apiGroups: [""], resources: [configmaps], namespaces: [kube-system], names: [m], verbs: [get]}
            allowed
            allowed
            oci.pullSecret: the policy of this host has no rule that allows kubernetes: {apiGroups: [""], resources: [secrets], namespaces: [kube-system], names: [s], verbs: [get]}
            oci.pullSecret: the policy of this host has no rule that allows kubernetes: {apiGroups: [""], resources: [secrets], namespaces: [kube-system], names: [s], verbs: [get]}
            allowed
            allowed
        "#]].assert_eq(&text);
    }
}
