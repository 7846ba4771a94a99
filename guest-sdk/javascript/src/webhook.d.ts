import type { Cluster } from './cluster.js';
import type { Input } from './input.js';
import type { Output } from './output.js';

/** The write that a handler reviews. */
export interface Request<T> {
  readonly operation: 'CREATE' | 'UPDATE' | 'DELETE';
  /** The stored object, or `null` for a creation. */
  readonly oldObject: T | null;
  readonly userInfo: { username?: string; groups?: string[] };
  /** True if the API server will not store the write. */
  readonly dryRun: boolean;
  /** The parameters and the context. */
  readonly input: Input<T>;
  /** Adds a warning for the client. */
  warn(message: string): void;
}

/** The request that a handler receives. A function that needs none of these members can take a `Request`. */
export interface Review<T> extends Request<T> {
  /** The subresource that the client writes, such as `scale`. Empty for the object itself. */
  readonly subResource: string;
  /** Reads Kubernetes and the stores. In a test, pass a `FakeCluster`. */
  readonly cluster: Cluster;
  /** Denies the write because of a field, such as `spec.ports[0].name`. The handler continues, so it can report several. */
  denyField(field: string, message: string): void;
}

/** Denies a write. Any other exception is a failure, to which `failurePolicy` applies. */
export class Denied extends Error {}

/** Returns a handler whose function allows a write, or throws `Denied`. For a deletion, it receives the stored object. */
export function validator<T>(validate: (object: T, request: Review<T>) => Promise<void>): (input: Input<T>) => Promise<Output>;
export function validator<T>(validate: (object: T, request: Review<T>) => void): (input: Input<T>) => Output;

/** Returns a handler whose function changes an object in place. */
export function defaulter<T>(setDefaults: (object: T, request: Review<T>) => Promise<void>): (input: Input<T>) => Promise<Output>;
export function defaulter<T>(setDefaults: (object: T, request: Review<T>) => void): (input: Input<T>) => Output;

/**
 * Returns a handler whose function converts an object in place. The host then sets the object's `apiVersion`. Integers beyond
 * 2^53 are BigInts.
 */
export function converter<T>(convert: (object: T, apiVersion: string) => Promise<void>): (input: Input<T>) => Promise<Output>;
export function converter<T>(convert: (object: T, apiVersion: string) => void): (input: Input<T>) => Output;
