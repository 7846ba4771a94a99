// Requests to HTTP endpoints.
//
// Any response counts as a success, regardless of its status. Only a transport error is a fault. The host does not follow redirects. It
// refuses non-public addresses unless its operator lists the name.

/**
 * Creates a request with any method, written in upper case. The URL must not contain credentials. A string body is sent as UTF-8.
 *
 * The header `host` is refused, because the URL determines it. `content-length` must match the body. The host adds an `Idempotency-Key`
 * header unless the request has one. The key is the same on every attempt, even after the host restarts. `headers` are values by name, or
 * name-value pairs, in which a name may repeat.
 */
export function send(method, url, { headers = {}, body, repeatable = false, writes = false } = {}) {
  const sent = typeof body === 'string' ? new TextEncoder().encode(body) : body;
  const pairs = Symbol.iterator in headers ? [...headers] : Object.entries(headers);
  if (repeatable || writes) {
    pairs.push(['configurator-repeatable', String(!writes)]);
  }
  return { tag: 'http', val: { method, url, headers: pairs, body: sent } };
}

/** Creates a GET request. */
export function get(url, { headers, writes } = {}) {
  return send('GET', url, { headers, writes });
}

/** Creates a POST request. */
export function post(url, { headers, body, repeatable = false } = {}) {
  return send('POST', url, { headers, body, repeatable });
}

/** Returns the URL that requests a link through a named endpoint. */
export function follow(endpoint, link) {
  return `endpoint://${endpoint}@${link}`;
}
