import type { Operation } from './request.js';

/**
 * Values by name, or name-value pairs, in which a name may repeat.
 *
 * The header `host` is refused, because the URL determines it. `content-length` must match the body. The host adds an `Idempotency-Key`
 * header unless the request has one. The key is the same on every attempt, even after the host restarts.
 */
export interface Headers {
  headers?: Record<string, string> | Iterable<readonly [string, string]>;
}

/** A string body is sent as UTF-8. */
export interface Body {
  body?: string | Uint8Array;
  /** Set it for a write that may take effect twice. It gets no key, and a retry sends it again. */
  repeatable?: boolean;
  /** False for a request that only reads, such as a query by POST. True for a GET that changes something. */
  writes?: boolean;
}

/** Creates a request with any method, written in upper case. The URL must not contain credentials. */
export function send(method: string, url: string, options?: Headers & Body): Operation;
/** Creates a GET request. */
export function get(url: string, options?: Headers & Pick<Body, 'writes'>): Operation;
/** Creates a POST request. */
export function post(url: string, options?: Headers & Body): Operation;
/**
 * Returns the URL that requests a link through a named endpoint. A relative link must come from a response's `link`. The host refuses it unless
 * it is at or below the endpoint's base URL.
 */
export function follow(endpoint: string, link: string): string;
