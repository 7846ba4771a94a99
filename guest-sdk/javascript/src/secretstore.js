// Requests to the secret store, and secrets as entries of a set.

import * as a from './checks.js';
import { check, given } from './checks.js';
import { text } from './document.js';

const PARTITION = a.optionsOf({ partition: a.string });

/** A secret, identified by name. */
export class Secret {
  #name;

  constructor(name) {
    check('Secret', arguments, { name: a.string });
    this.#name = name;
  }

  /**
   * Reads the secret: `{"name", "version", "value"}`.
   *
   * Keep the value out of log lines, Events and statuses. The host redacts it there as a second line of defense.
   */
  get() {
    check('get', arguments, {});
    return this.#operation('get');
  }

  /** Creates the secret with a value that the host generates. The request also succeeds if it exists. */
  create() {
    check('create', arguments, {});
    return this.#operation('create');
  }

  /** Creates the secret with this value. If the secret exists, the request succeeds and the secret keeps its value. */
  createWith(value) {
    check('createWith', arguments, { value: a.document });
    return this.#operation('create', text(value));
  }

  /**
   * Replaces this version with a value that the host generates. Use version 0 for an absent secret.
   *
   * A different stored version is a conflict.
   */
  update(version) {
    check('update', arguments, { version: a.count });
    return this.#operation('update', undefined, version);
  }

  /**
   * Replaces this version with this value. Use version 0 for an absent secret.
   *
   * A different stored version is a conflict, unless it already has this value.
   */
  updateWith(version, value) {
    check('updateWith', arguments, { version: a.count, value: a.document });
    return this.#operation('update', text(value), version);
  }

  /** Deletes the secret. The request also succeeds if it is absent. */
  delete() {
    check('delete', arguments, {});
    return this.#operation('delete');
  }

  /** Returns the content for an entry of a desired set, with a value that the host generates once. `partition`: as in a request. */
  content(options) {
    check('content', arguments, { options: PARTITION });
    const { partition } = given(options);
    return { tag: 'secret', val: { secretName: this.#name, value: undefined, partition } };
  }

  /** Returns the content for an entry of a desired set, with this value. `partition`: as in a request. */
  contentWith(value, options) {
    check('contentWith', arguments, { value: a.document, options: PARTITION });
    const { partition } = given(options);
    return { tag: 'secret', val: { secretName: this.#name, value: text(value), partition } };
  }

  #operation(verb, value, version) {
    return { tag: 'secret', val: { secretName: this.#name, verb, value, version } };
  }
}
