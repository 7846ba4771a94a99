import type { DesiredSet } from './desired.js';
import type { HandlerError } from './error.js';
import type { ObjectKey, ObjectRef } from './kubernetes.js';
import type { Request } from './request.js';

/** The policy for failed requests in groups. */
export type BatchErrorStrategy = 'catch-error' | 'drop-error';

/** The type of a Kubernetes Event. */
export type EventType = 'normal' | 'warning';

/**
 * The output of a handler: requests and related data. Each method returns the output itself, so you can chain calls.
 *
 * If an output uses an unsupported feature, the host executes none of it, and the run fails. In a chain, the host refuses `again()`, `wait`
 * and `nextPhase`. In a machine, it refuses `desired` from a node with `once`, and from all but one of several parallel nodes. Outside a
 * pipeline, it refuses `stop`, `removeFromPlan` and `read`. With a delay, `again` requeues the object of a chain. In a chain, the host
 * ignores `data`, `output`, `details` and `progress`.
 */
export class Output {
  constructor(...requests: Request[]);
  /** The requests. Each name must be unique within the output and must differ from every `groupBy`. */
  readonly requests: Request[];
  /** Adds requests. */
  request(...requests: Request[]): this;
  /** Sends the requests in order. The first uncaught failure stops the rest. */
  serial(): this;
  /** Sends the requests in parallel. This is the default. */
  parallel(): this;
  /** Sends each request when its dependencies are ready. */
  graph(): this;
  /** Sets how the host handles failed requests that have a `groupBy` and no `onError`. Default: the failures are caught. */
  batchErrorStrategy(strategy: BatchErrorStrategy): this;
  /** Passes a document to the next phase, which reads it with `Input.arg`. */
  pass(key: string, value: unknown): this;
  /** Merges this document into the object's status by server-side apply, at the end of the run. In a batch, `of` names the object. */
  status(status: unknown, options?: { of?: ObjectRef }): this;
  /**
   * Adds a Kubernetes Event about the object. The host publishes it once the requests of this phase have succeeded. In a batch, `of` names
   * the object.
   */
  event(reason: string, message: string, options?: { type?: EventType; of?: ObjectRef }): this;
  /** Stores the handler's own notes, which its next entry receives as `Input.notes`. */
  data(data: unknown): this;
  /** Stores a value for later steps of the same flow, which read it with `Input.outputOf`. */
  output(output: unknown): this;
  /** Sets the details that the view `object-detail` displays. */
  details(details: unknown): this;
  /** Reports the handler's progress, from 0 to 100 percent. */
  progress(percent: number, message: string): this;
  /** Requeues the object after this many milliseconds. In a machine: enters this handler again, with the results of the requests. */
  again(after?: number): this;
  /** In a machine: waits without occupying memory in the host. The host enters this handler again at the first of these events. */
  wait(wake?: { after?: number; signals?: string[]; objects?: ObjectKey[] }): this;
  /**
   * Fails like throwing the error, but keeps statuses, events, data and progress. Requests and reads are dropped, because the contract
   * allows none in a failed output.
   */
  failed(error: HandlerError): this;
  /** Stops a pipeline. The host skips the remaining handlers. */
  stop(): this;
  /** In a machine: moves to this phase, regardless of the transitions. */
  nextPhase(phase: string): this;
  /**
   * Sets the complete desired set of the owner. The host deletes members that the set omits. In a pipeline, the entries are added to the
   * plan.
   *
   * Takes a `desiredSet`, or the set of `Input.plan`.
   */
  desired(desired: DesiredSet): this;
  /** In a pipeline: removes from the plan the requests and entries with these names. */
  removeFromPlan(...names: string[]): this;
  /** In a pipeline: adds read-only requests. The host enters this handler again with the results, which `Input.answer` returns. */
  read(...requests: Request[]): this;
  /** Converts to the wire format, with every field. Useful in tests. */
  toWire(): any;
}
