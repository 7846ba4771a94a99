//! Confines a Configurator to its namespace.
//!
//! A *partition* is the part of the config store and the secret store that belongs to one namespace, or to all ClusterConfigurators.

use configurator_core::capability::{Capabilities, scope};
use configurator_core::configurator::Watch;
use configurator_core::partition::is_namespace;
use configurator_core::service_account::ServiceAccount;
use configurator_resource::{ConfiguratorSpec, DeclaredModule, ParametersSourceSpec};

use super::{DeclarationError, invalid_field};

/// The field with the name of the ServiceAccount.
const ACCOUNT_PATH: &str = "spec.serviceAccountName";
/// The ServiceAccount of a Configurator that does not specify one.
const DEFAULT_ACCOUNT: &str = "default";

/// Returns the ServiceAccount that a Configurator acts as. A ClusterConfigurator has no namespace and acts as the host.
pub(super) fn service_account(
    spec: &ConfiguratorSpec,
    namespace: &str,
) -> Result<Option<ServiceAccount>, DeclarationError> {
    let declared = spec.service_account_name.as_deref();
    if namespace.is_empty() {
        return match declared {
            None => Ok(None),
            Some(_) => Err(invalid_field(
                ACCOUNT_PATH,
                "a ClusterConfigurator acts as the host: leave it out, or use a Configurator",
            )),
        };
    }
    let name = declared.unwrap_or(DEFAULT_ACCOUNT);
    check_account_name(name)?;
    Ok(Some(ServiceAccount {
        namespace: namespace.to_owned(),
        name: name.to_owned(),
    }))
}

/// Checks the name of a ServiceAccount.
pub(super) fn check_account_name(name: &str) -> Result<(), DeclarationError> {
    // Other characters are invalid in an object name and in the name of an impersonated user.
    let is_name_byte =
        |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit() || b"-.".contains(&byte);
    if name.is_empty() || name.len() > 253 || !name.bytes().all(is_name_byte) {
        return Err(invalid_field(
            ACCOUNT_PATH,
            &format!(
                "{name:?} is not a valid ServiceAccount name: use up to 253 lower-case letters, digits, - and ."
            ),
        ));
    }
    Ok(())
}

/// Restricts the watch to the namespace.
pub(super) fn confine_watch(watch: &mut Watch, namespace: &str) -> Result<(), DeclarationError> {
    check("spec.watch.namespaces", &watch.namespaces, namespace)?;
    let selectors = [
        (
            "spec.watch.excludeNamespaces",
            !watch.exclude_namespaces.is_empty(),
        ),
        (
            "spec.watch.namespaceSelector",
            !watch.namespace_selector.is_empty(),
        ),
    ];
    if let Some((path, _)) = selectors.iter().find(|(_, is_set)| *is_set) {
        return Err(invalid_field(
            path,
            &format!(
                "a Configurator watches only its namespace, {namespace}: leave it out, or use a ClusterConfigurator"
            ),
        ));
    }
    watch.namespaces = vec![namespace.to_owned()];
    Ok(())
}

/// Gives the rules that hold in the namespace of the watched object their widest reach. `own` is the Configurator's namespace.
pub(super) fn resolve_scope(
    rules: &mut Capabilities,
    spec: &ConfiguratorSpec,
    own: &str,
) -> Result<(), DeclarationError> {
    let is_batched = spec
        .chain
        .as_ref()
        .is_some_and(|chain| chain.batch.is_some());
    let watches_namespaces = (&*spec.watch.api_version, &*spec.watch.kind) == ("v1", "Namespace");
    for (path, namespaces) in rules.scoped_rules() {
        if namespaces.len() > 1 {
            let message = "SameAsObject must be the only item; name the other namespaces in a rule of their own";
            return Err(invalid_field(&path, message));
        }
        if !own.is_empty() {
            namespaces.clear();
        } else if is_batched {
            let message = "the objects of a batch have several namespaces, so the rule cannot hold in the namespace of one; list `namespaces`";
            return Err(invalid_field(&path, message));
        } else if watches_namespaces || spec.watch.namespaces.is_empty() {
            namespaces.push("*".to_owned());
        } else {
            let watched = spec.watch.namespaces.iter();
            namespaces.extend(
                watched
                    .filter(|name| *name != scope::SAME_AS_OBJECT)
                    .cloned(),
            );
        }
    }
    Ok(())
}

