//! Requests to extensions.

use std::sync::{Arc, Mutex};

use async_trait::async_trait;
use configurator_core::authorization::{AuthorizedOperation, Caller};
use configurator_core::capability::{Capabilities, ExtensionRule};
use configurator_core::document::Document;
use configurator_core::fault::Fault;
use configurator_core::request::{ExtensionRequest, Operation};
use configurator_core::result::SinkResponse;
use configurator_sinks::extensions::Extensions;
use configurator_sinks::{Scope, Sink};

use super::model::matches;
use super::rng::Rng;
use super::{Rules, scope};

/// Extension names. The host does not have the last one.
const EXTENSIONS: [&str; 3] = ["dns", "mail", "DNS"];
const TARGETS: [&str; 10] = [
    "example.org/www",
    "example.org/",
    "example.org",
    "example.com/www",
    "EXAMPLE.ORG/www",
    "example.org/../example.com/www",
    "*",
    "é/日本",
    "example.org/%77ww",
    " example.org/www",
];
const VERBS: [&str; 4] = ["upsert", "delete", "Upsert", "*"];

/// An extension that records each request together with its own name.
struct RecordingExtension {
    name: &'static str,
    log: Arc<Mutex<Vec<(&'static str, ExtensionRequest)>>>,
}

#[async_trait]
impl Sink for RecordingExtension {
    async fn execute(
        &self,
        operation: &AuthorizedOperation,
        _: &Scope,
    ) -> Result<SinkResponse, Fault> {
        let Operation::Extension(request) = operation.operation() else {
            panic!("{operation}");
        };
        let mut log = self.log.lock().unwrap();
        log.push((self.name, request.clone()));
        Ok(SinkResponse::default())
    }

    async fn probe(&self) -> Result<(), Fault> {
        Ok(())
    }
}

fn rules(rng: &mut Rng) -> Capabilities {
    let mut list = |choices: &[&str]| match rng.one_in(2) {
        true => vec!["*".to_owned()],
        false => rng.pick_several(2, choices),
    };
    let mut rule = || ExtensionRule {
        extensions: list(&["dns", "d*", "mail"]),
        targets: list(&["example.org/*", "example.*", "é/*", "example.org/www"]),
        verbs: list(&["upsert", "delete"]),
    };
    Capabilities {
        extension: vec![rule(), rule()],
        ..Capabilities::default()
    }
}

#[tokio::test]
async fn an_extension_receives_only_requests_that_a_rule_allows() {
    let seed = configurator_tiers::seed();
    let log = Arc::<Mutex<Vec<_>>>::default();
    let mut sink = Extensions::default();
    for name in &EXTENSIONS[..2] {
        let log = log.clone();
        sink.add(*name, Arc::new(RecordingExtension { name, log }));
    }
    let (mut sent, mut refused) = (0, 0);
    for number in 0..super::cases(super::EXTENSION_CASES) {
        let mut rng = Rng::of(seed, number);
        let request = ExtensionRequest {
            extension: rng.pick(&EXTENSIONS).to_owned(),
            verb: rng.pick(&VERBS).to_owned(),
            target: rng.pick(&TARGETS).to_owned(),
            body: Some(Document::of(&number).unwrap()),
        };
        let rules = Rules::new(&mut rng, rules);
        let any = |patterns: &[String], text: &str| {
            let fits = |pattern: &String| matches(pattern, text);
            patterns.iter().any(fits)
        };
        let allows = |rules: &Capabilities, (): &()| {
            rules.extension.iter().any(|rule| {
                any(&rule.extensions, &request.extension)
                    && any(&rule.targets, &request.target)
                    && any(&rule.verbs, &request.verb)
            })
        };
        let is_known = EXTENSIONS[..2].contains(&request.extension.as_str());
        let is_allowed = is_known && rules.allow((), (), allows);
        let operation = Operation::Extension(request.clone());
        let result = match rules.authorize(&operation, Caller::default()) {
            Ok(authorized) => sink.execute(&authorized, &scope(&mut rng)).await,
            Err(fault) => Err(fault),
        };
        let received = std::mem::take(&mut *log.lock().unwrap());
        let describe_case =
            || format!("case {number}: {operation:#?}\n{rules:#?}\n{result:#?}\n{received:?}");
        assert_eq!(result.is_ok(), is_allowed, "{}", describe_case());
        match is_allowed {
            true => {
                let [(name, received)] = &received[..] else {
                    panic!("{}", describe_case());
                };
                assert_eq!(
                    (*name, received),
                    (&*request.extension, &request),
                    "{}",
                    describe_case()
                );
                sent += 1;
            }
            false => {
                assert!(received.is_empty(), "{}", describe_case());
                refused += 1;
            }
        }
    }
    println!("{sent} sent, {refused} refused");
    assert!(
        sent > super::cases(100) && refused > super::cases(100),
        "too few cases cover one of the outcomes"
    );
}
