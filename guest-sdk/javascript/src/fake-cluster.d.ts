import { Cluster } from './cluster.js';
import type { Kind } from './discovery.js';
import type { Input, Trigger } from './input.js';
import type { Resource } from './kubernetes.js';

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
  /** A status, a body and headers for each request, such as `GET https://example.org/users/ada`. */
  responses?: Record<string, [number, unknown?, (Record<string, string> | [string, string][])?]>;
  /** The value of `Cluster.input`. */
  input?: Input;
  /** The value of `Cluster.trigger`. */
  trigger?: Trigger;
  /** Answers each write like a host without a rule that grants `get`: with only an identity. */
  writeOnly?: boolean;
  /** The answers to commands. The first match applies, and a command without a match fails fatally. */
  execs?: FakeExec[];
  /** The answers to reviews, which apply like `execs`. */
  reviews?: FakeReview[];
  /** Texts by `NAMESPACE/POD`. Append `/CONTAINER` and ` previous` for a read with these options. */
  logs?: Record<string, string>;
  /** The served kinds. */
  kinds?: Partial<Kind>[];
  /** A version such as `v1.34.1`. */
  serverVersion?: string;
}

/** The answer to the commands that start with `command`. */
export interface FakeExec {
  command: readonly string[];
  /** Matches only in the Pod with this name. */
  pod?: string;
  /** Matches only if the standard input contains this text. */
  stdin?: string;
  /** Matches only one command. */
  once?: boolean;
  exitCode?: number;
  stdout?: string | Uint8Array;
  stderr?: string;
  /** Loses the response, so that the outcome is unknown. */
  lost?: boolean;
}

/** The status for the reviews of a kind whose spec has the fields of `spec`. */
export interface FakeReview {
  kind: Resource;
  spec?: object;
  status: object;
}

/** A command that a handler has sent. */
export interface SentCommand {
  readonly namespace: string;
  readonly pod: string;
  readonly container?: string;
  readonly command: string[];
  readonly stdin: Uint8Array;
}

/** Plain objects that answer the reads of a unit test. A write changes nothing, and appears in `sent`. */
export class FakeCluster extends Cluster {
  constructor(content?: FakeContent);
  /** The commands so far. */
  readonly commands: SentCommand[];
}
