import type { Resource } from './kubernetes.js';
import type { Operation } from './request.js';
import type { Result } from './result.js';

/** A served kind in one version. */
export interface Kind {
  readonly group: string;
  readonly version: string;
  readonly plural: string;
  readonly kind: string;
  readonly namespaced: boolean;
  readonly verbs: string[];
  /** True for the version of this kind that the server prefers. */
  readonly preferred: boolean;
  /** True for an API whose kinds are unknown, because its server is down. Such an entry has only a group and a version. */
  readonly unavailable: boolean;
  /** The `Resource` that creates requests for this kind. */
  readonly resource: Resource;
}

/** The version of the API server. */
export interface ServerVersion {
  readonly major: number;
  /** The minor version, without the `+` that some providers append. */
  readonly minor: number;
  /** The full version, such as `v1.34.1`. */
  readonly gitVersion: string;
}

/** Reads all served kinds, in each of their versions. */
export function kinds(): Operation;
/** Reads the result of `kinds`. Throws like `Result.objects`. */
export function kindsOf(result: Result): Kind[];
/** Reads the version of the API server. */
export function serverVersion(): Operation;
/** Reads the result of `serverVersion`. Throws like `Result.object`. */
export function serverVersionOf(result: Result): ServerVersion;
