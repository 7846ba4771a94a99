//! The scripted answers of a `FakeCluster`: commands, logs, reviews and discovery.

use std::collections::BTreeMap;

use serde::Deserialize;
use serde_json::{Value, json};

use super::fake_exec::{FakeExec, SentCommand, head};
use crate::bindings::configurator::handler::requests::{
    HttpRequest, KubernetesResourceRequest, KubernetesVerb,
};
use crate::discovery::Kind;
use crate::kubernetes::Resource;
use crate::pods::EXEC;
use crate::{ErrorKind, HandlerError, OnError, Operation, Request, RequestResult, RequestSink};

const MAX_EXEC_LIMIT: usize = 16 << 20;
const LOG_LIMIT: usize = 256 << 10;
const MAX_LOG_LIMIT: usize = 4 << 20;

#[derive(Clone, Debug, Default)]
pub(super) struct Script {
    pub(super) execs: Vec<FakeExec>,
    pub(super) logs: BTreeMap<String, String>,
    /// The kind, the required fields of the spec, and the status.
    pub(super) reviews: Vec<(Resource, Value, Value)>,
    pub(super) kinds: Vec<Kind>,
    pub(super) version: Option<String>,
    /// The error that has ended the attempt. A host does not call the handler again, so ignoring it must not help.
    failure: Option<HandlerError>,
}

impl Script {
    /// Returns `None` for other requests.
    pub(super) fn answer(
        &mut self,
        request: &Request,
    ) -> Option<Result<RequestResult, HandlerError>> {
        if let Some(failure) = &self.failure {
            return Some(Err(failure.clone()));
        }
        let name = request.request_name.as_str();
        let answer = match &request.operation {
            Operation::Extension(call) if call.extension == EXEC => self.exec(request),
            Operation::Kubernetes(call) => match (&*call.group, &*call.plural, &*call.name) {
                ("authentication.k8s.io" | "authorization.k8s.io", _, "")
                    if call.verb == KubernetesVerb::Create =>
                {
                    self.review(name, call)
                }
                ("", "pods", _) if call.subresource.as_deref() == Some("log") => {
                    self.log(name, call)
                }
                ("", "", "") if call.kind.is_empty() => {
                    Ok(answered(name, self.kinds.iter().map(|kind| json!(kind))))
                }
                ("", "", "version") if call.kind.is_empty() => self.version(name),
                _ => return None,
            },
            _ => return None,
        };
        self.failure = answer.as_ref().err().cloned();
        Some(answer)
    }

    /// Fails an HTTP write by the status of its response, as the host does.
    pub(super) fn judge(
        &mut self,
        (request, call): (&Request, &HttpRequest),
        status: u16,
        mut result: RequestResult,
    ) -> Result<RequestResult, HandlerError> {
        let has = |mark: &str| {
            (call.headers.iter()).any(|(name, it)| name == "configurator-repeatable" && it == mark)
        };
        let is_safe = matches!(&*call.method, "GET" | "HEAD" | "OPTIONS" | "TRACE");
        let kind = match (&*call.method, status) {
            _ if !has("false") && (is_safe || has("read")) => return Ok(result),
            (_, 200..300) | ("POST", 303) | ("DELETE", 404 | 410) => return Ok(result),
            (_, 302 | 408 | 429 | 502 | 504 | 520 | 524) => ErrorKind::HttpUnavailable,
            _ => ErrorKind::ResourceMutation,
        };
        let message = format!("the server responded with {status}");
        let name = &*request.request_name;
        result.error = RequestResult::failed(name, RequestSink::Http, kind, &*message).error;
        if request.on_error != Some(OnError::CatchError) {
            (result.succeeded()).inspect_err(|error| self.failure = Some(error.clone()))?;
        }
        Ok(result)
    }

