import type { Content, Partition } from './desired.js';
import type { Operation } from './request.js';

/** The resource's uid. A write then replaces the entry of an older uid and its dependent keys, and a `get` finds only this uid. */
export interface Uid {
  uid?: string;
}

/** The configuration of one cluster resource. */
export class Entry {
  private constructor();
  /** Refers to the entry of a Pod. */
  static pod(namespace: string, name: string, options?: Uid): Entry;
  /** Refers to the entry of a Node. */
  static node(name: string, options?: Uid): Entry;
  /** Refers to the entry of a Namespace. */
  static namespace(name: string, options?: Uid): Entry;
  /** Refers to the entry of a workload of this kind, such as `Deployment` or `StatefulSet`. */
  static workload(namespace: string, kind: string, name: string, options?: Uid): Entry;
  /** Reads the entry: `{"key", "uid"?, "value"}`. */
  get(): Operation;
  /** Writes the entry unless it exists. The request also succeeds if it exists. */
  create(value: string): Operation;
  /** Writes the entry. */
  update(value: string): Operation;
  /** Deletes the entry and its dependent keys. */
  delete(): Operation;
  /** Returns the content for an entry of a desired set, with this value. */
  content(value: string, options?: Partition): Content;
}

/**
 * One key of a Pod's application configuration. Deleting the Pod's entry also deletes the key.
 *
 * The Pod's namespace defaults to the namespace of the object being handled.
 */
export class AppConf {
  constructor(pod: string, key: string, options?: { namespace?: string });
  /** Writes the key unless it exists. The request also succeeds if it exists. */
  create(value: string): Operation;
  /** Writes the key. */
  update(value: string): Operation;
  /** Deletes the key. */
  delete(): Operation;
  /** Returns the content for an entry of a desired set, with this value. */
  content(value: string, options?: Partition): Content;
}

/** A standalone key. */
export class Basic {
  constructor(key: string);
  /** Reads the key: `{"key", "value"}`. */
  get(): Operation;
  /** Writes the key. */
  put(value: string): Operation;
  /** Deletes the key. */
  delete(): Operation;
  /** Returns the content for an entry of a desired set, with this value. */
  content(value: string, options?: Partition): Content;
}

/** A leaf key with the path `two/{second}/{third}`. The host creates and removes its parent key. */
export class TwoLayers {
  constructor(second: string, third: string);
  /** Reads the leaf: `{"key", "value"}`. */
  get(): Operation;
  /** Writes the leaf unless it exists. The request also succeeds if it exists. */
  create(value: string): Operation;
  /** Writes the leaf. */
  update(value: string): Operation;
  /** Deletes the leaf. */
  delete(): Operation;
  /** Returns the content for an entry of a desired set, with this value. */
  content(value: string, options?: Partition): Content;
}

/** Applies these config store operations atomically. */
export function transaction(...operations: Operation[]): Operation;
