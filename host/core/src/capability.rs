//! Capabilities: the rules that allow requests. The host denies any request that no rule allows.
//!
//! Rules for stores apply to [partitions](crate::partition).

mod exec;
mod login;
mod missing;
pub mod protected;
pub mod scope;

use std::sync::Arc;

pub use self::exec::ExecRule;
use crate::endpoint::{Endpoint, EndpointCall};
use crate::fault::{Fault, FaultKind};
use crate::glob;
use crate::kubernetes_call::KubernetesCall;
use crate::layers;
use crate::partition;
use crate::request::{
    ConfigOperation, ConfigVerb, ExtensionRequest, HttpRequest, Inquiry, KubernetesVerb, ObjectKey,
    ObjectRef, SecretRequest, SecretVerb,
};

/// The prefixes of secret names that no rule can grant: the host's own secrets and the partitions of namespaces.
pub const RESERVED_SECRETS: [&str; 2] = ["configurator.dev/", partition::NAMESPACES];

/// The rules of one Configurator, or the [ceiling](crate::ceiling) that the operator of the host has set.
///
/// An empty set of rules allows nothing.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Capabilities {
    /// The rules for the Kubernetes API.
    pub kubernetes: Vec<KubernetesRule>,
    /// The rules for the config store.
    pub configstore: Vec<ConfigstoreRule>,
    /// The rules for the secret store.
    pub secretstore: Vec<SecretstoreRule>,
    /// The rules for HTTP endpoints.
    pub http: Vec<HttpRule>,
    /// The rules for extensions of the host.
    pub extension: Vec<ExtensionRule>,
    /// The rules for commands in containers.
    pub exec: Vec<ExecRule>,
    /// The named endpoints of a Configurator. A request to one also needs a rule in `http`.
    pub endpoints: Vec<Arc<Endpoint>>,
}

/// Allows verbs on Kubernetes resources. In each list, `*` matches any number of characters, and an empty list matches nothing. Wildcards
/// do not match the API groups for permissions, for API definitions or for this project. Subresources such as `pods/exec` and
/// `serviceaccounts/token` match only if the rule names both the resource and the subresource.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct KubernetesRule {
    /// The API groups. `""` is the core group.
    pub api_groups: Vec<String>,
    /// The plural names of the resources.
    pub resources: Vec<String>,
    /// Subresources. If the list is not empty, the rule does not match the resource itself.
    pub subresources: Vec<String>,
    /// Namespaces. Only `*` matches a cluster-scoped resource or a list across all namespaces.
    pub namespaces: Vec<String>,
    /// Object names. Only `*` matches a request without a name or an object whose name the host generates.
    pub names: Vec<String>,
    /// The verbs.
    pub verbs: Vec<KubernetesVerb>,
    /// True if a handler may wait for changes of the matching objects.
    pub watch: bool,
}

impl KubernetesRule {
    /// Creates a rule that matches every namespace and name. Its groups, resources and verbs are still empty.
    #[must_use]
    pub fn of_any_object() -> Self {
        Self {
            namespaces: vec!["*".to_owned()],
            names: vec!["*".to_owned()],
            ..Self::default()
        }
    }

    /// Returns whether the rule covers this object or subresource, for any verb. Only `*` covers an empty name or namespace.
    fn covers(
        &self,
        group: &str,
        plural: &str,
        subresource: Option<&str>,
        namespace: &str,
        name: &str,
    ) -> bool {
        self.is_explicit_if_protected(group, plural, subresource)
            && matches_any(&self.api_groups, group)
            && matches_any(&self.resources, plural)
            && match subresource {
                None => self.subresources.is_empty(),
                Some(subresource) => matches_any(&self.subresources, subresource),
            }
            && matches_any_nonempty(&self.namespaces, namespace)
            && matches_any_nonempty(&self.names, name)
    }
}

/// Allows verbs on keys of the config store.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ConfigstoreRule {
    /// The namespaces whose partitions the rule covers. `*` matches any number of characters. If the list is empty, the rule covers the
    /// Configurator's own partition.
    pub namespaces: Vec<String>,
    /// Key prefixes in the key layout, such as `resources/pod/`.
    pub prefixes: Vec<String>,
    /// The verbs.
    pub verbs: Vec<ConfigVerb>,
}