    fn exec(&mut self, request: &Request) -> Result<RequestResult, HandlerError> {
        let name = &request.request_name;
        let sent = SentCommand::of(request).ok_or_else(|| unscripted(name))?;
        let is_list = sent.command.len() > 1
            || sent
                .command
                .iter()
                .any(|program| !program.contains(char::is_whitespace));
        if !is_list || !name.starts_with("send#") {
            return Err(refusal(
                name,
                "pass a command to `send`, and list the program and each argument separately",
            ));
        }
        check_limit(name, sent.limit, MAX_EXEC_LIMIT)?;
        let found = self
            .execs
            .iter()
            .enumerate()
            .find(|(_, answer)| answer.matches(&sent));
        let (index, answer) = found.ok_or_else(|| unscripted(name))?;
        let result = answer.respond(name, &sent);
        if answer.is_once {
            drop(self.execs.remove(index));
        }
        if request.on_error != Some(OnError::CatchError) {
            result.succeeded()?;
        }
        Ok(result)
    }

    fn review(
        &self,
        name: &str,
        call: &KubernetesResourceRequest,
    ) -> Result<RequestResult, HandlerError> {
        let body: Value = serde_json::from_str(call.resource_body.as_deref().unwrap_or("{}"))?;
        let has = |(field, value): (&String, &Value)| {
            body.get("spec").and_then(|spec| spec.get(field)) == Some(value)
        };
        let found = self.reviews.iter().find(|(kind, spec, _)| {
            kind.kind == call.kind && spec.as_object().into_iter().flatten().all(has)
        });
        let (_, _, status) = found.ok_or_else(|| unscripted(name))?;
        Ok(answered(name, [json!({"status": status})]))
    }

    fn log(
        &self,
        name: &str,
        call: &KubernetesResourceRequest,
    ) -> Result<RequestResult, HandlerError> {
        #[derive(Deserialize)]
        #[serde(rename_all = "camelCase")]
        struct Options {
            container: Option<String>,
            tail_lines: Option<usize>,
            limit_bytes: Option<usize>,
            #[serde(default)]
            previous: bool,
        }
        let options: Options = serde_json::from_str(call.resource_body.as_deref().unwrap_or("{}"))?;
        let mut key = format!("{}/{}", call.namespace, call.name);
        key.extend(options.container.map(|container| format!("/{container}")));
        key.extend(options.previous.then_some(" previous"));
        let Some(log) = self.logs.get(&key) else {
            let message = format!("the fake cluster has no log `{key}`");
            return Ok(RequestResult::failed(
                name,
                RequestSink::Kubernetes,
                ErrorKind::ResourceNotFound,
                message,
            ));
        };
        let skipped = options
            .tail_lines
            .map_or(0, |tail| log.lines().count().saturating_sub(tail));
        let log = String::from_iter(log.split_inclusive('\n').skip(skipped));
        let limit = options.limit_bytes.unwrap_or(LOG_LIMIT);
        check_limit(name, limit, MAX_LOG_LIMIT)?;
        let text = head(log.as_bytes(), limit);
        Ok(answered(
            name,
            [json!({"log": text, "truncated": log.len() > limit})],
        ))
    }

    fn version(&self, name: &str) -> Result<RequestResult, HandlerError> {
        let version = self.version.as_ref().ok_or_else(|| unscripted(name))?;
        let mut parts = version.trim_start_matches('v').split('.');
        Ok(answered(
            name,
            [json!({"major": parts.next(), "minor": parts.next(), "gitVersion": version})],
        ))
    }
}

fn answered(name: &str, documents: impl IntoIterator<Item = Value>) -> RequestResult {
    RequestResult::answered(name, RequestSink::Kubernetes, documents)
}

fn check_limit(name: &str, limit: usize, max: usize) -> Result<(), HandlerError> {
    match (1..=max).contains(&limit) {
        true => Ok(()),
        false => Err(refusal(name, &format!("set a limit between 1 and {max}"))),
    }
}

fn unscripted(name: &str) -> HandlerError {
    refusal(name, "script one")
}

