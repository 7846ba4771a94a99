// Requests to HTTP endpoints.
//
// Any response counts as a success, regardless of its status. Only a transport error is a fault. The host does not follow redirects. It
// refuses non-public addresses unless its operator lists the name.

import * as a from './checks.js';
import { check, given } from './checks.js';
import * as contract from './contract.js';

const GET = a.optionsOf({ headers: contract.headers, writes: a.boolean });
const SEND = a.optionsOf({ headers: contract.headers, body: a.bytesOrString, repeatable: a.boolean, writes: a.boolean });

/**
 * Creates a request with any method, written in upper case. The URL must not contain credentials. A string body is sent as UTF-8.
 *
 * The header `host` is refused, because the URL determines it. `content-length` must match the body. The host adds an `Idempotency-Key`
 * header unless the request has one. The key is the same on every attempt, even after the host restarts. `headers` are values by name, or
 * name-value pairs, in which a name may repeat.
 */
export function send(method, url, options) {
  check('http.send', arguments, { method: a.string, url: a.string, options: SEND });
  const { headers = {}, body, repeatable = false, writes = false } = given(options);
  const sent = typeof body === 'string' ? new TextEncoder().encode(body) : body;
  const pairs = Symbol.iterator in headers ? [...headers] : Object.entries(headers);
  if (repeatable || writes) {
    pairs.push(['configurator-repeatable', String(!writes)]);
  }
  return { tag: 'http', val: { method, url, headers: pairs, body: sent } };
}

/** Creates a GET request. */
export function get(url, options) {
  check('http.get', arguments, { url: a.string, options: GET });
  return send('GET', url, options);
}

/** Creates a POST request. */
export function post(url, options) {
  check('http.post', arguments, { url: a.string, options: SEND });
  return send('POST', url, options);
}

/** Returns the URL that requests a link through a named endpoint. */
export function follow(endpoint, link) {
  check('http.follow', arguments, { endpoint: a.string, link: a.string });
  return `endpoint://${endpoint}@${link}`;
}