/// Allows verbs on secrets.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct SecretstoreRule {
    /// The namespaces whose partitions the rule covers. `*` matches any number of characters. If the list is empty, the rule covers the
    /// Configurator's own partition.
    pub namespaces: Vec<String>,
    /// Secret names. `*` matches any number of characters.
    pub names: Vec<String>,
    /// The verbs.
    pub verbs: Vec<SecretVerb>,
}

/// Allows methods on HTTP hosts.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct HttpRule {
    /// Host names, with `:port` unless it is the scheme's default port. `*` matches any number of characters.
    pub hosts: Vec<String>,
    /// The methods, in uppercase.
    pub methods: Vec<String>,
}

impl HttpRule {
    /// Returns whether the rule allows the method on the host. Host names are case-insensitive.
    fn covers(&self, host: &str, method: &str) -> bool {
        let host = host.to_ascii_lowercase();
        let covers_host = |pattern: &String| glob::matches(&pattern.to_ascii_lowercase(), &host);
        matches_any(&self.methods, method) && self.hosts.iter().any(covers_host)
    }
}

/// Allows verbs on targets of extensions. In each list, `*` matches any number of characters, and an empty list matches nothing.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ExtensionRule {
    /// Names of extensions.
    pub extensions: Vec<String>,
    /// The targets.
    pub targets: Vec<String>,
    /// The verbs.
    pub verbs: Vec<String>,
}

impl ExtensionRule {
    fn covers(&self, extension: &str, target: &str, verb: &str) -> bool {
        matches_any(&self.extensions, extension)
            && matches_any(&self.targets, target)
            && matches_any(&self.verbs, verb)
    }

    /// Returns the text of a rule that covers exactly this extension, target and verb.
    fn text(extension: &str, target: &str, verb: &str) -> String {
        format!(
            "extension: {{extensions: [{extension:?}], targets: [{target:?}], verbs: [{verb:?}]}}"
        )
    }
}

impl Capabilities {
    /// Returns rules that allow everything. They serve as the ceiling of a host whose operator trusts the authors of its Configurators.
    #[must_use]
    pub fn everything() -> Self {
        let wildcard = || vec!["*".to_owned()];
        let every_resource = KubernetesRule {
            api_groups: wildcard(),
            resources: wildcard(),
            verbs: KubernetesVerb::ALL.to_vec(),
            watch: true,
            ..KubernetesRule::of_any_object()
        };
        let texts = |all: &mut dyn Iterator<Item = &'static str>| all.map(str::to_owned).collect();
        let protected = KubernetesRule {
            api_groups: texts(&mut protected::GROUPS.into_iter()),
            ..every_resource.clone()
        };
        let protected_subresources = KubernetesRule {
            api_groups: vec![String::new()],
            resources: texts(
                &mut protected::SUBRESOURCES
                    .into_iter()
                    .map(|(plural, _)| plural),
            ),
            subresources: texts(&mut protected::SUBRESOURCES.into_iter().map(|(_, sub)| sub)),
            ..every_resource.clone()
        };
        Self {
            kubernetes: vec![
                KubernetesRule {
                    subresources: wildcard(),
                    ..every_resource.clone()
                },
                every_resource,
                KubernetesRule {
                    subresources: wildcard(),
                    ..protected.clone()
                },
                protected,
                protected_subresources,
            ],
            configstore: [Vec::new(), wildcard()]
                .map(|namespaces| ConfigstoreRule {
                    namespaces,
                    prefixes: vec![String::new()],
                    verbs: ConfigVerb::ALL.to_vec(),
                })
                .to_vec(),
            secretstore: [Vec::new(), wildcard()]
                .map(|namespaces| SecretstoreRule {
                    namespaces,
                    names: wildcard(),
                    verbs: SecretVerb::ALL.to_vec(),
                })
                .to_vec(),
            http: vec![HttpRule {
                hosts: wildcard(),
                methods: wildcard(),
            }],
            endpoints: Vec::new(),
            exec: vec![ExecRule {
                namespaces: wildcard(),
                pods: wildcard(),
                containers: wildcard(),
                programs: wildcard(),
            }],
            extension: vec![ExtensionRule {
                extensions: wildcard(),
                targets: wildcard(),
                verbs: wildcard(),
            }],
        }
    }

