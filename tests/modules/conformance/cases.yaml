# Calls of the conformance modules. Omitted fields are empty. Documents are JSON strings, so they reach the module byte for byte.
# The test compares passed-on documents in canonical form, unless `asWritten` is set.
- {name: gets and lists, handler: kubernetes-reads}
- {name: creates replaces and applies, handler: kubernetes-writes}
- {name: patches of every type, handler: kubernetes-patches}
- {name: deletes of every policy, handler: kubernetes-deletes}
- {name: every type that the SDK names, handler: kubernetes-types}
- {name: entries of every type, handler: config-entries}
- {name: application configuration, handler: config-app-conf}
- {name: plain keys, handler: config-basic}
- {name: leaves under two levels, handler: config-two-layers}
- {name: a transaction, handler: config-transaction}
- {name: secrets, handler: secrets}
- {name: http endpoints, handler: http}
- {name: options of every request, handler: options}
- {name: one after another, handler: strategy, parameters: '{"strategy": "serial"}'}
- {name: all at once, handler: strategy, parameters: '{"strategy": "parallel"}'}
- {name: by default, handler: strategy, parameters: '{"strategy": "unsaid"}'}
- {name: a parameter that is not there, handler: strategy}
- {name: requests that depend on one another, handler: graph}
- name: an object is handed on
  handler: object
  object: '{"kind": "Pod", "empty": {}, "list": [], "nested": {"a": [true, false, null, "é", "\u0000", "\ud834\udd1e", 0.5, -12]}, "": "no name"}'
- name: numbers beyond all types survive if they are not read
  handler: arguments
  args:
  - [count, '41']
  - [raw, '{"z": 12345678901234567890123456789012345678901234567890, "a": -0.0, "b": 1E400, "c": 9007199254740993, "d":   "spaces"}']
- {name: an argument that is not there, handler: arguments, args: [[other, '1'], [raw, '2']]}
- {name: numbers, handler: numbers, object: '{"numbers": {"integer": 4503599627370495, "fraction": 0.1, "zero": 0}}'}
- {name: small numbers, handler: numbers, object: '{"numbers": {"integer": -7, "fraction": 1e-9, "zero": 0.0}}'}
- {name: latin, handler: unicode, object: '{"text": "Grüße"}'}
- {name: beyond the basic plane, handler: unicode, object: '{"text": "\ud83d\ude42 汉字 \u200d e\u0301"}'}
- {name: signs that json escapes, handler: unicode, object: '{"text": "\"\\\/\b\f\n\r\t\u0001"}'}
- {name: one level, handler: deep, parameters: '{"levels": 1}'}
- {name: the maximum depth, handler: deep, parameters: '{"levels": 100}'}
- {name: a large document is made, handler: large, parameters: '{"items": 10000}'}
- {name: a deep document is read, handler: object, object: '[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]'}
- {name: a large document is read, handler: object, items: 5000}
- {name: nothing in a list, handler: large, parameters: '{"items": 0}'}
- name: results of all kinds
  handler: results
  results:
  - [wanted, {name: wanted, objects: ['{"metadata": {"name": "web"}}']}]
  - [listed, {name: listed, objects: ['{"n": 1}', '{"n": 2}', '{"n": 12345}']}]
  - [sent, {name: sent, declarative: true}]
  - [asked, {name: asked, response: {status: 418, headers: [[content-type, text/plain], [x-a, b]], body: 'I am a teapot é'}}]
  - [missing, {name: missing, error: {kind: ResourceNotFound, message: it is not there, status: 404}}]
  - [refused, {name: refused, error: {kind: ResourceConflict, message: somebody was faster, status: 409}}]
  - [away, {name: away, error: {kind: ApiServerUnavailable, message: nobody answers}}]
  - [e1, {name: e1, error: {kind: RetryExceedLimit, message: m}}]
  - [e2, {name: e2, error: {kind: ResourceGeneric, message: m}}]
  - [e3, {name: e3, error: {kind: ResourceMutation, message: m}}]
  - [e4, {name: e4, error: {kind: ResourcePermission, message: m}}]
  - [e5, {name: e5, error: {kind: UnsupportedResourceOperation, message: m}}]
  - [e6, {name: e6, error: {kind: ConfigstoreUnavailable, message: m}}]
  - [e7, {name: e7, error: {kind: SecretstoreUnavailable, message: m}}]
  - [e8, {name: e8, error: {kind: HttpUnavailable, message: m}}]
  - [e9, {name: e9, error: {kind: OutcomeUnknown, message: m}}]
  - [e10, {name: e10, error: {kind: NotSent, message: m}}]
  - [e11, {name: e11, error: {kind: ExtensionUnavailable, message: m}}]
  - [extended, {name: extended, sink: extension, objects: ['{"n": 1}']}]
