import type { Cause, Context } from './context.js';
import type { DesiredSet } from './desired.js';
import type { Json } from './document.js';
import type { ObjectKey } from './kubernetes.js';
import type { Output } from './output.js';
import type { Requests } from './request.js';
import type { Result } from './result.js';
import type { Results } from './results.js';
import type { State } from './state.js';

/** The reason why an object is in the run. Several changes since the last run count as one `modified`. */
export type WatchEvent = 'added' | 'modified' | 'deleted' | 'resync';

/** The reason for a run. It is the same in all phases, rounds and retries of the run. */
export interface Trigger {
  /** `dependency` includes related objects and members. `resync` is any reason without a kind of its own. */
  readonly kind: 'change' | 'tick' | 'dependency' | 'requeue' | 'resync';
  /** For `tick`: the scheduled time, such as `2026-01-31T08:00:00.000Z`. */
  readonly time?: string;
  /** For `dependency`: the changed object, if the host knows it. Its name is empty if the host knows only the list. */
  readonly object?: ObjectKey;
}

/** An object of the run. */
export class WatchedObject<T = any> {
  private constructor();
  readonly event: WatchEvent;
  readonly object: T;
  /** The object as JSON text, as the watch delivered it. */
  readonly objectJson: Json<T>;
}

/** The plan of a pipeline: requests and a set, as the host sends them. */
export interface Plan {
  readonly requests: Requests;
  readonly desired?: DesiredSet;
}

/** The fields of a test input. */
export interface InputFacts<T = any> {
  /** The object of the run. Default: `{}`. */
  object?: T;
  /** The objects of a batch, in place of one object. */
  objects?: T[];
  /** The event of each object. Default: `modified`. */
  event?: WatchEvent;
  /** The trigger of each object. By default, it follows from the event. */
  trigger?: Trigger;
  /** One trigger for each object of a batch. */
  triggers?: Trigger[];
  parameters?: unknown;
  /** Results of the previous phase. */
  results?: Result[];
  /** Results of the previous phase that share a `groupBy`. */
  groups?: Record<string, Result[]>;
  /** The arguments that the previous phase passed on. */
  args?: Record<string, unknown>;
  /** The output of the previous phase, whose arguments are passed on. */
  argsOf?: Output;
  last?: State;
  /** The outputs of earlier steps of the same flow, by path. */
  outputs?: Record<string, unknown>;
  /** An output whose requests and set are the plan of a pipeline. */
  planOf?: Output;
  cause?: Exclude<Cause['kind'], 'signal' | 'changed'> | { signal: { name: string; data?: unknown } } | { changed: ObjectKey };
  configurator?: string;
  phase?: string;
  node?: string;
  entry?: number;
  attempt?: number;
  now?: string;
  seed?: number;
  runId?: string;
}

/**
 * The input of a handler. The same input must produce the same output. `T` is the object's type.
 *
 * Documents are parsed on access. Names that end in `Json` return the JSON text, which you can pass on unchanged.
 */
export class Input<T = any> {
  private constructor();
  /** Information about this call. */
  readonly context: Context;
  /** True if the run handles a batch. */
  readonly isBatch: boolean;
  /** All objects of the run: the single object, or the objects of the batch. Never empty. */
  readonly objects: WatchedObject<T>[];
  /** The object. For a batch, the first object. */
  readonly object: T;
  /** The object as JSON text, as the watch delivered it. For a batch, the first object. */
  readonly objectJson: Json<T>;
  /** The event that caused the run. For a batch, the event of the first object. */
  readonly event: WatchEvent;
  /** The reason for the run. For a batch, the trigger of the first object. */
  readonly trigger: Trigger;
  /** The trigger for each of `objects`, in their order. */
  readonly triggers: Trigger[];
  /** The latest time of `watch.schedule` that the object has lived through, whatever has started the run. */
  readonly lastTick: string | undefined;
  /** The Configurator's `spec.parameters`, overlaid with the parameters of the node. Missing parameters count as an empty object. */
  readonly parameters: any;
  /** The parameters as text. */
  readonly parametersJson: Json;
  /** The results of the previous phase's requests. Empty in the root phase. */
  readonly results: Results;
  /**
   * Returns the result of the request with this name. Fails fatally if it is missing. The message lists the available results.
   *
   * A request that failed and was dropped has no result, so use `resultOpt` for such requests.
   */
  result<R = any>(name: string): Result<R>;
  /** Returns the result of the request with this name, or `undefined`. */
  resultOpt<R = any>(name: string): Result<R> | undefined;
  /** Returns the results of all requests with this `groupBy`, in the order of the requests. Fails fatally if the group is missing. */
  group<R = any>(key: string): Result<R>[];
  /** Returns the results of all requests with this `groupBy`, or an empty list if no request had it. */
  groupOpt<R = any>(key: string): Result<R>[];
  /** The keys of the arguments that the previous phase passed on. Empty in the root phase. */
  readonly args: string[];
  /** Returns the argument that the previous phase passed under this key. Fails fatally if it is missing. */
  arg<A = any>(key: string): A;
  /** Returns the argument that the previous phase passed under this key, as text, or `undefined`. */
  argJson<A = any>(key: string): Json<A> | undefined;
  /** In a machine: the state that the previous entry of this handler stored, if there was one. */
  readonly last: State | undefined;
  /**
   * In a machine: returns the result of the request with this name from the previous entry.
   *
   * Returns `undefined` in the first entry, if the request was not sent, or if the host no longer has the result. In that case, send the
   * request again.
   */
  answer<R = any>(name: string): Result<R> | undefined;
  /**
   * In a machine: returns the results of all requests with this `groupBy` from the previous entry. The list is empty in the cases in which
   * `answer` returns `undefined`.
   */
  answers<R = any>(key: string): Result<R>[];
  /** In a machine: the notes that this handler stored with `Output.data`, or `undefined`. */
  readonly notes: any;
  /** In a machine: the paths of the steps that have stored an output. */
  readonly outputs: string[];
  /**
   * In a machine: returns the output that the step at this path stored with `Output.output`. Fails fatally if the step has no output.
   *
   * The path is relative to the flow. Outside a flow, it starts with the phase.
   */
  outputOf<O = any>(path: string): O;
  /** In a machine: returns the output that the step at this path stored, as text, or `undefined`. */
  outputJson<O = any>(path: string): Json<O> | undefined;
  /**
   * In a pipeline: the plan that earlier handlers and this handler have built. Otherwise `undefined`.
   *
   * Its requests and entries are in wire format. You can add them to an output unchanged, or as changed copies. `entry.content.val` holds
   * an entry's object as text. Parse it with `Json`, and create new content with `kubernetes.content`.
   */
  readonly plan: Plan | undefined;

  /**
   * An input for a test. The defaults are the object `{}`, the root phase, the first entry, the first attempt, and the start of 2026.
   */
  static of<T = any>(facts?: InputFacts<T>): Input<T>;
}