    /// Checks whether a handler may wait for a change of this object.
    ///
    /// # Errors
    /// Fails like [`check_watch`](Self::check_watch).
    pub(crate) fn check_wait(&self, key: &ObjectKey) -> Result<(), Fault> {
        let allowed = self.kubernetes.iter().any(|rule| {
            rule.watch && rule.covers(&key.group, &key.plural, None, &key.namespace, &key.name)
        });
        if allowed {
            return Ok(());
        }
        Err(missing_rule(&format!(
            "kubernetes: {{apiGroups: [{:?}], resources: [{}], namespaces: [{}], names: [{}], verbs: [watch]}}",
            key.group,
            key.plural,
            or_wildcard(&key.namespace),
            key.name
        )))
    }

    /// Checks that rules allow a watch of this resource in these namespaces. An empty list means all namespaces, or a cluster-scoped
    /// resource. Only a rule whose names include `*` allows a watch.
    ///
    /// # Errors
    /// Fails with [`FaultKind::ResourcePermission`] and names the first namespace that no rule covers.
    pub fn check_watch(
        &self,
        group: &str,
        plural: &str,
        namespaces: &[String],
    ) -> Result<(), Fault> {
        let covers = |namespace: &str| {
            self.kubernetes
                .iter()
                .any(|rule| rule.watch && rule.covers(group, plural, None, namespace, ""))
        };
        let everywhere = [String::new()];
        let required = match namespaces {
            [] => &everywhere[..],
            namespaces => namespaces,
        };
        let Some(uncovered) = required.iter().find(|namespace| !covers(namespace)) else {
            return Ok(());
        };
        let namespace = or_wildcard(uncovered);
        Err(missing_rule(&format!(
            "kubernetes: {{apiGroups: [{group:?}], resources: [{plural}], namespaces: [{namespace}], verbs: [watch]}}"
        )))
    }

    /// Checks that a rule allows reading an object that a Configurator refers to, such as a pull secret. The object is in the core API
    /// group.
    ///
    /// # Errors
    /// Fails like [`check_watch`](Self::check_watch).
    pub fn check_reference(&self, plural: &str, object: &ObjectRef) -> Result<(), Fault> {
        let allowed = self.kubernetes.iter().any(|rule| {
            rule.verbs.contains(&KubernetesVerb::Get)
                && rule.covers("", plural, None, &object.namespace, &object.name)
        });
        if allowed {
            return Ok(());
        }
        let ObjectRef { namespace, name } = object;
        Err(missing_rule(&format!(
            "kubernetes: {{apiGroups: [\"\"], resources: [{plural}], namespaces: [{namespace}], names: [{name}], verbs: [get]}}"
        )))
    }

    /// Checks that a rule allows this verb on the object of a call.
    ///
    /// # Errors
    /// Fails with [`FaultKind::ResourcePermission`]. The message reads `no rule that allows …`.
    pub(crate) fn check_kubernetes(
        &self,
        call: &KubernetesCall,
        verb: KubernetesVerb,
    ) -> Result<(), Fault> {
        let request = call.request();
        if request.is_discovery() {
            return self.check_group(&request.group);
        }
        match request.inquiry() {
            // Kubernetes tells its version even to anonymous clients.
            Some(Inquiry::Version) if !self.kubernetes.is_empty() => return Ok(()),
            Some(Inquiry::Kinds | Inquiry::Version) => {
                return self.check_verb(
                    Inquiry::DISCOVERY_GROUP,
                    (Inquiry::DISCOVERY_RESOURCE, None),
                    &call.caller_namespace,
                    "",
                    KubernetesVerb::List,
                );
            }
            Some(Inquiry::Log | Inquiry::Review) | None => {}
        }
        // The author of a rule cannot know a generated name, so treat it like an empty name.
        let name = match call.is_name_generated() {
            true => "",
            false => request.name.as_str(),
        };
        let resource = (&*request.plural, request.subresource.as_deref());
        self.check_verb(&request.group, resource, &request.namespace, name, verb)
    }

    /// Checks that at least one rule covers an API group. Any such rule allows discovery of the group's kinds.
    fn check_group(&self, group: &str) -> Result<(), Fault> {
        match self
            .kubernetes
            .iter()
            .any(|rule| matches_any(&rule.api_groups, group))
        {
            true => Ok(()),
            false => Err(missing_rule(&format!(
                "kubernetes: {{apiGroups: [{group:?}]}} with any resource and verb"
            ))),
        }
    }

