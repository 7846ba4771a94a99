// Requests to HTTP endpoints.
//
// A write fails unless the server responds with 2xx, a POST with 303, or a DELETE with 404 or 410. A read returns any status.
// The host does not follow redirects. It refuses non-public addresses unless its operator lists the name.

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
  const { headers = {}, body, repeatable = false, writes } = given(options);
  const sent = typeof body === 'string' ? new TextEncoder().encode(body) : body;
  const pairs = Symbol.iterator in headers ? [...headers] : Object.entries(headers);
  if (writes !== undefined) {
    pairs.push(['configurator-repeatable', writes ? 'false' : 'read']);
  } else if (repeatable) {
    pairs.push(['configurator-repeatable', 'true']);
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
