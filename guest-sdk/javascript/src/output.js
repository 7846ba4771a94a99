import * as a from './checks.js';
import { check, given } from './checks.js';
import * as contract from './contract.js';
import { text } from './document.js';
import { HandlerError, milliseconds } from './error.js';

const REQUESTS = a.listOf(contract.request);
const STATUS = a.optionsOf({ of: contract.objectRef });
const EVENT = a.optionsOf({ type: a.oneOf('normal', 'warning'), of: contract.objectRef });
const WAKE = a.optionsOf({ after: a.duration, signals: a.strings, objects: a.listOf(contract.objectKey) });

const isEventType = (word) => typeof word === 'string' && ['normal', 'warning'].includes(word.toLowerCase());

/**
 * The output of a handler: requests and related data. Each method returns the output itself, so you can chain calls.
 *
 * If an output uses an unsupported feature, the host executes none of it, and the run fails. In a chain, the host refuses `again()`, `wait`
 * and `nextPhase`. In a machine, it refuses `desired` from a node with `once`, and from all but one of several parallel nodes. Outside a
 * pipeline, it refuses `stop`, `removeFromPlan` and `read`. With a delay, `again` requeues the object of a chain. In a chain, the host
 * ignores `data`, `output`, `details` and `progress`.
 */
export class Output {
  #wire;

  constructor(...requests) {
    check('Output', [requests], { requests: REQUESTS });
    this.#wire = {
      requests: { executeStrategy: undefined, resourceRequests: requests, batchErrorStrategy: undefined },
      passThroughArgs: [],
      outcome: { tag: 'done' },
      next: undefined,
      statuses: [],
      data: undefined,
      events: [],
      progress: undefined,
      output: undefined,
      details: undefined,
      desired: undefined,
      removeFromPlan: [],
      reads: [],
    };
  }

  /** The requests. Each name must be unique within the output and must differ from every `groupBy`. */
  get requests() {
    return this.#wire.requests.resourceRequests;
  }

  /** Adds requests. */
  request(...requests) {
    check('request', [requests], { requests: REQUESTS });
    this.requests.push(...requests);
    return this;
  }

  /** Sends the requests in order. The first uncaught failure stops the rest. */
  serial() {
    check('serial', arguments, {});
    return this.#execute('serial');
  }

  /** Sends the requests in parallel. This is the default. */
  parallel() {
    check('parallel', arguments, {});
    return this.#execute('parallel');
  }

  /** Sends each request when its dependencies are ready. */
  graph() {
    check('graph', arguments, {});
    return this.#execute('graph');
  }

  #execute(strategy) {
    this.#wire.requests.executeStrategy = strategy;
    return this;
  }

  /** Sets how the host handles failed requests that have a `groupBy` and no `onError`: `catch-error`, the default, or `drop-error`. */
  batchErrorStrategy(strategy) {
    check('batchErrorStrategy', arguments, { strategy: a.optional(a.oneOf('catch-error', 'drop-error')) });
    this.#wire.requests.batchErrorStrategy = strategy;
    return this;
  }

  /** Passes a document to the next phase, which reads it with `Input.arg`. */
  pass(key, value) {
    check('pass', arguments, { key: a.string, value: a.document });
    this.#wire.passThroughArgs.push([key, text(value)]);
    return this;
  }

  /** Merges this document into the object's status by server-side apply, at the end of the run. In a batch, `of` names the object. */
  status(status, options) {
    check('status', arguments, { status: a.document, options: STATUS });
    const { of } = given(options);
    this.#wire.statuses.push({ of, status: text(status) });
    return this;
  }

  /**
   * Adds a Kubernetes Event about the object. The host publishes it once the requests of this phase have succeeded. In a batch, `of` names
   * the object.
   */
  event(reason, message, options) {
    // Go's SDK and client-go take the type first.
    if (isEventType(reason) && options != null && !a.isRecord(options)) {
      return this.event(message, String(options), { type: reason.toLowerCase() });
    }
    check('event', arguments, { reason: a.string, message: a.string, options: EVENT });
    const { type = 'normal', of } = given(options);
    this.#wire.events.push({ of, eventType: type, reason, message });
    return this;
  }

  /** Stores the handler's own notes, which its next entry receives as `Input.notes`. */
  data(data) {
    check('data', arguments, { data: a.document });
    this.#wire.data = text(data);
    return this;
  }

  /** Stores a value for later steps of the same flow, which read it with `Input.outputOf`. */
  output(output) {
    check('output', arguments, { output: a.document });
    this.#wire.output = text(output);
    return this;
  }

  /** Sets the details that the view `object-detail` displays. */
  details(details) {
    check('details', arguments, { details: a.document });
    this.#wire.details = text(details);
    return this;
  }

  /** Reports the handler's progress, from 0 to 100 percent. */
  progress(percent, message) {
    check('progress', arguments, { percent: a.number, message: a.string });
    this.#wire.progress = { percent: Math.max(0, Math.min(100, Math.trunc(percent))), message };
    return this;
  }

  /** Requeues the object after this many milliseconds. In a machine: enters this handler again, with the results of the requests. */
  again(after) {
    check('again', arguments, { after: a.optional(a.duration) });
    this.#wire.outcome = { tag: 'again', val: milliseconds(after) };
    return this;
  }

  /** In a machine: waits without occupying memory in the host. The host enters this handler again at the first of these events. */
  wait(wake) {
    check('wait', arguments, { wake: WAKE });
    const { after, signals = [], objects = [] } = given(wake);
    this.#wire.outcome = { tag: 'wait', val: { after: milliseconds(after), signals, objects } };
    return this;
  }

  /**
   * Fails like throwing the error, but keeps statuses, events, data and progress. Requests and reads are dropped, because the contract
   * allows none in a failed output.
   */
  failed(error) {
    check('failed', arguments, { error: a.is('a HandlerError', (one) => one instanceof HandlerError) });
    this.requests.length = 0;
    this.#wire.reads.length = 0;
    this.#wire.outcome = { tag: 'failed', val: error.toWire() };
    return this;
  }

  /** Stops a pipeline. The host skips the remaining handlers. */
  stop() {
    check('stop', arguments, {});
    this.#wire.outcome = { tag: 'stop' };
    return this;
  }

  /** In a machine: moves to this phase, regardless of the transitions. */
  nextPhase(phase) {
    check('nextPhase', arguments, { phase: a.optional(a.string) });
    this.#wire.next = phase;
    return this;
  }

  /**
   * Sets the complete desired set of the owner. The host deletes members that the set omits. In a pipeline, the entries are added to the
   * plan.
   *
   * Takes a `desiredSet`, or the set of `Input.plan`.
   */
  desired(desired) {
    check('desired', arguments, { desired: a.optional(contract.set) });
    this.#wire.desired = desired;
    return this;
  }

  /** In a pipeline: removes from the plan the requests and entries with these names. */
  removeFromPlan(...names) {
    check('removeFromPlan', [names], { names: a.strings });
    this.#wire.removeFromPlan.push(...names);
    return this;
  }

  /** In a pipeline: adds read-only requests. The host enters this handler again with the results, which `Input.answer` returns. */
  read(...requests) {
    check('read', [requests], { requests: REQUESTS });
    this.#wire.reads.push(...requests);
    return this.again();
  }

  /** Converts to the wire format, with every field. Useful in tests. */
  toWire() {
    // A handler can change this list without a method.
    check('Output', [this.requests], { requests: REQUESTS });
    return this.#wire;
  }
}
