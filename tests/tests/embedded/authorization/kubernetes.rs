//! Requests to the Kubernetes API.

use configurator_core::authorization::Caller;
use configurator_core::fault::Fault;
use configurator_core::request::{KubernetesVerb, Operation, PatchType};
use configurator_core::result::SinkResponse;
use configurator_core::service_account::ServiceAccount;
use configurator_sinks::kubernetes::KubernetesSink;
use configurator_sinks::{Scope, Sink as _};
use serde_json::Value;

use super::generate::{self, Case};
use super::model::{ExpectedRequest, FIELD_MANAGER, expected};
use super::rng::Rng;
use super::server::{CONTENT, ReceivedRequest, Server};
use super::{Rules, scope};

#[tokio::test]
async fn the_api_server_receives_only_requests_that_a_rule_allows() {
    let seed = configurator_tiers::seed();
    let server = Server::default();
    let sink = KubernetesSink::new(&server.client().into());
    let (mut sent, mut refused, mut hidden) = (0, 0, 0);
    for number in 0..super::cases(super::KUBERNETES_CASES) {
        let mut rng = Rng::of(seed, number);
        let case = generate::case(&mut rng);
        let rules = Rules::new(&mut rng, |rng| generate::rules(rng, &case.request));
        let scope = scope(&mut rng);
        server.set_exists(case.exists);
        let result = execute(&sink, &case, &rules, &scope).await;
        let received = server.take();
        let late = rules.late.as_ref();
        let late = late.map(|late| expected(&case, std::slice::from_ref(late)));
        let expectation = expected(&case, &rules.early).filter(|early| match &late {
            None => true,
            Some(None) => false,
            Some(Some(late)) => late.may_read || !early.may_read,
        });
        let describe_case = || {
            format!(
                "case {number}: {:#?}\nbody {:?}\nrules {rules:#?}\nscope {scope:?}\nexpected {expectation:#?}\nreceived {received:#?}\nresult {result:#?}",
                case.request, case.body
            )
        };
        match &expectation {
            None => {
                assert!(
                    received.is_empty(),
                    "a forbidden request was sent\n{}",
                    describe_case()
                );
                assert!(result.is_err(), "succeeded\n{}", describe_case());
                refused += 1;
            }
            Some(expectation) => {
                let checked = compare(&case, expectation, &scope, &received);
                assert_eq!(checked, Ok(()), "{}", describe_case());
                let is_revealed = reveals_content(&result);
                assert!(
                    expectation.may_read || !is_revealed,
                    "revealed\n{}",
                    describe_case()
                );
                hidden += u64::from(!expectation.may_read && expectation.is_sent);
                sent += 1;
            }
        }
    }
    println!("{sent} sent, of which {hidden} with hidden responses; {refused} refused");
    assert!(
        sent > super::cases(2_000) && refused > super::cases(2_000) && hidden > super::cases(500),
        "too few cases cover one of the outcomes"
    );
}

async fn execute(
    sink: &KubernetesSink,
    case: &Case,
    rules: &Rules,
    scope: &Scope,
) -> Result<SinkResponse, Fault> {
    let caller = Caller {
        field_manager: FIELD_MANAGER,
        namespace: "shop",
        effect: "effect",
        ..Caller::default()
    };
    let operation = Operation::Kubernetes(case.request.clone());
    let authorized = rules.authorize(&operation, caller)?;
    let response = sink.execute(&authorized, scope).await?;
    Ok(authorized.redact(response))
}

/// Checks that the received requests match the expected ones exactly.
fn compare(
    case: &Case,
    expected: &ExpectedRequest,
    scope: &Scope,
    received: &[ReceivedRequest],
) -> Result<(), String> {
    let account = scope.service_account.as_ref();
    let user = account.map(ServiceAccount::user).unwrap_or_default();
    if let Some(other) = received.iter().find(|it| it.user != user) {
        return Err(format!("the request was sent as {:?}", other.user));
    }
    let mut received = received.iter();
    if expected.reads_first {
        let read = received.next().ok_or("the object was not read first")?;
        if read.method != "GET" || !read.query.is_empty() || read.body != Value::Null {
            return Err("the first request is not a plain GET".into());
        }
    }
    if expected.is_sent {
        let mut main = received.next().ok_or("the request was not sent")?.clone();
        let mut body = expected.body.clone();
        if expected.is_generated {
            let name = main.body["metadata"]["name"].take();
            let prefix = case.body.generate_name.clone().unwrap();
            if !name
                .as_str()
                .is_some_and(|name| name.starts_with(&prefix) && name.len() > prefix.len())
            {
                return Err(format!("{name} is not generated from {prefix}"));
            }
            body["metadata"]["name"] = Value::Null;
        }
        let media_type = match (case.request.verb, case.request.patch_type) {
            (KubernetesVerb::Get | KubernetesVerb::List, _) => "",
            (KubernetesVerb::Apply, _) => "application/apply-patch+yaml",
            (KubernetesVerb::Patch, PatchType::Merge) => "application/merge-patch+json",
            (KubernetesVerb::Patch, PatchType::Json) => "application/json-patch+json",
            (KubernetesVerb::Patch, PatchType::Strategic) => {
                "application/strategic-merge-patch+json"
            }
            _ => "application/json",
        };
        let expected_request = ReceivedRequest {
            method: expected.method.to_owned(),
            path: expected.path.clone(),
            query: expected.query.clone(),
            media_type: media_type.to_owned(),
            user,
            body,
        };
        if main != expected_request {
            return Err(format!("expected {expected_request:#?}"));
        }
    }
    // If another client created the object in the meantime, the sink reads it.
    let is_existing = case.request.verb == KubernetesVerb::Create && case.exists;
    match received.next() {
        None => Ok(()),
        Some(last) if is_existing && expected.may_read && last.method == "GET" => Ok(()),
        Some(last) => Err(format!("unexpected request {last:?}")),
    }
}

fn reveals_content(response: &Result<SinkResponse, Fault>) -> bool {
    match response {
        Ok(response) => response
            .query_objects
            .iter()
            .any(|object| object.as_str().contains(CONTENT)),
        Err(fault) => fault.message.contains(CONTENT),
    }
}
