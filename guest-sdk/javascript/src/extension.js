// Requests to sinks that you add when you embed the host.
//
//   const address = new Extension('dns').requestWith('upsert', 'example.org/www', { a: '192.0.2.1' });
//   return new Output(request('address', address));

import * as a from './checks.js';
import { check } from './checks.js';
import { text } from './document.js';

/** An extension, identified by name. A host without the extension refuses its requests with `unsupported-resource-operation`. */
export class Extension {
  #name;

  constructor(name) {
    check('Extension', arguments, { name: a.string });
    this.#name = name;
  }

  /** Applies a verb of the extension to this target. */
  request(verb, target) {
    check('request', arguments, { verb: a.string, target: a.string });
    return this.#operation(verb, target);
  }

  /** Applies a verb to this target, with a body. */
  requestWith(verb, target, body) {
    check('requestWith', arguments, { verb: a.string, target: a.string, body: a.document });
    return this.#operation(verb, target, text(body));
  }

  #operation(verb, target, body) {
    return { tag: 'extension', val: { extension: this.#name, verb, target, body } };
  }
}