    /// Checks that a rule allows this verb on an object.
    ///
    /// # Errors
    /// Fails like [`check_kubernetes`](Self::check_kubernetes).
    pub(crate) fn check_object(&self, key: &ObjectKey, verb: KubernetesVerb) -> Result<(), Fault> {
        let resource = (&*key.plural, None);
        self.check_verb(&key.group, resource, &key.namespace, &key.name, verb)
    }

    fn check_verb(
        &self,
        group: &str,
        (plural, subresource): (&str, Option<&str>),
        namespace: &str,
        name: &str,
        verb: KubernetesVerb,
    ) -> Result<(), Fault> {
        let allows = |namespace: &str| {
            self.kubernetes.iter().any(|rule| {
                rule.verbs.contains(&verb)
                    && rule.covers(group, plural, subresource, namespace, name)
            })
        };
        if allows(namespace) {
            return Ok(());
        }
        let advice = match self.has_scope() && allows(scope::SAME_AS_OBJECT) {
            true => scope::ADVICE,
            false => "",
        };
        let subresource = subresource
            .map(|subresource| format!(", subresources: [{subresource}]"))
            .unwrap_or_default();
        let namespace = or_wildcard(namespace);
        let names = if name.is_empty() {
            String::new()
        } else {
            format!(", names: [{name}]")
        };
        Err(missing_rule(&format!(
            "kubernetes: {{apiGroups: [{group:?}], resources: [{plural}]{subresource}, namespaces: [{namespace}]{names}, verbs: [{}]}}{advice}",
            verb.name()
        )))
    }

    /// Checks that a rule allows this verb on an operation's key in `partition`. `None` means the Configurator's own partition. `namespace`
    /// is the namespace of the object being handled.
    ///
    /// # Errors
    /// Fails like [`check_kubernetes`](Self::check_kubernetes), and also if the operation names no key.
    pub(crate) fn check_config(
        &self,
        operation: &ConfigOperation,
        verb: ConfigVerb,
        partition: Option<&str>,
        namespace: &str,
    ) -> Result<(), Fault> {
        let key = layers::key_of(operation, namespace)
            .map_err(|error| Fault::new(FaultKind::ResourceGeneric, error.to_string()))?;
        let allowed = self.configstore.iter().any(|rule| {
            rule.verbs.contains(&verb)
                && covers_partition(&rule.namespaces, partition)
                && rule
                    .prefixes
                    .iter()
                    .any(|prefix| key.starts_with(prefix.as_str()))
        });
        if allowed {
            return Ok(());
        }
        Err(missing_rule(&format!(
            "configstore: {{{}prefixes: [{key}], verbs: [{}]}}",
            format_partition(partition),
            verb.name()
        )))
    }

    /// Checks that a rule allows this verb on the secret of a request.
    ///
    /// # Errors
    /// Fails like [`check_kubernetes`](Self::check_kubernetes).
    pub(crate) fn check_secret(
        &self,
        request: &SecretRequest,
        verb: SecretVerb,
    ) -> Result<(), Fault> {
        let SecretRequest {
            name, partition, ..
        } = request;
        let partition = partition.as_deref();
        let allowed = self.secretstore.iter().any(|rule| {
            rule.verbs.contains(&verb)
                && covers_partition(&rule.namespaces, partition)
                && matches_any(&rule.names, name)
        });
        let is_reserved = RESERVED_SECRETS
            .iter()
            .any(|prefix| name.starts_with(prefix));
        if allowed && !is_reserved {
            return Ok(());
        }
        Err(missing_rule(&format!(
            "secretstore: {{{}names: [{name}], verbs: [{}]}}",
            format_partition(partition),
            verb.name()
        )))
    }

    /// Returns whether a rule allows any HTTP request at all.
    #[must_use]
    pub fn allows_http(&self) -> bool {
        !self.http.is_empty()
    }

