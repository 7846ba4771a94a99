//! Tests of the number, order and options of requests.

use super::*;

#[test]
fn the_number_of_requests_is_limited() {
    let many =
        |count: usize| with_requests((0..count).map(|n| get(&n.to_string())).collect::<Vec<_>>());
    check_table(
        [("10", many(10)), ("11", many(11))],
        expect![[r#"
            10: ok
            11: ResourceGeneric: the output is invalid: 11 requests; limits.requests allows 10
        "#]],
    );
}

#[test]
fn dependencies_and_ready_when_are_validated_in_a_graph() {
    fn after(mut request: Request, names: &[&str]) -> Request {
        request.depends_on = names.iter().map(|name| (*name).to_owned()).collect();
        request
    }
    let graph = |requests: Vec<Request>| {
        let mut output = with_requests(requests);
        output.requests.execute_strategy = ExecuteStrategy::Graph;
        output
    };
    let ready = |request| modified(request, |it| it.ready_when = Some(Readiness::Exists));
    let declarative = |request| modified(request, |it: &mut Request| it.is_declarative = true);
    let delete = Request::new(
        "a",
        Operation::Kubernetes(kubernetes(KubernetesVerb::Delete, "a")),
    );
    check_table(
        [
            ("no requests", graph(Vec::new())),
            ("one", graph(vec![get("a")])),
            (
                "two",
                graph(vec![after(get("b"), &["a", "a"]), ready(apply("a"))]),
            ),
            ("unknown", graph(vec![after(get("a"), &["b"])])),
            ("itself", graph(vec![after(get("a"), &["a"])])),
            (
                "cycle",
                graph(vec![
                    get("z"),
                    after(get("a"), &["c", "z"]),
                    after(get("b"), &["a"]),
                    after(get("c"), &["b"]),
                ]),
            ),
            (
                "after a declarative one",
                graph(vec![declarative(apply("a")), after(get("b"), &["a"])]),
            ),
            (
                "a declarative one after another",
                graph(vec![get("a"), after(declarative(apply("b")), &["a"])]),
            ),
            (
                "a declarative one with ready-when",
                graph(vec![declarative(ready(apply("a")))]),
            ),
            (
                "a config write with ready-when",
                graph(vec![ready(put("a", "1"))]),
            ),
            ("a delete with ready-when", graph(vec![ready(delete)])),
        ],
        expect![[r#"
            no requests: ok
            one: ok
            two: ok
            unknown: ResourceGeneric: the output is invalid: request "a": `depends-on` names "b", but no request of this output has that name
            itself: ResourceGeneric: the output is invalid: request "a": it depends on itself: "a" → "a"
            cycle: ResourceGeneric: the output is invalid: request "a": it depends on itself: "a" → "c" → "b" → "a"
            after a declarative one: ResourceGeneric: the output is invalid: request "a": it is declarative, so no request may depend on it
            a declarative one after another: ok
            a declarative one with ready-when: ResourceGeneric: the output is invalid: request "a": `ready-when` needs an object to check: the request must read or write one Kubernetes object, must not delete it, and must not be declarative
            a config write with ready-when: ResourceGeneric: the output is invalid: request "a": `ready-when` needs an object to check: the request must read or write one Kubernetes object, must not delete it, and must not be declarative
            a delete with ready-when: ResourceGeneric: the output is invalid: request "a": `ready-when` needs an object to check: the request must read or write one Kubernetes object, must not delete it, and must not be declarative
        "#]],
    );
}

#[test]
fn a_declarative_request_must_be_mutating() {
    let declarative =
        |request| with_requests([modified(request, |request| request.is_declarative = true)]);
    check_table(
        [
            ("apply", declarative(apply("a"))),
            ("put", declarative(put("a", "1"))),
            ("http", declarative(post("a"))),
            ("get", declarative(get("a"))),
            ("secret get", declarative(secret(SecretVerb::Get, "a"))),
        ],
        expect![[r#"
            apply: ok
            put: ok
            http: ok
            get: ResourceGeneric: request "a": the output is invalid: a declarative request must change something, because no handler receives its response
            secret get: ResourceGeneric: request "a": the output is invalid: a declarative request must change something, because no handler receives its response
        "#]],
    );
}

#[test]
fn a_zero_timeout_is_rejected() {
    let with_timeout = |timeout| {
        with_requests([modified(get("a"), |request| {
            request.timeout = Some(timeout)
        })])
    };
    check_table(
        [
            ("1 ms", with_timeout(Duration::from_millis(1))),
            ("zero", with_timeout(Duration::ZERO)),
        ],
        expect![[r#"
            1 ms: ok
            zero: ResourceGeneric: request "a": the output is invalid: the timeout must be greater than zero
        "#]],
    );
}