- name: not found is not a failure
  handler: results
  results: [[wanted, {name: wanted, error: {kind: ResourceNotFound, message: it is not there}}]]
- name: groups
  handler: groups
  results:
  - [pods, [{name: a, objects: ['{}']}, {name: b, error: {kind: ResourceNotFound, message: it is gone}}, {name: c}]]
  - [one, {name: one}]
- {name: a group that is missing, handler: groups, results: [[one, {name: one}], [other, [{name: a}]]]}
- {name: a group of which nothing was left, handler: groups}
- {name: a group is asked of a single result, handler: groups, results: [[pods, {name: pods}]]}
- {name: a result is asked of a group, handler: reads, parameters: '{"read": "succeeded"}', results: [[asked, [{name: a}]]]}
- {name: a result that is missing, handler: reads, parameters: '{"read": "object"}', results: [[one, {name: one}]]}
- {name: a request succeeded, handler: reads, parameters: '{"read": "succeeded"}', results: [[asked, {name: asked}]]}
- name: a request failed and may be tried again
  handler: reads
  parameters: '{"read": "succeeded"}'
  results: [[asked, {name: asked, error: {kind: ResourceConflict, message: somebody was faster, status: 409}}]]
- name: a request failed permanently
  handler: reads
  parameters: '{"read": "succeeded"}'
  results: [[asked, {name: asked, error: {kind: ResourcePermission, message: it is forbidden, status: 403}}]]
- {name: an object is read, handler: reads, parameters: '{"read": "object"}', results: [[asked, {name: asked, objects: ['{"n": 1}', '2']}]]}
- {name: an object that is missing, handler: reads, parameters: '{"read": "object"}', results: [[asked, {name: asked}]]}
- name: an object of a request that may be tried again
  handler: reads
  parameters: '{"read": "object"}'
  results: [[asked, {name: asked, error: {kind: ResourceNotFound, message: it is not there, status: 404}}]]
- name: an object of a request that failed permanently
  handler: reads
  parameters: '{"read": "object"}'
  results: [[asked, {name: asked, error: {kind: NotSent, message: another failed first}}]]
- {name: no objects are a list, handler: reads, parameters: '{"read": "objects"}', results: [[asked, {name: asked}]]}
- name: objects of a request that failed
  handler: reads
  parameters: '{"read": "objects"}'
  results: [[asked, {name: asked, error: {kind: HttpUnavailable, message: nobody answers}}]]
- {name: a body in json, handler: reads, parameters: '{"read": "json"}', results: [[asked, {name: asked, response: {status: 500, body: ' {"é": [1, null]} '}}]]}
- {name: a body with invalid json, handler: reads, parameters: '{"read": "json"}', results: [[asked, {name: asked, response: {status: 200, body: '{"a": 1'}}]]}
- {name: a body that begins with a byte order mark, handler: reads, parameters: '{"read": "json"}', results: [[asked, {name: asked, response: {status: 200, body: "\uFEFF{}"}}]]}
- {name: a body with an invalid number, handler: reads, parameters: '{"read": "json"}', results: [[asked, {name: asked, response: {status: 200, body: '[NaN]'}}]]}
- {name: a body with invalid utf-8, handler: reads, parameters: '{"read": "json"}', results: [[asked, {name: asked, response: {status: 200, bytes: [34, 195, 40, 34]}}]]}
- {name: the error page of a gateway, handler: reads, parameters: '{"read": "json"}', results: [[asked, {name: asked, response: {status: 502, body: '<html>'}}]]}
- {name: no body, handler: reads, parameters: '{"read": "json"}', results: [[asked, {name: asked, response: {status: 204}}]]}
- {name: a body where there is no response, handler: reads, parameters: '{"read": "json"}', results: [[asked, {name: asked}]]}
- {name: answers on the first entry, handler: reads, parameters: '{"read": "answers"}'}
- name: answers
  handler: reads
  parameters: '{"read": "answers"}'
  last: {results: [[asked, [{name: a}, {name: b, error: {kind: ResourceNotFound, message: it is gone}}]]]}
- {name: answers where one was asked, handler: reads, parameters: '{"read": "answers"}', last: {results: [[asked, {name: asked}]]}}
- {name: why an object is in the run, handler: reads, parameters: '{"read": "event"}'}
- name: why the first object of a batch is in the run
  handler: reads
  parameters: '{"read": "event"}'
  batch: [{event: deleted, object: '{}'}, {event: resync, object: '{}'}]
- name: a document within another
  handler: nested-json
  asWritten: true
  args: [[raw, '{ "z" : 1E400, "a":0.10000000000000000000001, "i":12345678901234567890123, "s": "\u00e9\/", "d": 1.0, "\uf8ff#12": "\uf8ff#12" }']]
