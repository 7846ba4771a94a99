// Requests to the config store, and its keys as entries of a set.
//
// Keys form a tree. A request names only a leaf key, and the host manages its parent keys. Deleting an absent key succeeds.

import * as a from './checks.js';
import { check, given } from './checks.js';
import * as contract from './contract.js';

const PARTITION = a.optionsOf({ partition: a.string });
const UID = a.optionsOf({ uid: a.string });

/** The methods that `Entry` and `TwoLayers` share. */
class Leaf {
  #key;
  #operation;

  /** `key` identifies the leaf in a desired set. `operation` creates an operation from a verb and a value. */
  constructor(key, operation) {
    this.#key = key;
    this.#operation = operation;
  }

  /** Reads the leaf: `{"key", "value"}`. An `Entry` may also have a `"uid"`. */
  get() {
    check('get', arguments, {});
    return this.#operation('get');
  }

  /** Writes the leaf unless it exists. The request also succeeds if it exists. */
  create(value) {
    check('create', arguments, { value: a.string });
    return this.#operation('create', value);
  }

  /** Writes the leaf. */
  update(value) {
    check('update', arguments, { value: a.string });
    return this.#operation('update', value);
  }

  /** Deletes the leaf. Deleting an `Entry` also deletes its dependent keys. */
  delete() {
    check('delete', arguments, {});
    return this.#operation('delete');
  }

  /** Returns the content for an entry of a desired set, with this value. `partition`: as in a request. */
  content(value, options) {
    check('content', arguments, { value: a.string, options: PARTITION });
    const { partition } = given(options);
    return contentOf(this.#key, value, partition);
  }
}

/**
 * The configuration of one cluster resource.
 *
 * With the resource's `uid`, a write replaces the entry of an older uid and its dependent keys, and a `get` finds only this uid.
 */
export class Entry extends Leaf {
  constructor(configType, resourceName, { uid, namespace, workloadKind } = {}) {
    const fields = { configType, resourceName, resourceUid: uid, namespace, workloadKind };
    super({ tag: 'resource', val: fields }, (configVerb, value) => ({ tag: 'config-resource', val: { ...fields, configVerb, value } }));
  }

  /** Refers to the entry of a Pod. */
  static pod(namespace, name, options) {
    check('Entry.pod', arguments, { namespace: a.string, name: a.string, options: UID });
    const { uid } = given(options);
    return new Entry('pod', name, { uid, namespace });
  }

  /** Refers to the entry of a Node. */
  static node(name, options) {
    check('Entry.node', arguments, { name: a.string, options: UID });
    const { uid } = given(options);
    return new Entry('node', name, { uid });
  }

  /** Refers to the entry of a Namespace. */
  static namespace(name, options) {
    check('Entry.namespace', arguments, { name: a.string, options: UID });
    const { uid } = given(options);
    return new Entry('namespace', name, { uid });
  }

  /** Refers to the entry of a workload of this kind, such as `Deployment` or `StatefulSet`. */
  static workload(namespace, kind, name, options) {
    check('Entry.workload', arguments, { namespace: a.string, kind: a.string, name: a.string, options: UID });
    const { uid } = given(options);
    return new Entry('workload', name, { uid, namespace, workloadKind: kind });
  }
}

/**
 * One key of a Pod's application configuration. Deleting the Pod's entry also deletes the key.
 *
 * The Pod's namespace defaults to the namespace of the object being handled.
 */
export class AppConf {
  #fields;

  constructor(pod, key, options) {
    check('AppConf', arguments, { pod: a.string, key: a.string, options: a.optionsOf({ namespace: a.string }) });
    const { namespace } = given(options);
    this.#fields = { podName: pod, namespace, key };
  }

  /** Writes the key unless it exists. The request also succeeds if it exists. */
  create(value) {
    check('create', arguments, { value: a.string });
    return this.#operation('create', value);
  }

  /** Writes the key. */
  update(value) {
    check('update', arguments, { value: a.string });
    return this.#operation('update', value);
  }

  /** Deletes the key. */
  delete() {
    check('delete', arguments, {});
    return this.#operation('delete');
  }

  /** Returns the content for an entry of a desired set, with this value. `partition`: as in a request. */
  content(value, options) {
    check('content', arguments, { value: a.string, options: PARTITION });
    const { partition } = given(options);
    return contentOf({ tag: 'app-conf', val: this.#fields }, value, partition);
  }

  #operation(verb, value) {
    return { tag: 'config-app-conf', val: { verb, ...this.#fields, value } };
  }
}

/** A standalone key. */
export class Basic {
  #key;

  constructor(key) {
    check('Basic', arguments, { key: a.string });
    this.#key = key;
  }

  /** Reads the key: `{"key", "value"}`. */
  get() {
    check('get', arguments, {});
    return this.#operation('get');
  }

  /** Writes the key. */
  put(value) {
    check('put', arguments, { value: a.string });
    return this.#operation('put', value);
  }

  /** Deletes the key. */
  delete() {
    check('delete', arguments, {});
    return this.#operation('delete');
  }

  /** Returns the content for an entry of a desired set, with this value. `partition`: as in a request. */
  content(value, options) {
    check('content', arguments, { value: a.string, options: PARTITION });
    const { partition } = given(options);
    return contentOf({ tag: 'basic', val: this.#key }, value, partition);
  }

  #operation(verb, value) {
    return { tag: 'config-basic', val: { verb, key: this.#key, value } };
  }
}

/** A leaf key with the path `two/{second}/{third}`. The host creates and removes its parent key. */
export class TwoLayers extends Leaf {
  constructor(second, third) {
    check('TwoLayers', arguments, { second: a.string, third: a.string });
    const fields = { secondPath: second, thirdPath: third };
    super({ tag: 'two-layers', val: fields }, (verb, value) => ({ tag: 'config-two-layers', val: { verb, ...fields, value } }));
  }
}

function contentOf(key, value, partition) {
  return { tag: 'config', val: { key, value, partition } };
}

/** Applies these config store operations atomically. */
export function transaction(...operations) {
  check('transaction', [operations], { operations: a.listOf(contract.operation) });
  const parts = operations.map(({ tag, val }) => {
    const part = PARTS[tag];
    if (!part) {
      throw new TypeError(`a transaction cannot have an operation of the kind ${tag}`);
    }
    return { tag: part, val };
  });
  return { tag: 'config-transaction', val: { operations: parts } };
}

/** The names of operations within a transaction. */
const PARTS = {
  'config-resource': 'resource',
  'config-app-conf': 'app-conf',
  'config-basic': 'basic',
  'config-two-layers': 'two-layers',
};
