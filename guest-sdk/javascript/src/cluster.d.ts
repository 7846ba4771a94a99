import type { Kind, ServerVersion } from './discovery.js';
import type { Headers } from './http.js';
import type { Input, Trigger } from './input.js';
import type { PatchType, Resource } from './kubernetes.js';
import type { Output } from './output.js';
import type { ExecOptions, ExecOutput, Log, LogOptions } from './pods.js';
import type { Operation, Request, RequestOptions } from './request.js';
import type { HttpResponse, Result } from './result.js';
import type { Review } from './reviews.js';

/** A parsed document whose type you have not named. */
export type Untyped = ReturnType<typeof JSON.parse>;

/**
 * The access of a straight-line handler to Kubernetes, the stores and HTTP endpoints. No method needs `await`.
 *
 * A method without an answer *suspends* the call with an exception. The host then executes the request and calls the function again from
 * its start. If you catch the exception, the SDK discards the function's result.
 */
export class Cluster {
  protected constructor(input: Input, answerTo?: (request: Request) => Result | undefined);
  /** The input of the call, with the parameters and the time. */
  readonly input: Input;
  /** The time of the run. It is the same in every round. */
  readonly now: Date;
  /** The Configurator's `spec.parameters`. */
  readonly parameters: Untyped;
  /** The reason for the run. */
  readonly trigger: Trigger;
  /** The latest time of `watch.schedule` that the object has lived through, whatever has started the run. */
  readonly lastTick: string | undefined;
  /** The requests of `send` so far, for tests. */
  readonly sent: Request[];
  /** The requests of `patch` so far, for tests. */
  readonly patches: Request[];
  /** Returns an object, or `undefined` if it does not exist. */
  get<T = Untyped>(kind: Resource, namespace: string, name: string, options?: Parameters<Resource['get']>[2]): T | undefined;
  /** Returns the objects of a namespace, or of the whole cluster, that match the selectors. */
  list<T = Untyped>(kind: Resource, namespace?: string, options?: Parameters<Resource['list']>[1]): T[];
  /** Returns the object of an entry of the desired set as the host last saw it, or `undefined`. */
  member<T = Untyped>(entry: string): T | undefined;
  /** Returns the value of a basic key of the config store, or `undefined`. */
  config(key: string, options?: RequestOptions): string | undefined;
  /** Returns the value of a secret of the secret store, or `undefined`. */
  secret<T = Untyped>(name: string, options?: RequestOptions): T | undefined;
  /** Returns the response to a GET request, whatever its status. */
  fetch(url: string, options?: Headers): HttpResponse;
  /** Returns the log of a container, or `undefined` if the Pod does not exist. */
  logs(namespace: string, pod: string, options?: LogOptions): Log | undefined;
  /** Returns all served kinds, in each of their versions. */
  kinds(): Kind[];
  /** Returns the version of the API server. */
  serverVersion(): ServerVersion;
  /** Returns the result of any read. */
  read<T = Untyped>(operation: Operation, options?: RequestOptions): Result<T>;
  /** Returns the results of reads that the host executes together. */
  readAll<T = Untyped>(operations: Iterable<Operation>, options?: RequestOptions): Result<T>[];
  /**
   * Executes a write now, and returns its result. The name must be unique within the function. A later run sends the write again, so check
   * first whether it is needed.
   */
  send<T = Untyped>(name: string, operation: Operation, options?: RequestOptions): Result<T>;
  /**
   * Patches the watched object, or one that the function has read. In a merge patch, which is the default, `null` removes a field.
   *
   * The host sends the patch when the function has returned. It applies only to the version that was read.
   */
  patch(object: object, patch: unknown, options?: { patchType?: PatchType }): void;
  /** Runs a command with `send`. Without `name`, the SDK numbers the commands of each Pod, so they must have the same order in every round. */
  exec(namespace: string, pod: string, command: readonly string[], options?: ExecOptions & RequestOptions & { name?: string }): ExecOutput;
  /** Asks for a review with `send`. Without `name`, the SDK numbers the reviews of each kind, as in `exec`. */
  review(kind: Resource, spec?: object, options?: RequestOptions & { name?: string; namespace?: string }): Review;
}

/** Turns a function of an object and a `Cluster` into a handler. The function may return nothing, and may be `async`. */
export function reconciler<T = Untyped>(run: (object: T, cluster: Cluster) => Output | void): (input: Input<T>) => Output;
export function reconciler<T = Untyped>(run: (object: T, cluster: Cluster) => Promise<Output | void>): (input: Input<T>) => Promise<Output>;

/** Returns the read of a member, for `Cluster.readAll`. */
export function member(entry: string): Operation;
