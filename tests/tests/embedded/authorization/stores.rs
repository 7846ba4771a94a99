//! Requests to the config store and to the secret store.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};

use async_trait::async_trait;
use configurator_core::authorization::Caller;
use configurator_core::capability::{Capabilities, ConfigstoreRule, SecretstoreRule};
use configurator_core::document::Document;
use configurator_core::fault::Fault;
use configurator_core::layers::Write;
use configurator_core::partition::Partition;
use configurator_core::request::{
    ConfigAppConf, ConfigBasic, ConfigOperation, ConfigRequest, ConfigResource, ConfigTwoLayers,
    ConfigType, ConfigVerb, Operation, SecretRequest, SecretVerb,
};
use configurator_core::result::SinkResponse;
use configurator_sinks::configstore::{
    Condition, ConfigStore, ConfigTransaction, ConfigstoreSink, Fence, TransactionOutcome,
};
use configurator_sinks::partitions::Partitions;
use configurator_sinks::secretstore::{RandomSecrets, Secret, SecretStore, SecretstoreSink};
use configurator_sinks::{Scope, Sink};

use super::rng::Rng;
use super::server::CONTENT;
use super::{Rules, scope};

const NAMES: [&str; 14] = [
    "a", "b", "pod-a", "a/b", "../a", "..", ".", "a%2Fb", "%", "ä", "日本", "a b", "*", "~._-",
];

/// A config store and secret store that records the requested keys.
#[derive(Clone, Default)]
struct RecordingStore(Arc<Mutex<Vec<String>>>);

fn document(text: &str) -> Document {
    Document::parse(text).unwrap()
}

#[async_trait]
impl ConfigStore for RecordingStore {
    async fn transact(&self, transaction: ConfigTransaction) -> Result<TransactionOutcome, Fault> {
        let operations = transaction.operations();
        let namespace = transaction.default_namespace();
        let prefix = transaction.prefix();
        let key =
            |operation: &ConfigOperation| prefix.to_owned() + &key(operation, namespace).unwrap();
        *self.0.lock().unwrap() = operations.iter().map(key).collect();
        let value = format!(r#"{{"key":"k","uid":"u","value":"{CONTENT}"}}"#);
        Ok(TransactionOutcome {
            responses: operations.iter().map(|_| document(&value)).collect(),
            changed: true,
        })
    }

    async fn scan(&self, _: &str) -> Result<Vec<(String, String)>, Fault> {
        panic!("no request scans")
    }

    async fn write(&self, _: Vec<Write>, _: &[Fence]) -> Result<(), Fault> {
        panic!("no request writes outside the layout")
    }

    async fn write_if(&self, _: Vec<Write>, _: &[Condition], _: &[Fence]) -> Result<bool, Fault> {
        panic!("no request writes outside the layout")
    }

    async fn probe(&self) -> Result<(), Fault> {
        Ok(())
    }
}

#[async_trait]
impl SecretStore for RecordingStore {
    async fn get(&self, name: &str) -> Result<Option<Secret>, Fault> {
        self.0.lock().unwrap().push(name.to_owned());
        Ok(Some(secret()))
    }

    async fn create(&self, name: &str, _: Document) -> Result<(Secret, bool), Fault> {
        self.0.lock().unwrap().push(name.to_owned());
        Ok((secret(), false))
    }

    async fn update(&self, name: &str, _: u64, _: Document) -> Result<(Secret, bool), Fault> {
        self.0.lock().unwrap().push(name.to_owned());
        Ok((secret(), true))
    }

    async fn delete(&self, name: &str) -> Result<bool, Fault> {
        self.0.lock().unwrap().push(name.to_owned());
        Ok(true)
    }

    async fn delete_all(&self, _: &str) -> Result<(), Fault> {
        panic!("no request deletes a folder")
    }

    async fn folders(&self, _: &str) -> Result<BTreeSet<String>, Fault> {
        panic!("no request lists folders")
    }

