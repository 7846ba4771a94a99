import type { Content } from './desired.js';
import type { Operation } from './request.js';

/** One object of a batch. The namespace is empty for a cluster-scoped one. */
export interface ObjectRef {
  namespace: string;
  name: string;
}

/** Identifies any object in the cluster. */
export interface ObjectKey extends ObjectRef {
  group: string;
  version: string;
  plural: string;
}

/** A subresource, such as `status` or `scale`. */
export interface Subresource {
  subresource?: string;
}

/** Preconditions. The request fails with a conflict unless the stored object matches them. */
export interface Precondition {
  uid?: string;
  resourceVersion?: string;
}

/** The format of a patch. Default: `merge`. */
export type PatchType = 'merge' | 'json-patch' | 'strategic';

/** What happens to the dependents of a deleted object. Default: `background`. */
export type PropagationPolicy = 'background' | 'foreground' | 'orphan';

/**
 * A kind of object and its location in the API.
 *
 * A namespace and a name identify an object. The namespace is empty for a cluster-scoped object.
 */
export class Resource {
  constructor(group: string, version: string, plural: string, kind: string);
  /** Empty for the core group. */
  readonly group: string;
  /** Such as `v1`. */
  readonly version: string;
  /** The name in the path, such as `configmaps`. */
  readonly plural: string;
  /** The name in the object, such as `ConfigMap`. */
  readonly kind: string;
  /** Returns the `apiVersion` of an object: `group/version`, or only the version in the core group. */
  readonly apiVersion: string;
  /** Identifies an object, so that `Output.wait` can wait until it changes. */
  key(namespace: string, name: string): ObjectKey;
  /** Reads one object. With `cached` the host may answer from its watch cache, which can be slightly stale. */
  get(namespace: string, name: string, options?: Subresource & { cached?: boolean }): Operation;
  /** Reads the objects of a namespace, or of the whole cluster, whose labels and fields match these selectors. */
  list(namespace?: string, options?: Subresource & { labels?: string; fields?: string; cached?: boolean }): Operation;
  /** Patches an object. Uses a merge patch unless you set `patchType`. */
  patch(
    namespace: string,
    name: string,
    patch: unknown,
    options?: Subresource & Precondition & { patchType?: PatchType },
  ): Operation;
  /** Deletes an object. The request also succeeds if it is absent. */
  delete(namespace: string, name: string, options?: Subresource & Precondition & { propagation?: PropagationPolicy }): Operation;
  /** Creates an object. If it already exists, the request succeeds and returns it. With `mustNotExist`, that is a conflict instead. */
  create(namespace: string, name: string, object: unknown, options?: Subresource & { mustNotExist?: boolean }): Operation;
  /** Replaces an entire object. A custom resource needs its resource version, either in the object or in `resourceVersion`. */
  replace(namespace: string, name: string, object: unknown, options?: Subresource & Precondition): Operation;
  /**
   * Performs a server-side apply. Takes ownership of the fields in `object`, and removes previously applied fields that it omits.
   *
   * A field that another manager owns is a conflict, unless you set `force`.
   */
  apply(namespace: string, name: string, object: unknown, options?: Subresource & Precondition & { force?: boolean }): Operation;
}

/** Returns the content for an entry of a desired set: this object, with `apiVersion`, `kind` and `metadata.name`. */
export function content(object: unknown): Content;

export const POD: Resource;
export const NODE: Resource;
export const NAMESPACE: Resource;
export const CONFIG_MAP: Resource;
export const SECRET: Resource;
export const SERVICE: Resource;
export const DEPLOYMENT: Resource;
export const REPLICA_SET: Resource;
export const STATEFUL_SET: Resource;
export const DAEMON_SET: Resource;
export const JOB: Resource;
export const CRON_JOB: Resource;
