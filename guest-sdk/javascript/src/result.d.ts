import type { Json } from './document.js';

/** The server that a request goes to. */
export type RequestSink = 'kubernetes' | 'configstore' | 'secretstore' | 'http' | 'extension';

/** The kind of a failure. All sinks use the same kinds. */
export type ErrorKind =
  | 'retry-exceed-limit'
  | 'resource-generic'
  | 'resource-not-found'
  | 'resource-conflict'
  | 'resource-mutation'
  | 'resource-permission'
  | 'unsupported-resource-operation'
  | 'api-server-unavailable'
  | 'configstore-unavailable'
  | 'secretstore-unavailable'
  | 'http-unavailable'
  | 'extension-unavailable'
  | 'outcome-unknown'
  | 'not-sent';

/** The reason why a request failed. */
export interface RequestError {
  kind: ErrorKind;
  message: string;
  /** True if a retry may help. */
  retryable: boolean;
  /** The server's HTTP status or gRPC code, if there is one. */
  status?: number;
}

/** The response of an HTTP endpoint. */
export class HttpResponse {
  private constructor();
  /** The HTTP status code, which can be any status. */
  readonly status: number;
  /** Names are in lower case. */
  readonly headers: [string, string][];
  readonly body: Uint8Array;
  /** Returns the value of the header with this name. */
  header(name: string): string | undefined;
  /** Returns the first link of the `Link` headers with this relation, such as `next`. See also `http.follow`. */
  link(relation: string): string | undefined;
  /** The body as text. */
  text(): string;
  /** Parses the body. Invalid JSON is a fatal error, unless the status is 408, 429 or 5xx. */
  json<T = any>(): T;
}

/** The response to a request, or the request's failure. */
export class Result<T = any> {
  private constructor();
  /** The name of the request. It distinguishes the results of a group. */
  readonly name: string;
  readonly sink: RequestSink;
  /** True if the request was declarative, so that the phase did not wait for it. */
  readonly isDeclarative: boolean;
  /** The time at which the request was made. */
  readonly created: string;
  /** The time at which the request finished, or `undefined` for a pending declarative request. */
  readonly finished: string | undefined;
  /** The caught failure of the request, if any. */
  readonly error: RequestError | undefined;
  /** Returns this result. Throws an error with the request's name if it failed. The error is fatal unless a retry may help. */
  succeeded(): this;
  /**
   * Returns the first document of the response. Throws like `succeeded`, or with a fatal error if the response has no document. See also
   * `found`. If the host has withheld the content because no rule grants `get`, reading that content throws.
   */
  readonly object: T;
  /** Returns the first document of the response as text. Throws like `object`. */
  readonly objectJson: Json<T>;
  /** Returns all documents of the response: one for each item of a list. Throws like `succeeded`. */
  readonly objects: T[];
  /** Returns all documents of the response as text. Throws like `succeeded`. */
  readonly objectsJson: Json<T>[];
  /** Returns the first document, or `undefined` if the object does not exist. Throws like `succeeded` for any other failure. */
  readonly found: T | undefined;
  /** Returns the HTTP response, also that of a refused write whose error you catch. Without one, throws like `succeeded`. */
  readonly response: HttpResponse;

  /** Creates a test result for a request that succeeded. */
  static answered<T>(name: string, objects?: T[], options?: { sink?: RequestSink }): Result<T>;
  /**
   * Creates a test result for an HTTP request. A body that is not bytes is written as JSON. Pass headers by name, or as pairs if a name
   * repeats.
   */
  static responded(name: string, status: number, body?: unknown, headers?: Record<string, string> | Iterable<[string, string]>): Result;
  /** Creates a test result for a request that failed and was caught. */
  static failed(name: string, kind: ErrorKind, message?: string, options?: { sink?: RequestSink; status?: number }): Result;
}