fn refusal(name: &str, advice: &str) -> HandlerError {
    HandlerError::fatal(format!(
        "the fake cluster has no answer to `{name}`; {advice}"
    ))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::FakeCluster;
    use crate::kubernetes::TOKEN_REVIEW;
    use crate::pods::{Exec, Logs};

    const DB: (&str, &str) = ("shop", "db-0");

    fn psql() -> Exec {
        Exec::new(DB, ["psql", "a b"])
    }

    fn answer() -> FakeExec {
        FakeExec::new(["psql"])
    }

    #[test]
    fn the_first_match_answers_under_the_options_of_the_command() -> Result<(), HandlerError> {
        let cluster = FakeCluster::new()
            .exec(answer().pod("db-1").lost())
            .exec(answer().stdin("DROP").lost())
            .exec(answer().once().exit_code(3).stderr("né"))
            .exec(answer().stdout(b"\xff\0"))
            .build();
        let failed = cluster.exec("a", psql().check(false).limit_bytes(2))?;
        assert_eq!(
            (failed.exit_code, &*failed.stderr, failed.truncated),
            (3, "n", true)
        );
        assert_eq!(
            cluster
                .exec("b", psql().stdin(b"\xfe").binary())?
                .stdout_bytes,
            b"\xff\0"
        );
        let lost = cluster.send_request(Request::new("c", psql().stdin("DROP x")).catch_error())?;
        assert_eq!(lost.error.unwrap().kind, ErrorKind::OutcomeUnknown);
        let sent = cluster.commands();
        assert_eq!(sent[1].command, ["psql", "a b"]);
        assert_eq!(sent[1].stdin, b"\xfe");
        Ok(())
    }

    #[test]
    fn an_uncaught_failure_ends_the_attempt() {
        for (answer, is_fatal) in [
            (answer().exit_code(1), false),
            (answer().lost(), true),
            (FakeExec::new(["ls"]), true),
        ] {
            let cluster = FakeCluster::new().exec(answer).build();
            let error = cluster.send("a", psql()).unwrap_err();
            assert_eq!(error.fatal, is_fatal);
            assert_eq!(cluster.config("zone").unwrap_err().message, error.message);
        }
    }

    #[test]
    fn a_command_that_a_host_refuses_is_an_error() {
        let cluster = || FakeCluster::new().exec(FakeExec::default()).build();
        for exec in [
            Exec::new(DB, ["ls -l"]),
            Exec::new(DB, [""; 0]),
            psql().limit_bytes(0),
        ] {
            assert!(cluster().exec("a", exec).unwrap_err().fatal);
        }
        assert!(cluster().read(psql()).unwrap_err().fatal);
    }

    #[test]
    fn logs_reviews_and_discovery_follow_the_script() -> Result<(), HandlerError> {
        let pods = Kind {
            kind: "Pod".into(),
            plural: "pods".into(),
            ..Kind::default()
        };
        let cluster = FakeCluster::new()
            .log("shop/db-0/main previous", "a\nb\nc\n")
            .review(
                TOKEN_REVIEW,
                json!({"token": "good"}),
                json!({"authenticated": true}),
            )
            .kind(pods)
            .object(json!({"kind": "Pod"}))
            .server_version("v1.34+")
            .write_only()
            .build();
        let log = cluster
            .logs(
                Logs::new(DB)
                    .container("main")
                    .previous()
                    .tail_lines(2)
                    .limit_bytes(3),
            )?
            .unwrap();
        assert_eq!((&*log.text, log.truncated), ("b\nc", true));
        assert_eq!(cluster.logs(Logs::new(DB))?, None);
        assert_eq!(cluster.server_version()?.minor, 34);
        let list = cluster.kinds()?[0].request(|resource| resource.list(""));
        assert_eq!(cluster.list::<Value>(list)?.len(), 1);
        let review =
            |token| cluster.review(token, TOKEN_REVIEW.review("", json!({"token": token})));
        let good = review("good")?;
        assert!(good.authenticated && !good.allowed);
        let read = cluster.read(TOKEN_REVIEW.review("", json!({"token": "good"})))?;
        assert_eq!(
            read.request_name,
            "read#tokenreviews.authentication.k8s.io /"
        );
        assert!(cluster.list::<Value>(TOKEN_REVIEW.list(""))?.is_empty());
        assert!(review("bad").unwrap_err().fatal);
        Ok(())
    }
}
