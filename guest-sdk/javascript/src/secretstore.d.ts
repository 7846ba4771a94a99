import type { Content, Partition } from './desired.js';
import type { Operation } from './request.js';

/** A secret, identified by name. */
export class Secret {
  constructor(name: string);
  /**
   * Reads the secret: `{"name", "version", "value"}`.
   *
   * Keep the value out of log lines, Events and statuses. The host redacts it there as a second line of defense.
   */
  get(): Operation;
  /** Creates the secret with a value that the host generates. The request also succeeds if it exists. */
  create(): Operation;
  /** Creates the secret with this value. If the secret exists, the request succeeds and the secret keeps its value. */
  createWith(value: unknown): Operation;
  /**
   * Replaces this version with a value that the host generates. Use version 0 for an absent secret.
   *
   * A different stored version is a conflict.
   */
  update(version: number): Operation;
  /**
   * Replaces this version with this value. Use version 0 for an absent secret.
   *
   * A different stored version is a conflict, unless it already has this value.
   */
  updateWith(version: number, value: unknown): Operation;
  /** Deletes the secret. The request also succeeds if it is absent. */
  delete(): Operation;
  /** Returns the content for an entry of a desired set, with a value that the host generates once. */
  content(options?: Partition): Content;
  /** Returns the content for an entry of a desired set, with this value. */
  contentWith(value: unknown, options?: Partition): Content;
}
