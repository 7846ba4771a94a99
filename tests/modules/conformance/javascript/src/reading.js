// The inputs of a handler other than its object.

import { Output } from 'configurator-sdk';

import { parameter } from './parameter.js';

/** Summarizes a result. */
function summarize(result) {
  const { name, isDeclarative, error, created, finished } = result;
  const response = result.sink === 'http' ? result.response : undefined;
  return {
    name,
    declarative: isDeclarative,
    objects: error ? [] : result.objects,
    error: error
      ? { kind: error.kind, message: error.message, retryable: error.retryable, status: error.status ?? null }
      : null,
    response: response
      ? { status: response.status, type: response.header('Content-Type') ?? null, body: response.text() }
      : null,
    created,
    finished: finished ?? null,
  };
}

/** Reports each result in order, whether the required result `wanted` was found, and that `absent` is missing. */
export function results(input) {
  const all = input.results.all().flatMap(([, entry]) => entry);
  return new Output()
    .pass('all', all.map(summarize))
    .pass('found', input.result('wanted').found !== undefined)
    .pass('absent', input.resultOpt('absent') !== undefined);
}

function names(group) {
  return group.map(({ name }) => name);
}

export function groups(input) {
  const pods = input.group('pods');
  return new Output()
    .pass('pods', names(pods))
    .pass('failed', pods.filter(({ error }) => error).length)
    .pass('none', names(input.groupOpt('none')));
}

/** Reads the result `asked`, the group `asked`, or the watch event, depending on the parameter `read`. */
export function read(input) {
  const readers = {
    succeeded: () => input.result('asked').succeeded() !== undefined,
    object: () => input.result('asked').object,
    objects: () => input.result('asked').objects,
    json: () => input.result('asked').response.json(),
    group: () => names(input.group('asked')),
    answers: () => names(input.answers('asked')),
    event: () => input.event,
  };
  return new Output().pass('read', readers[parameter(input, 'read')]());
}

/** Reads one argument, and passes on another unchanged. */
export function args(input) {
  return new Output().pass('count', input.arg('count') + 1).pass('raw', input.argJson('raw'));
}

export function context(input) {
  const { configurator, phase, node, entry, attempt, now, seed, runId, cause } = input.context;
  return new Output().data({
    configurator,
    phase,
    node,
    entry,
    attempt,
    cause: cause.kind,
    detail: detail(cause),
    now,
    seed: String(seed),
    runId,
    parameters: input.parameters,
  });
}

function detail({ signal, changed }) {
  if (signal) {
    return { name: signal.name, data: signal.data ?? null };
  }
  return changed ? [changed.group, changed.version, changed.plural, changed.namespace, changed.name] : null;
}

/** Increments its counter. Reports its last failure, the result of `ask`, and the step that the parameter `step` names. */
export function state(input) {
  const { last } = input;
  const count = input.notes?.count ?? 0;
  const answer = input.answer('ask')?.object ?? null;
  const step = input.outputOf(parameter(input, 'step'));
  return new Output()
    .data({ count: count + 1 })
    .output({ answer, step })
    .details(last ? { failed: last.failed, fatal: last.fatal, error: last.error?.message ?? null } : {})
    .progress(50, 'half')
    .again();
}