- {name: facts of the call, handler: context, seed: 9007199254740991, parameters: '{"a": [1, {"b": null}]}'}
- {name: a signal, handler: context, cause: {signal: {name: go, data: {by: me}}}}
- {name: a signal without data, handler: context, cause: {signal: {name: go}}}
- {name: a change, handler: context, cause: {changed: {group: apps, version: v1, plural: deployments, namespace: shop, name: web}}}
- {name: a retry, handler: context, cause: retry}
- {name: again, handler: context, cause: again}
- {name: a timer, handler: context, cause: timer}
- {name: a new host, handler: context, cause: recovered}
- name: entered for the first time
  handler: state
  parameters: '{"step": "prepare"}'
  outputs: [[prepare, '{"disk": "d-1"}']]
- name: entered again
  handler: state
  parameters: '{"step": "prepare"}'
  outputs: [[other, '0'], [prepare, '{"disk": "d-1"}']]
  last: {data: '{"count": 3}', error: no quota, results: [[ask, {name: ask, objects: ['{"phase": "Ready"}']}]]}
- name: an output that is not there
  handler: state
  parameters: '{"step": "prepare"}'
  last: {data: '{"count": 3}', error: gone, fatal: true}
- {name: statuses and events, handler: statuses}
- {name: a retryable error, handler: error, parameters: '{"error": "retry"}'}
- {name: an error with a time, handler: error, parameters: '{"error": "after"}'}
- {name: an error with a code, handler: error, parameters: '{"error": "code"}'}
- {name: a fatal error, handler: error, parameters: '{"error": "fatal"}'}
- {name: a panic, handler: panic}
- {name: done, handler: outcome, parameters: '{"outcome": "done"}'}
- {name: to be entered again, handler: outcome, parameters: '{"outcome": "again"}'}
- {name: to be entered again later, handler: outcome, parameters: '{"outcome": "again-after"}'}
- {name: to wait, handler: outcome, parameters: '{"outcome": "wait"}'}
- {name: to wait for nothing, handler: outcome, parameters: '{"outcome": "wait-forever"}'}
- {name: failed with details, handler: outcome, parameters: '{"outcome": "failed"}'}
- {name: another phase, handler: outcome, parameters: '{"outcome": "next"}'}
- {name: the end of a pipeline, handler: outcome, parameters: '{"outcome": "stop"}'}
- {name: members that depend on one another, handler: desired, parameters: '{"set": "dependencies"}'}
- {name: when members are ready, handler: desired, parameters: '{"set": "readiness"}'}
- {name: policies of members, handler: desired, parameters: '{"set": "policies"}'}
- {name: members in the config store, handler: desired, parameters: '{"set": "config"}'}
- {name: members in the secret store, handler: desired, parameters: '{"set": "secrets"}'}
- {name: a set without members, handler: desired, parameters: '{"set": "empty"}'}
- {name: orders of members, handler: desired, parameters: '{"set": "orders"}'}
- {name: a termination policy, handler: desired, parameters: '{"set": "policy"}'}
- {name: a termination policy of the owner, handler: desired, parameters: '{"set": "policy-path"}'}
- {name: requests before a deletion, handler: desired, parameters: '{"set": "pre-terminate"}'}
- {name: a set that is not there, handler: desired, parameters: '{"set": "other"}'}
- {name: no plan, handler: plan}
- {name: a plan without a set, handler: plan, plan: requests}
- {name: a plan with everything, handler: plan, plan: everything}
- {name: a handler reads before it plans, handler: plan-reads}
- {name: a handler plans what it read, handler: plan-reads, last: {results: [[class, {name: class, objects: ['{"key": "class", "value": "gold"}']}]]}}
- {name: an extension, handler: extension}
- {name: log lines, handler: log}
- {name: the clock, handler: clock}
- {name: random numbers, handler: chance, seed: 42}
- {name: random numbers from a large seed, handler: chance, seed: 9007199254740991}
- name: a batch
  handler: batch
  batch:
  - {event: added, object: '{"metadata": {"namespace": "shop", "name": "a", "uid": "1"}}'}
  - {event: modified, object: '{"metadata": {"namespace": "shop", "name": "b", "uid": "2"}}'}
  - {event: deleted, object: '{"metadata": {"namespace": "bar", "name": "c", "uid": "3"}}'}
  - {event: resync, object: '{"metadata": {"namespace": "bar", "name": "d", "uid": "4"}}'}
- {name: one where many are wanted, handler: batch}
- name: many where one is wanted
  handler: numbers
  batch: [{event: added, object: '{}'}]
- {name: one of either, handler: either}
- name: many of either
  handler: either
  batch: [{event: added, object: '{}'}, {event: added, object: '{"a": 1}'}]