/// Restricts the capability rules to the namespace. A rule without namespaces applies to the Configurator's own namespace.
pub(super) fn confine_rules(
    rules: &mut Capabilities,
    namespace: &str,
) -> Result<(), DeclarationError> {
    for (index, rule) in rules.kubernetes.iter_mut().enumerate() {
        let path = format!("spec.capabilities.kubernetes[{index}].namespaces");
        check(&path, &rule.namespaces, namespace)?;
        rule.namespaces = vec![namespace.to_owned()];
    }
    for (index, rule) in rules.exec.iter_mut().enumerate() {
        let path = format!("spec.capabilities.exec[{index}].namespaces");
        check(&path, &rule.namespaces, namespace)?;
        rule.namespaces = vec![namespace.to_owned()];
    }
    for (path, namespaces) in partitions(rules) {
        check(&path, &*namespaces, namespace)?;
        // An empty list means the Configurator's own partition.
        namespaces.clear();
    }
    Ok(())
}

/// Checks that rules for namespace partitions use full namespace names.
pub(super) fn check_partitions(rules: &mut Capabilities) -> Result<(), DeclarationError> {
    for (path, namespaces) in partitions(rules) {
        if let Some(other) = namespaces.iter().find(|name| !is_namespace(name)) {
            return Err(invalid_field(
                &path,
                &format!(
                    "{other:?} is not a valid namespace name: a ClusterConfigurator reaches only the partitions of namespaces that a rule names in full"
                ),
            ));
        }
    }
    Ok(())
}

/// Returns the namespaces of each store rule, with the field path.
fn partitions(rules: &mut Capabilities) -> impl Iterator<Item = (String, &mut Vec<String>)> {
    let path = |store: &str, index| format!("spec.capabilities.{store}[{index}].namespaces");
    let configstore = rules.configstore.iter_mut().enumerate();
    let secretstore = rules.secretstore.iter_mut().enumerate();
    configstore
        .map(move |(index, rule)| (path("configstore", index), &mut rule.namespaces))
        .chain(
            secretstore
                .map(move |(index, rule)| (path("secretstore", index), &mut rule.namespaces)),
        )
}

/// Checks that the Configurator reads no module from another namespace.
pub(super) fn check_module(
    declared: DeclaredModule<'_>,
    namespace: &str,
) -> Result<(), DeclarationError> {
    for (field, _, object) in declared.spec.references() {
        let path = format!("{}.{field}.namespace", declared.path());
        check(&path, [&object.namespace], namespace)?;
    }
    Ok(())
}

/// Checks that the Configurator reads no parameters from another namespace.
pub(super) fn check_parameters(
    specs: &[ParametersSourceSpec],
    namespace: &str,
) -> Result<(), DeclarationError> {
    for (index, spec) in specs.iter().enumerate() {
        let references = [&spec.config_map, &spec.secret].into_iter().flatten();
        let namespaces = references.map(|reference| &reference.namespace);
        check(
            &format!("spec.parametersFrom[{index}]"),
            namespaces,
            namespace,
        )?;
    }
    Ok(())
}

/// Checks that each declared namespace is the Configurator's own.
pub(super) fn check<'a>(
    path: &str,
    declared: impl IntoIterator<Item = &'a String>,
    namespace: &str,
) -> Result<(), DeclarationError> {
    match declared.into_iter().find(|name| *name != namespace) {
        None => Ok(()),
        Some(other) => Err(invalid_field(
            path,
            &format!(
                "a Configurator reaches only its namespace, {namespace}, not {other:?}: leave it out, or use a ClusterConfigurator"
            ),
        )),
    }
}