    async fn probe(&self) -> Result<(), Fault> {
        Ok(())
    }
}

fn secret() -> Secret {
    Secret {
        version: 3,
        value: document(&format!("{CONTENT:?}")),
    }
}

fn encoded(segment: &str) -> String {
    segment
        .bytes()
        .map(
            |byte| match byte.is_ascii_alphanumeric() || b"-._~".contains(&byte) {
                true => char::from(byte).to_string(),
                false => format!("%{byte:02X}"),
            },
        )
        .collect()
}

/// Returns the key that the protocol defines for an operation, or `None` if a part is missing.
fn key(operation: &ConfigOperation, namespace: &str) -> Option<String> {
    let parts: Vec<&str> = match operation {
        ConfigOperation::Basic(it) => vec!["basic", &it.key],
        ConfigOperation::TwoLayers(it) => vec!["two", &it.second_path, &it.third_path],
        ConfigOperation::AppConf(it) => {
            let namespace = it.namespace.as_deref().unwrap_or(namespace);
            vec!["appconf", namespace, &it.pod_name, &it.key]
        }
        ConfigOperation::Resource(it) => {
            let namespace = it.namespace.as_deref().unwrap_or_default();
            let kind = it.workload_kind.as_deref().unwrap_or_default();
            match it.config_type {
                ConfigType::Pod => vec!["resources", "pod", namespace, &it.name],
                ConfigType::Node => vec!["resources", "node", &it.name],
                ConfigType::Namespace => vec!["resources", "namespace", &it.name],
                ConfigType::Workload => vec!["resources", "workload", namespace, kind, &it.name],
            }
        }
    };
    let is_complete = parts.iter().all(|part| !part.is_empty());
    let segments: Vec<String> = parts.into_iter().map(encoded).collect();
    is_complete.then(|| segments.join("/"))
}

fn operation(rng: &mut Rng) -> ConfigOperation {
    let name = |rng: &mut Rng| rng.pick(&NAMES).to_owned();
    let value = Some("v".to_owned());
    match rng.below(4) {
        0 => ConfigOperation::Basic(ConfigBasic {
            verb: [ConfigVerb::Get, ConfigVerb::Update, ConfigVerb::Delete][rng.below(3)],
            key: name(rng),
            value,
        }),
        1 => ConfigOperation::TwoLayers(ConfigTwoLayers {
            verb: ConfigVerb::ALL[rng.below(4)],
            second_path: name(rng),
            third_path: name(rng),
            value,
        }),
        2 => ConfigOperation::AppConf(ConfigAppConf {
            verb: [ConfigVerb::Create, ConfigVerb::Update, ConfigVerb::Delete][rng.below(3)],
            pod_name: name(rng),
            namespace: rng.one_in(2).then(|| name(rng)),
            key: name(rng),
            value,
        }),
        _ => ConfigOperation::Resource(ConfigResource {
            config_type: ConfigType::ALL[rng.below(4)],
            verb: ConfigVerb::ALL[rng.below(4)],
            name: name(rng),
            uid: rng.one_in(2).then(|| "u".to_owned()),
            namespace: rng.one_in(4).then(String::new).or_else(|| Some(name(rng))),
            workload_kind: Some("Deployment".to_owned()),
            value,
        }),
    }
}

fn config_rules(
    rng: &mut Rng,
    operations: &[ConfigOperation],
    target_namespace: Option<&String>,
) -> Capabilities {
    if rng.one_in(6) {
        return Capabilities::everything();
    }
    let rules = (0..=rng.below(3)).map(|_| {
        let sample = &operations[rng.below(operations.len())];
        let sample = key(sample, "shop").unwrap_or_default();
        let end = sample.floor_char_boundary(rng.below(sample.len() + 1));
        ConfigstoreRule {
            namespaces: namespaces(rng, target_namespace),
            prefixes: vec![
                sample[..end].to_owned(),
                rng.pick(&["basic/a", "resources/pod/", "two/", "appconf/shop/"])
                    .to_owned(),
            ],
            verbs: ConfigVerb::ALL
                .into_iter()
                .filter(|_| !rng.one_in(3))
                .collect(),
        }
    });
    Capabilities {
        configstore: rules.collect(),
        ..Capabilities::default()
    }
}

/// The current partitions of namespaces.
struct CurrentPartitions;

#[async_trait]
impl Partitions for CurrentPartitions {
    async fn of_namespace(&self, namespace: &str) -> Result<Partition, Fault> {
        Ok(Partition::of_namespace(namespace, "now"))
    }
}

/// Picks the namespace whose partition a request names, if any.
fn partition(rng: &mut Rng) -> Option<String> {
    rng.one_in(4)
        .then(|| rng.pick(&["team-a", "shop"]).to_owned())
}

/// Picks the namespaces of a rule. Most rules match the partition of the request.
fn namespaces(rng: &mut Rng, target_namespace: Option<&String>) -> Vec<String> {
    let other = |rng: &mut Rng| {
        let other = rng.pick(&["team-a", "shop", "*", ""]);
        vec![other.to_owned()]
    };
    match target_namespace {
        _ if rng.one_in(8) => other(rng),
        None => Vec::new(),
        Some(target_namespace) => vec![rng.pick(&["*", target_namespace.as_str()]).to_owned()],
    }
}

/// Returns whether a rule for these namespaces applies to a partition.
fn applies_to(namespaces: &[String], partition: Option<&String>) -> bool {
    match partition {
        None => namespaces.is_empty(),
        Some(target_namespace) => namespaces
            .iter()
            .any(|it| it == target_namespace || it == "*"),
    }
}

async fn execute(
    sink: &dyn Sink,
    operation: &Operation,
    rules: &Rules,
    scope: &Scope,
) -> Result<SinkResponse, Fault> {
    let caller = Caller {
        namespace: "shop",
        ..Caller::default()
    };
    let authorized = rules.authorize(operation, caller)?;
    let response = sink.execute(&authorized, scope).await?;
    Ok(authorized.redact(response))
}

#[tokio::test]
async fn the_config_store_receives_only_requests_that_a_rule_allows() {
    let seed = configurator_tiers::seed();
    let store = RecordingStore::default();
    let sink =
        ConfigstoreSink::new(Arc::new(store.clone())).partitions(Arc::new(CurrentPartitions));
    let (mut sent, mut refused) = (0, 0);
    for number in 0..super::cases(super::STORE_CASES) {
        let mut rng = Rng::of(seed, number);
        let operations: Vec<ConfigOperation> =
            (0..=rng.below(2)).map(|_| operation(&mut rng)).collect();
        let target_namespace = partition(&mut rng);
        let rules = Rules::new(&mut rng, |rng| {
            config_rules(rng, &operations, target_namespace.as_ref())
        });
        let scope = scope(&mut rng);
        let permits = |operation: &ConfigOperation| {
            let key = key(operation, "shop");
            let target_namespace = target_namespace.clone();
            move |rules: &Capabilities, verb: &ConfigVerb| {
                let Some(key) = &key else {
                    return false;
                };
                rules.configstore.iter().any(|rule| {
                    let is_prefix = |prefix: &String| key.as_bytes().starts_with(prefix.as_bytes());
                    rule.verbs.contains(verb)
                        && applies_to(&rule.namespaces, target_namespace.as_ref())
                        && rule.prefixes.iter().any(is_prefix)
                })
            }
        };
        let allows = |it: &ConfigOperation| rules.allow(it.verb(), ConfigVerb::Get, permits(it));
        let is_allowed = operations.iter().all(allows);
        let request = Operation::Config(ConfigRequest {
            is_transaction: true,
            operations: operations.clone(),
            partition: target_namespace.clone(),
        });
        let response = execute(&sink, &request, &rules, &scope).await;
        let requested = std::mem::take(&mut *store.0.lock().unwrap());
        let describe_case =
            || format!("case {number}: {operations:#?}\n{rules:#?}\n{response:#?}\n{requested:?}");
        assert_eq!(response.is_ok(), is_allowed, "{}", describe_case());
        let Ok(response) = &response else {
            assert!(requested.is_empty(), "{}", describe_case());
            refused += 1;
            continue;
        };
        let prefix = match &target_namespace {
            None => scope.partition.prefix().to_owned(),
            Some(target_namespace) => format!("namespaces/{target_namespace}/now/"),
        };
        let keys: Vec<String> = operations
            .iter()
            .map(|it| prefix.clone() + &key(it, "shop").unwrap())
            .collect();
        assert_eq!(requested, keys, "{}", describe_case());
        for (operation, object) in operations.iter().zip(&response.query_objects) {
            let is_revealed = object.as_str().contains(CONTENT);
            let is_visible = rules.is_visible(ConfigVerb::Get, permits(operation));
            assert_eq!(is_revealed, is_visible, "{}", describe_case());
        }
        sent += 1;
    }
    println!("{sent} sent, {refused} refused");
    assert!(
        sent > super::cases(300) && refused > super::cases(300),
        "too few cases cover one of the outcomes"
    );
}

#[tokio::test]
async fn the_secret_store_receives_only_requests_that_a_rule_allows() {
    const HOST_PREFIX: &str = "configurator.dev/";
    const NAMESPACES_PREFIX: &str = "namespaces/";
    let seed = configurator_tiers::seed();
    let store = RecordingStore::default();
    let sink = SecretstoreSink::new(Arc::new(store.clone()), Arc::new(RandomSecrets))
        .partitions(Arc::new(CurrentPartitions));
    let (mut sent, mut refused) = (0, 0);
    for number in 0..super::cases(super::STORE_CASES) {
        let mut rng = Rng::of(seed, number);
        let mut name = rng.pick(&NAMES).to_owned();
        if rng.one_in(4) {
            name.insert_str(
                0,
                rng.pick(&[
                    HOST_PREFIX,
                    NAMESPACES_PREFIX,
                    "configurator.dev",
                    "namespaces",
                    "pod-",
                ]),
            );
        }
        let verb = SecretVerb::ALL[rng.below(SecretVerb::ALL.len())];
        let target_namespace = partition(&mut rng);
        let rules = Rules::new(&mut rng, |rng| {
            let rule = |rng: &mut Rng| SecretstoreRule {
                namespaces: namespaces(rng, target_namespace.as_ref()),
                names: vec![
                    rng.pick(&["*", "pod-a", name.as_str(), HOST_PREFIX, NAMESPACES_PREFIX])
                        .to_owned(),
                ],
                verbs: SecretVerb::ALL
                    .into_iter()
                    .filter(|_| !rng.one_in(3))
                    .collect(),
            };
            let number = 1 + rng.below(2);
            Capabilities {
                secretstore: (0..number).map(|_| rule(rng)).collect(),
                ..Capabilities::default()
            }
        });
        let scope = scope(&mut rng);
        let permits = |rules: &Capabilities, verb: &SecretVerb| {
            ![HOST_PREFIX, NAMESPACES_PREFIX]
                .iter()
                .any(|it| name.starts_with(it))
                && rules.secretstore.iter().any(|rule| {
                    let names = |pattern: &String| *pattern == "*" || *pattern == name;
                    rule.verbs.contains(verb)
                        && applies_to(&rule.namespaces, target_namespace.as_ref())
                        && rule.names.iter().any(names)
                })
        };
        let request = Operation::Secret(SecretRequest {
            name: name.clone(),
            verb,
            value: None,
            version: (verb == SecretVerb::Update).then_some(3),
            partition: target_namespace.clone(),
        });
        let response = execute(&sink, &request, &rules, &scope).await;
        let requested = std::mem::take(&mut *store.0.lock().unwrap());
        let describe_case = || {
            format!("case {number}: {verb:?} {name:?}\n{rules:#?}\n{response:#?}\n{requested:?}")
        };
        let is_allowed = rules.allow(verb, SecretVerb::Get, permits);
        assert_eq!(response.is_ok(), is_allowed, "{}", describe_case());
        let Ok(response) = &response else {
            assert!(requested.is_empty(), "{}", describe_case());
            refused += 1;
            continue;
        };
        let expected = match &target_namespace {
            None => scope.partition.secret(&name),
            Some(target_namespace) => format!("namespaces/{target_namespace}/now/{name}"),
        };
        assert_eq!(requested, [expected], "{}", describe_case());
        let is_revealed = response
            .query_objects
            .iter()
            .any(|it| it.as_str().contains(CONTENT));
        let has_content = verb != SecretVerb::Delete;
        assert_eq!(
            is_revealed,
            has_content && rules.is_visible(SecretVerb::Get, permits),
            "{}",
            describe_case()
        );
        sent += 1;
    }
    println!("{sent} sent, {refused} refused");
    assert!(
        sent > super::cases(200) && refused > super::cases(200),
        "too few cases cover one of the outcomes"
    );
}
