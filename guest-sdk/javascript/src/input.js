import * as a from './checks.js';
import { check, given } from './checks.js';
import * as contract from './contract.js';
import { Context } from './context.js';
import { Json, text } from './document.js';
import { HandlerError } from './error.js';
import { Output } from './output.js';
import { entries, missing, RESULTS, Results } from './results.js';
import { State } from './state.js';

/** The argument in which the host passes the trigger of each object. */
const TRIGGERS = 'configurator.dev/triggers';

const OUTPUT = a.is('an Output', (one) => one instanceof Output);
const CAUSE = a.record({}, { signal: a.record({ name: a.string }, { data: a.document }), changed: contract.objectKey });
const FACTS = a.optionsOf({
  ...{ object: a.document, objects: a.listOf(a.document), event: a.oneOf('added', 'modified', 'deleted', 'resync') },
  ...{ trigger: contract.trigger, triggers: a.listOf(contract.trigger), parameters: a.document, results: RESULTS, groups: a.mapOf(RESULTS) },
  ...{ args: a.mapOf(a.document), argsOf: OUTPUT, outputs: a.mapOf(a.document), planOf: OUTPUT },
  last: a.is('a State', (one) => one instanceof State),
  cause: (one) => (a.isRecord(one) ? CAUSE : a.oneOf('entered', 'retry', 'again', 'timer', 'recovered'))(one),
  ...{ configurator: a.string, phase: a.string, node: a.string, now: a.string, runId: a.string },
  ...{ entry: a.count, attempt: a.count, seed: a.count },
});

/** An object of the run. */
export class WatchedObject {
  #object;

  constructor({ object, event }) {
    this.event = event;
    this.objectJson = new Json(object);
  }

  /** The object. */
  get object() {
    this.#object ??= this.objectJson.value;
    return this.#object;
  }
}

/**
 * The input of a handler. The same input must produce the same output.
 *
 * Documents are parsed on access. Names that end in `Json` return the JSON text, which you can pass on unchanged.
 */
export class Input {
  #wire;
  #objects;
  #plan;
  #triggers;

  constructor(wire) {
    this.#wire = wire;
  }

