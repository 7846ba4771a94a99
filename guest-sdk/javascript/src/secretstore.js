// Requests to the secret store, and secrets as entries of a set.

import { text } from './document.js';

/** A secret, identified by name. */
export class Secret {
  #name;

  constructor(name) {
    this.#name = name;
  }

  /**
   * Reads the secret: `{"name", "version", "value"}`.
   *
   * Keep the value out of log lines, Events and statuses. The host redacts it there as a second line of defense.
   */
  get() {
    return this.#operation('get');
  }

  /** Creates the secret with a value that the host generates. The request also succeeds if it exists. */
  create() {
    return this.#operation('create');
  }

  /** Creates the secret with this value. If the secret exists, the request succeeds and the secret keeps its value. */
  createWith(value) {
    return this.#operation('create', text(value));
  }

  /**
   * Replaces this version with a value that the host generates. Use version 0 for an absent secret.
   *
   * A different stored version is a conflict.
   */
  update(version) {
    return this.#operation('update', undefined, version);
  }

  /**
   * Replaces this version with this value. Use version 0 for an absent secret.
   *
   * A different stored version is a conflict, unless it already has this value.
   */
  updateWith(version, value) {
    return this.#operation('update', text(value), version);
  }

  /** Deletes the secret. The request also succeeds if it is absent. */
  delete() {
    return this.#operation('delete');
  }

  /** Returns the content for an entry of a desired set, with a value that the host generates once. `partition`: as in a request. */
  content({ partition } = {}) {
    return { tag: 'secret', val: { secretName: this.#name, value: undefined, partition } };
  }

  /** Returns the content for an entry of a desired set, with this value. `partition`: as in a request. */
  contentWith(value, { partition } = {}) {
    return { tag: 'secret', val: { secretName: this.#name, value: text(value), partition } };
  }

  #operation(verb, value, version) {
    return { tag: 'secret', val: { secretName: this.#name, verb, value, version } };
  }
}
