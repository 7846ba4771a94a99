//! Tests of requests that wait for one another.

use super::*;

/// Makes a request depend on the named requests.
fn after(request: Request, names: &[&str]) -> Request {
    modified(request, |request| {
        request.depends_on = names.iter().map(|name| (*name).to_owned()).collect();
    })
}

fn graph(requests: Vec<Request>) -> HandlerOutput {
    let mut output = with_requests(requests);
    output.requests.execute_strategy = ExecuteStrategy::Graph;
    output
}

/// Creates a harness whose root phase sends these requests as a graph. The next phase sends nothing.
fn harness<'a>(requests: Vec<Request>) -> Harness<'a> {
    Harness::new(configurator(), &["x"], move |call: &Call| {
        Ok(match call.handler.as_str() {
            "root" => graph(requests.clone()),
            _ => empty_output(),
        })
    })
}

fn unready<'a>(mut harness: Harness<'a>, names: &[(&str, u32)]) -> Harness<'a> {
    let names = names
        .iter()
        .map(|(name, times)| ((*name).to_owned(), *times));
    harness.sinks.unready = names.collect();
    harness
}

#[test]
fn requests_are_sent_after_their_dependencies() {
    let requests = vec![
        after(put("d", "1"), &["b", "c"]),
        after(apply("b"), &["a"]),
        after(get("c"), &["a"]),
        put("a", "1"),
    ];
    harness(requests).check(expect![[r#"
        root (attempt 1)
          a
          b
          c
          d
        write (attempt 1) d:ok b:ok c:ok a:ok
        succeeded
    "#]]);
}

#[test]
fn a_run_pauses_until_an_object_is_ready_without_calling_a_handler() {
    let requests = vec![apply("a"), after(put("b", "1"), &["a"]), put("c", "1")];
    let mut harness = unready(harness(requests), &[("a", 7)]);
    harness.check(expect![[r#"
        root (attempt 1)
          a
          a is not ready
          c
        poll after 1000 ms, request "a": it is not ready
          a is not ready
          keep c
        poll after 2000 ms, request "a": it is not ready
          a is not ready
          keep c
        poll after 4000 ms, request "a": it is not ready
          a is not ready
          keep c
        poll after 8000 ms, request "a": it is not ready
          a is not ready
          keep c
        poll after 16000 ms, request "a": it is not ready
          a is not ready
          keep c
        poll after 30000 ms, request "a": it is not ready
          a is not ready
          keep c
        poll after 30000 ms, request "a": it is not ready
          b
          keep c
        write (attempt 1) a:ok b:ok c:ok
        succeeded
    "#]]);
    assert_eq!(harness.calls.len(), 2);
}

#[test]
fn the_poll_interval_resets_when_an_object_becomes_ready() {
    let requests = vec![
        apply("a"),
        after(apply("b"), &["a"]),
        after(put("c", "1"), &["b"]),
    ];
    unready(harness(requests), &[("a", 2), ("b", 2)]).check(expect![[r#"
        root (attempt 1)
          a
          a is not ready
        poll after 1000 ms, request "a": it is not ready
          a is not ready
        poll after 2000 ms, request "a": it is not ready
          b
          b is not ready
        poll after 1000 ms, request "b": it is not ready
          keep a
          b is not ready
        poll after 2000 ms, request "b": it is not ready
          keep a
          c
        write (attempt 1) a:ok b:ok c:ok
        succeeded
    "#]]);
}

#[test]
fn a_failure_blocks_its_dependents_but_not_other_branches() {
    let requests = vec![
        put("a", "1"),
        after(put("b", "1"), &["a"]),
        after(put("c", "1"), &["b"]),
        put("d", "1"),
        after(put("e", "1"), &["d"]),
    ];
    let mut harness = harness(requests).failing(&[("b", &[FaultKind::ResourceGeneric])]);
    harness.check(expect![[r#"
        root (attempt 1)
          a
          b: ResourceGeneric
          d
          e
        failed, 1 failed, b: ResourceGeneric
    "#]]);
}

#[test]
fn a_failure_ends_the_wait_and_a_retry_sends_nothing_twice() {
    let requests = vec![
        apply("a"),
        after(put("b", "1"), &["a"]),
        put("c", "1"),
        after(put("d", "1"), &["c"]),
    ];
    let harness = harness(requests).failing(&[("c", &[FaultKind::ResourceMutation])]);
    unready(harness, &[("a", 2)]).check(expect![[r#"
        root (attempt 1)
          a
          a is not ready
          c: ResourceMutation
        resend after 723 ms, c: ResourceMutation
        root again (attempt 2)
          a is not ready
          c
          d
        poll after 1000 ms, request "a": it is not ready
          b
          keep c
          keep d
        write again (attempt 2) a:ok b:ok c:ok d:ok
        succeeded
    "#]]);
}

#[test]
fn dependents_of_a_caught_failure_count_as_caught() {
    let requests = vec![
        modified(put("a", "1"), |request| {
            request.on_error = Some(OnError::CatchError);
        }),
        after(put("b", "1"), &["a"]),
        modified(after(put("c", "1"), &["b"]), |request| {
            request.on_error = Some(OnError::DropError);
        }),
        apply("d"),
        after(put("e", "1"), &["d"]),
    ];
    let harness = harness(requests).failing(&[("a", &[FaultKind::ResourceGeneric])]);
    unready(harness, &[("d", 1)]).check(expect![[r#"
        root (attempt 1)
          a: ResourceGeneric
          d
          d is not ready
        poll after 1000 ms, request "d": it is not ready
          keep a
          e
        write (attempt 1) a:ResourceGeneric b:NotSent d:ok e:ok
        succeeded
    "#]]);
}

#[test]
fn statuses_and_events_are_published_while_the_run_is_paused() {
    let mut harness = Harness::new(configurator(), &["x"], |call: &Call| {
        let mut output = match call.handler.as_str() {
            "root" => graph(vec![apply("a"), after(put("b", "1"), &["a"])]),
            _ => empty_output(),
        };
        output.statuses = vec![status(&format!("{{{:?}: 1}}", call.handler))];
        output.events = vec![event(&call.handler)];
        Ok(output)
    });
    harness.sinks.unready.insert("a".to_owned(), 1);
    while harness.text.lines().all(|line| !line.starts_with("poll")) {
        harness.advance();
    }
    assert_eq!(harness.statuses(), [r#"{"root": 1}"#]);
    assert_eq!(harness.events(), ["root"]);
    harness.run_to_end();
    assert_eq!(harness.statuses(), [r#"{"root": 1}"#, r#"{"write": 1}"#]);
    assert_eq!(harness.events(), ["write"]);
}
