import type { ObjectRef } from './kubernetes.js';
import type { BatchErrorStrategy } from './output.js';

/** The action of a request. Create it with `kubernetes`, `configstore`, `secretstore`, `http` or `extension`. */
export interface Operation {
  readonly tag:
    | 'kubernetes'
    | 'config-resource'
    | 'config-app-conf'
    | 'config-basic'
    | 'config-two-layers'
    | 'config-transaction'
    | 'secret'
    | 'http'
    | 'extension';
  readonly val: object;
}

/** The action to take on a failed request: fail the phase, pass the next handler a result with `error` set, or pass no result. */
export type OnError = 'fail' | 'catch-error' | 'drop-error';

/**
 * The condition that a request or an entry must meet before its dependents proceed:
 *
 * - `exists`: the object exists.
 * - `observed`: the object exists, and `status.observedGeneration`, if present, equals its generation. This is the default for requests.
 * - `healthy`: the object is observed, and healthy by the rules of its kind. For example, a Deployment has its replicas, a Job is complete,
 *   or a volume claim is bound.
 * - `expression`: a CEL expression over `object` is true.
 */
export type Readiness = 'exists' | 'observed' | 'healthy' | { expression: string };

/** A readiness condition in wire format. */
export type WireReadiness = { readonly tag: 'exists' | 'observed' | 'healthy' } | { readonly tag: 'expression'; readonly val: string };

/** The options that every request has. */
export interface RequestOptions {
  /**
   * The phase does not wait for the request, and the host retries it until a later request for the same target replaces it. Only for
   * requests that change something.
   */
  declarative?: boolean;
  /** The results of all requests with this key arrive together. */
  groupBy?: string;
  /** The host is not ready until this request has succeeded for every object that existed at startup. */
  bootstrapDep?: boolean;
  /** In a batch, the object that the request is for. A failure then affects only that object. */
  of?: ObjectRef;
  /**
   * The action to take if the request fails. By default, the phase fails. With `groupBy`, the output's strategy applies by default.
   * An outage of a server is neither caught nor dropped. The run waits instead.
   */
  onError?: OnError;
  /** The requests with these names must be ready first. Only with `Output.graph`, and in `preTerminate` of a `desiredSet`. */
  dependsOn?: string[];
  /** The condition under which dependent requests may proceed. Allowed only on requests that support `dependsOn`. */
  readyWhen?: Readiness;
  /** The request is never sent twice, even if the response was lost. Refused in a chain. */
  once?: boolean;
  /** The timeout for one attempt, in milliseconds. Default: 30 s, or 5 min for an HTTP write. */
  timeout?: number;
  /**
   * The namespace that selects the partition of the config store or the secret store. A Configurator may name only its own namespace. A
   * ClusterConfigurator may name the namespaces that a rule of its capabilities lists. Default: the Configurator's own partition.
   */
  partition?: string;
}

/** A request in wire format. */
export interface Request {
  readonly requestName: string;
  readonly isDeclarative: boolean;
  readonly groupBy?: string;
  readonly bootstrapDep: boolean;
  readonly of?: ObjectRef;
  readonly onError?: OnError;
  readonly dependsOn: string[];
  readonly readyWhen?: WireReadiness;
  readonly once: boolean;
  readonly timeout?: number;
  readonly partition?: string;
  readonly operation: Operation;
}

/** Requests and their strategies, as the host sends them. */
export interface Requests {
  readonly executeStrategy?: 'serial' | 'parallel' | 'graph';
  readonly resourceRequests: Request[];
  readonly batchErrorStrategy?: BatchErrorStrategy;
}

/** Creates a request with this name, which also names its result. The name must be unique within the output. */
export function request(name: string, operation: Operation, options?: RequestOptions): Request;