  /** Information about this call. */
  get context() {
    return new Context(this.#wire.context);
  }

  /** True if the run handles a batch. */
  get isBatch() {
    return this.#wire.resourceObject.tag === 'batch';
  }

  /** All objects of the run: the single object, or the objects of the batch. Never empty. */
  get objects() {
    if (!this.#objects) {
      const { val } = this.#wire.resourceObject;
      this.#objects = (this.isBatch ? val : [val]).map((one) => new WatchedObject(one));
    }
    return this.#objects;
  }

  /** The object. For a batch, the first object. */
  get object() {
    return this.objects[0].object;
  }

  /** The object as JSON text, as the watch delivered it. For a batch, the first object. */
  get objectJson() {
    return this.objects[0].objectJson;
  }

  /** The event that caused the run. For a batch, the event of the first object. */
  get event() {
    return this.objects[0].event;
  }

  /** The reason for the run. For a batch, the trigger of the first object. */
  get trigger() {
    return this.triggers[0];
  }

  /** The trigger for each of `objects`, in their order. */
  get triggers() {
    this.#triggers ??=
      find(this.#wire.passThroughArgs, TRIGGERS)?.value.map(({ lastTick: _, ...trigger }) => trigger) ??
      this.objects.map(({ event }) => ({ kind: event === 'resync' ? event : 'change' }));
    return this.#triggers;
  }

  /** The latest time of `watch.schedule` that the object has lived through, whatever has started the run. */
  get lastTick() {
    const first = find(this.#wire.passThroughArgs, TRIGGERS)?.value[0];
    return first?.lastTick ?? first?.time;
  }

  /** The Configurator's `spec.parameters`, overlaid with the parameters of the node. Missing parameters count as an empty object. */
  get parameters() {
    return this.parametersJson.value;
  }

  /** The parameters as text. */
  get parametersJson() {
    return new Json(this.#wire.context.parameters);
  }

  /** The results of the previous phase's requests. Empty in the root phase. */
  get results() {
    return new Results('the previous phase', this.#wire.requestResults);
  }

  /**
   * Returns the result of the request with this name. Fails fatally if it is missing. The message lists the available results.
   *
   * A request that failed and was dropped has no result, so use `resultOpt` for such requests.
   */
  result(name) {
    check('result', arguments, { name: a.string });
    return this.results.result(name);
  }

  /** Returns the result of the request with this name, or `undefined`. */
  resultOpt(name) {
    check('resultOpt', arguments, { name: a.string });
    return this.results.resultOpt(name);
  }

  /** Returns the results of all requests with this `groupBy`, in the order of the requests. Fails fatally if the group is missing. */
  group(key) {
    check('group', arguments, { key: a.string });
    return this.results.group(key);
  }

  /** Returns the results of all requests with this `groupBy`, or an empty list if no request had it. */
  groupOpt(key) {
    check('groupOpt', arguments, { key: a.string });
    return this.results.groupOpt(key);
  }

  /** The keys of the arguments that the previous phase passed on. Empty in the root phase. */
  get args() {
    return this.#args.map(([key]) => key);
  }

  get #args() {
    return this.#wire.passThroughArgs.filter(([key]) => key !== TRIGGERS);
  }

  /** Returns the argument that the previous phase passed under this key. Fails fatally if it is missing. */
  arg(key) {
    check('arg', arguments, { key: a.string });
    const found = this.argJson(key);
    if (!found) {
      throw new HandlerError(missing('the previous phase', 'argument', key, this.#args), { fatal: true });
    }
    return found.value;
  }

  /** Returns the argument that the previous phase passed under this key, as text, or `undefined`. */
  argJson(key) {
    check('argJson', arguments, { key: a.string });
    return find(this.#wire.passThroughArgs, key);
  }

  /** In a machine: the state that the previous entry of this handler stored, if there was one. */
  get last() {
    const { last } = this.#wire;
    return last && new State(last);
  }

  /**
   * In a machine: returns the result of the request with this name from the previous entry.
   *
   * Returns `undefined` in the first entry, if the request was not sent, or if the host no longer has the result. In that case, send the
   * request again.
   */
  answer(name) {
    check('answer', arguments, { name: a.string });
    return this.last?.results.resultOpt(name);
  }

  /**
   * In a machine: returns the results of all requests with this `groupBy` from the previous entry. The list is empty in the cases in which
   * `answer` returns `undefined`.
   */
  answers(key) {
    check('answers', arguments, { key: a.string });
    return this.last?.results.groupOpt(key) ?? [];
  }

  /** In a machine: the notes that this handler stored with `Output.data`, or `undefined`. */
  get notes() {
    return this.last?.data;
  }

  /** In a machine: the paths of the steps that have stored an output. */
  get outputs() {
    return this.#wire.outputs.map(([path]) => path);
  }

  /**
   * In a machine: returns the output that the step at this path stored with `Output.output`. Fails fatally if the step has no output.
   *
   * The path is relative to the flow. Outside a flow, it starts with the phase.
   */
  outputOf(path) {
    check('outputOf', arguments, { path: a.string });
    const found = this.outputJson(path);
    if (!found) {
      throw new HandlerError(missing('earlier steps', 'output', path, this.#wire.outputs), { fatal: true });
    }
    return found.value;
  }

  /** In a machine: returns the output that the step at this path stored, as text, or `undefined`. */
  outputJson(path) {
    check('outputJson', arguments, { path: a.string });
    return find(this.#wire.outputs, path);
  }

  /**
   * In a pipeline: the plan that earlier handlers and this handler have built. Otherwise `undefined`.
   *
   * Its requests and entries are in wire format. You can add them to an output unchanged, or as changed copies. `entry.content.val` holds
   * an entry's object as text. Parse it with `Json`, and create new content with `kubernetes.content`.
   */
  get plan() {
    this.#plan ??= withoutNulls(this.#wire.plan);
    return this.#plan;
  }

  /** Returns the input of a straight-line handler's first round, so that the function sees the same `last` in every round. */
  withoutAnswers() {
    const { last } = this.#wire;
    if (!last?.requestResults.length) {
      return this;
    }
    const requestResults = last.requestResults.filter(([name]) => !name.startsWith('read#') && !name.startsWith('send#'));
    return new Input({ ...this.#wire, last: requestResults.length || last.startTime ? { ...last, requestResults } : undefined });
  }

  /** Returns a copy whose object has this trigger, for `FakeCluster`. */
  withTrigger(trigger) {
    return new Input({ ...this.#wire, passThroughArgs: [...this.#args, [TRIGGERS, text([trigger])]] });
  }

  /**
   * Creates a test input for one object, or for a batch of `objects`.
   *
   * The defaults are the object `{}`, the root phase, the first entry, the first attempt, and the start of 2026. `argsOf` is the output of
   * the previous phase, which supplies the arguments. `planOf` is an output whose requests and set are the plan. Any other property is a
   * field of `Context`.
   */
  static of(facts) {
    check('Input.of', arguments, { facts: FACTS });
    const { object = {}, objects, event = 'modified', results = [], groups = {}, args = {}, argsOf, last, outputs = {}, planOf, trigger, triggers, ...context } = given(facts);
    const watched = (one) => ({ object: text(one), event });
    const causes = triggers ?? (trigger && (objects ?? [object]).map(() => trigger));
    const planned = planOf?.toWire();
    const documents = (values) => Object.entries(values).map(([key, one]) => [key, text(one)]);
    return new Input({
      resourceObject: objects ? { tag: 'batch', val: objects.map(watched) } : { tag: 'one', val: watched(object) },
      requestResults: entries(results, groups),
      passThroughArgs: [...documents(causes ? { ...args, [TRIGGERS]: causes } : args), ...(argsOf?.toWire().passThroughArgs ?? [])],
      last: last?.toWire(),
      outputs: documents(outputs),
      plan: planned && { requests: planned.requests, desired: planned.desired },
      context: Context.wireOf(context),
    });
  }
}

/** Converts a wire value so that absent options are `undefined`, as `request` and `desiredEntry` write them. The host sends `null`. */
function withoutNulls(value) {
  if (Array.isArray(value)) {
    return value.map(withoutNulls);
  }
  if (value === null || typeof value !== 'object' || value instanceof Uint8Array) {
    return value ?? undefined;
  }
  return Object.fromEntries(Object.entries(value).map(([name, one]) => [name, withoutNulls(one)]));
}

function find(documents, key) {
  const found = documents.find(([known]) => known === key);
  return found && new Json(found[1]);
}