    /// Checks that a rule allows the request's method on the host of its URL, or of its endpoint.
    ///
    /// # Errors
    /// Fails like [`check_kubernetes`](Self::check_kubernetes), and also if the URL has no host.
    pub(crate) fn check_http(
        &self,
        request: &HttpRequest,
        call: Option<&EndpointCall>,
    ) -> Result<(), Fault> {
        let host = host_of(call.map_or(&request.url, |call| &call.url)).ok_or_else(|| {
            Fault::new(
                FaultKind::ResourceGeneric,
                "the URL must use http or https, have a valid host, and contain no credentials",
            )
        })?;
        let covers = |rule: &HttpRule| rule.covers(&host, &request.method);
        if self.http.iter().any(covers) {
            return call.map_or(Ok(()), |call| self.check_token_server(&call.endpoint));
        }
        Err(missing_rule(&format!(
            "http: {{hosts: [{host}], methods: [{}]}}",
            request.method
        )))
    }

    /// Checks whether a rule allows the verb on the target of an extension.
    ///
    /// # Errors
    /// Fails like [`check_kubernetes`](Self::check_kubernetes).
    pub(crate) fn check_extension(&self, request: &ExtensionRequest) -> Result<(), Fault> {
        let ExtensionRequest {
            extension,
            verb,
            target,
            ..
        } = request;
        let covers = |rule: &ExtensionRule| rule.covers(extension, target, verb);
        if self.extension.iter().any(covers) {
            return Ok(());
        }
        Err(missing_rule(&ExtensionRule::text(extension, target, verb)))
    }
}

/// Returns the lowercase host of an `http` or `https` URL, with the port unless it is the scheme's default. Returns `None` for any other
/// URL and for a URL that contains credentials.
#[must_use]
pub fn host_of(url: &str) -> Option<String> {
    let (rest, default_port) = match url.split_once("://") {
        Some((scheme, rest)) if scheme.eq_ignore_ascii_case("https") => (rest, ":443"),
        Some((scheme, rest)) if scheme.eq_ignore_ascii_case("http") => (rest, ":80"),
        _ => return None,
    };
    let authority = rest.split(['/', '?', '#', '\\']).next().unwrap_or_default();
    if authority.is_empty() || authority.contains('@') {
        return None;
    }
    let host = authority.to_ascii_lowercase();
    let host = host.strip_suffix(default_port).unwrap_or(&host);
    let is_named = !host.is_empty() && !host.starts_with(':');
    is_named.then(|| host.to_owned())
}

/// Returns whether a host, or a pattern of hosts, names only Services of this namespace. `SERVICE.NAMESPACE` could also be a public name,
/// so it counts only with a port, or if the request `is_plain` HTTP.
#[must_use]
pub fn is_service_in(host: &str, namespace: &str, is_plain: bool) -> bool {
    let (name, port) = host.split_once(':').unwrap_or((host, ""));
    match Vec::from_iter(name.split('.'))[..] {
        [_, found] => found == namespace && (is_plain || !port.is_empty()),
        [_, found, "svc", ..] | [_, _, found, "svc", ..] => found == namespace,
        _ => false,
    }
}

fn matches_any(patterns: &[String], text: &str) -> bool {
    patterns.iter().any(|pattern| glob::matches(pattern, text))
}

/// Matches like [`matches_any`], except that an empty pattern does not match empty text. Only `*` does.
fn matches_any_nonempty(patterns: &[String], text: &str) -> bool {
    let mut patterns = patterns.iter().filter(|pattern| !pattern.is_empty());
    patterns.any(|pattern| glob::matches(pattern, text))
}

/// Returns whether a rule with these `namespaces` covers `partition`. `None` means the Configurator's own partition.
fn covers_partition(namespaces: &[String], partition: Option<&str>) -> bool {
    match partition {
        None => namespaces.is_empty(),
        Some(namespace) => matches_any_nonempty(namespaces, namespace),
    }
}

/// Formats a partition as it appears in a rule.
fn format_partition(partition: Option<&str>) -> String {
    partition
        .map(|namespace| format!("namespaces: [{namespace}], "))
        .unwrap_or_default()
}

/// Formats a namespace as it appears in a rule. An empty namespace becomes `*`, the only pattern that matches it.
fn or_wildcard(namespace: &str) -> &str {
    match namespace {
        "" => "\"*\"",
        namespace => namespace,
    }
}

fn missing_rule(rule: &str) -> Fault {
    Fault::new(
        FaultKind::ResourcePermission,
        format!("no rule that allows {rule}"),
    )
}

#[cfg(test)]
mod tests;
