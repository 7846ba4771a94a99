import * as a from './checks.js';
import { check, given } from './checks.js';
import * as contract from './contract.js';
import { text } from './document.js';
import { HandlerError } from './error.js';
import { guardedJson, guardWithheld } from './withheld.js';

/** The response of an HTTP endpoint. */
export class HttpResponse {
  constructor({ status, headers, body }) {
    Object.assign(this, { status, headers, body });
  }

  /** Returns the value of the header with this name. */
  header(name) {
    check('header', arguments, { name: a.string });
    return this.headers.find(([known]) => known === name.toLowerCase())?.[1];
  }

  /** Returns the first link of the `Link` headers with this relation, such as `next`. See also `http.follow`. */
  link(relation) {
    check('link', arguments, { relation: a.string });
    const links = this.headers.flatMap(([name, value]) => (name === 'link' ? [value] : [])).join();
    let target;
    for (const part of links.match(/(?:<[^>]*>?|"(?:[^"\\]|\\.)*"?|[^,;])+/g) ?? []) {
      const relations = part.toLowerCase().match(/^\s*rel\s*=(.*)/)?.[1].split(/["\s]/);
      if (target !== undefined && relations?.includes(relation.toLowerCase())) {
        return target;
      }
      target = relations ? undefined : (part.match(/^\s*<([^>]*)/)?.[1] ?? target);
    }
    return undefined;
  }

  /** The body as text. */
  text() {
    return new TextDecoder().decode(this.body);
  }

  /** Parses the body. Invalid JSON is a fatal error, unless the status is 408, 429 or 5xx. */
  json() {
    try {
      return JSON.parse(new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(this.body));
    } catch {
      if (this.status === 408 || this.status === 429 || this.status >= 500) {
        throw new HandlerError(`the endpoint responded with the status ${this.status}, and without the expected JSON`);
      }
      throw new HandlerError('the response body is not valid JSON', { fatal: true });
    }
  }
}

/** The response to a request, or the request's failure. */
export class Result {
  #result;
  #objects;

  constructor(result) {
    this.#result = result;
  }

  /** The name of the request. It distinguishes the results of a group. */
  get name() {
    return this.#result.requestName;
  }

  /** The server that the request went to. */
  get sink() {
    return this.#result.requestSink;
  }

  /** True if the request was declarative, so that the phase did not wait for it. */
  get isDeclarative() {
    return this.#result.isDeclarative;
  }

  /** The time at which the request was made. */
  get created() {
    return this.#result.createdTimestamp;
  }

  /** The time at which the request finished, or `undefined` for a pending declarative request. */
  get finished() {
    // The host sends `null` for an option that is absent.
    return this.#result.finishedTimestamp ?? undefined;
  }

  /** The caught failure of the request, if any, with `kind`, `message`, `retryable` and `status`. */
  get error() {
    const { error } = this.#result;
    return error ? { ...error, status: error.status ?? undefined } : undefined;
  }

  /** Returns this result. Throws an error with the request's name if it failed. The error is fatal unless a retry may help. */
  succeeded() {
    const { error } = this.#result;
    if (error) {
      throw new HandlerError(`the request \`${this.name}\` failed: ${error.message}`, { fatal: !error.retryable });
    }
    return this;
  }

  /**
   * Returns the first document of the response. Throws like `succeeded`, or with a fatal error if the response has no document. See also
   * `found`.
   */
  get object() {
    this.objectJson;
    return this.objects[0];
  }

  /** Returns the first document of the response as text. Throws like `object`. */
  get objectJson() {
    const [first] = this.objectsJson;
    if (!first) {
      throw new HandlerError(`the result \`${this.name}\` has no object`, { fatal: true });
    }
    return first;
  }

  /** Returns all documents of the response: one for each item of a list. Throws like `succeeded`. */
  get objects() {
    this.#objects ??= this.succeeded().#result.queryObjects.map((one) => guardWithheld(this, JSON.parse(one)));
    return this.#objects;
  }

  /** Returns all documents of the response as text. Throws like `succeeded`. */
  get objectsJson() {
    this.succeeded();
    return this.#result.queryObjects.map((one) => guardedJson(this, one));
  }

  /** Returns the first document, or `undefined` if the object does not exist. Throws like `succeeded` for any other failure. */
  get found() {
    return this.error?.kind === 'resource-not-found' ? undefined : this.objects[0];
  }

  /**
   * Returns the HTTP response, also that of a refused write whose error you catch. Without one, throws like `succeeded`, or with a fatal
   * error if this was not an HTTP request.
   */
  get response() {
    const { httpResponse } = this.#result;
    if (!httpResponse) {
      this.succeeded();
      throw new HandlerError(`the result \`${this.name}\` is not the result of an HTTP request`, { fatal: true });
    }
    return new HttpResponse(httpResponse);
  }

  /** Creates a test result for a request that succeeded. */
  static answered(name, objects = [], options) {
    check('Result.answered', arguments, { name: a.string, objects: a.optional(a.listOf(a.document)), options: a.optionsOf({ sink: SINK }) });
    const { sink = 'kubernetes' } = given(options);
    return new Result(wireResult(name, sink, { queryObjects: objects.map(text) }));
  }

  /**
   * Creates a test result for an HTTP request. A body that is not bytes is written as JSON. Pass headers by name, or as pairs if a name
   * repeats.
   */
  static responded(name, status, body, headers = {}) {
    check('Result.responded', arguments, { name: a.string, status: a.count, body: BODY, headers: a.optional(contract.headers) });
    const bytes = body instanceof Uint8Array ? body : new TextEncoder().encode(body === undefined ? '' : text(body));
    const httpResponse = { status, headers: Symbol.iterator in headers ? [...headers] : Object.entries(headers), body: bytes };
    return new Result(wireResult(name, 'http', { httpResponse }));
  }

  /** Creates a test result for a request that failed and was caught. */
  static failed(name, kind, message = '', options) {
    check('Result.failed', arguments, { name: a.string, kind: KIND, message: a.optional(a.string), options: FAILED });
    const { sink = 'kubernetes', status } = given(options);
    return new Result(wireResult(name, sink, { error: { kind, message, retryable: RETRYABLE.has(kind), status } }));
  }

  /** Converts to the wire format. */
  toWire() {
    return this.#result;
  }
}

function wireResult(requestName, requestSink, fields) {
  const now = '2026-01-01T00:00:00.000Z';
  return {
    requestName,
    requestSink,
    isDeclarative: false,
    queryObjects: [],
    createdTimestamp: now,
    finishedTimestamp: now,
    error: undefined,
    httpResponse: undefined,
    ...fields,
  };
}

const SINK = a.oneOf('kubernetes', 'configstore', 'secretstore', 'http', 'extension');
const FAILED = a.optionsOf({ sink: SINK, status: a.count });
const BODY = (body) => (body === undefined || body instanceof Uint8Array ? undefined : a.document(body));

/** The error kinds that the contract defines as retryable. */
const RETRYABLE = new Set([
  'resource-not-found',
  'resource-conflict',
  'resource-mutation',
  'api-server-unavailable',
  'configstore-unavailable',
  'secretstore-unavailable',
  'http-unavailable',
  'extension-unavailable',
]);

const FINAL = ['retry-exceed-limit', 'resource-generic', 'resource-permission', 'unsupported-resource-operation', 'outcome-unknown', 'not-sent'];
const KIND = a.oneOf(...RETRYABLE, ...FINAL);
