import { Cluster } from './cluster.js';
import type { Input, Trigger } from './input.js';

/** The content of a `FakeCluster`. */
export interface FakeContent {
  /** Kubernetes objects, which need `kind` and `metadata`. */
  objects?: object[];
  /** The members of the desired set, by the names of their entries. */
  members?: Record<string, object>;
  /** The values of the config store, by key. */
  config?: Record<string, string>;
  /** The values of the secret store, by name. */
  secrets?: Record<string, unknown>;
  /** A status and a body for each request, such as `GET https://example.org/users/ada`. */
  responses?: Record<string, [number, unknown?]>;
  /** The value of `Cluster.input`. */
  input?: Input;
  /** The value of `Cluster.trigger`. */
  trigger?: Trigger;
  /** Answers each write like a host without a rule that grants `get`: with only an identity. */
  writeOnly?: boolean;
}

/** Plain objects that answer the reads of a unit test. A write changes nothing, and appears in `sent`. */
export class FakeCluster extends Cluster {
  constructor(content?: FakeContent);
}
