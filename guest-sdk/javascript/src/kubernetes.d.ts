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

/** The options that narrow a `get` or a `list`. */
export interface ReadOptions {
  /** Runs the object again only if these fields change, such as `.status.phase`. With `[]`, the read is not a dependency. */
  follow?: readonly string[];
  /** Returns only `apiVersion`, `kind` and `metadata` of each object. */
  metadataOnly?: boolean;
}

/** A label selector as Kubernetes objects hold it. */
export interface LabelSelector {
  matchLabels?: Record<string, string>;
  matchExpressions?: { key: string; operator: 'In' | 'NotIn' | 'Exists' | 'DoesNotExist'; values?: string[] }[];
}

/** The selectors of a `list`. An empty one selects all objects. */
export interface Selectors {
  /** Such as `'team=blue'`, `{ team: 'blue' }` or `{ matchLabels: { team: 'blue' } }`. */
  labels?: string | Record<string, string> | LabelSelector;
  /** Such as `'spec.nodeName=a'` or `{ 'spec.nodeName': 'a' }`. */
  fields?: string | Record<string, string>;
}

/** Preconditions. The request fails with a conflict unless the stored object matches them. */
export interface Precondition {
  uid?: string;
  resourceVersion?: string;
}

/** The format of a patch. Default: `merge`. */
export type PatchType = 'merge' | 'json-patch' | 'strategic';

/** The policy for the dependents of a deleted object. Default: `background`. */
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
  /** Reads one object. `cached` allows or forbids a slightly stale answer. The default is `spec.cache.reads`. */
  get(namespace: string, name: string, options?: Subresource & ReadOptions & { cached?: boolean }): Operation;
  /** Reads the objects of a namespace, or of the whole cluster, whose labels and fields match these selectors. */
  list(namespace?: string, options?: Subresource & ReadOptions & Selectors & { cached?: boolean }): Operation;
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

// Built-in kinds: begin. A test generates this list from the discovery of Kubernetes.

export const API_SERVICE: Resource;
export const BINDING: Resource;
export const CSI_DRIVER: Resource;
export const CSI_NODE: Resource;
export const CSI_STORAGE_CAPACITY: Resource;
export const CERTIFICATE_SIGNING_REQUEST: Resource;
export const CLUSTER_ROLE: Resource;
export const CLUSTER_ROLE_BINDING: Resource;
export const COMPONENT_STATUS: Resource;
export const CONFIG_MAP: Resource;
export const CONTROLLER_REVISION: Resource;
export const CRON_JOB: Resource;
export const CUSTOM_RESOURCE_DEFINITION: Resource;
export const DAEMON_SET: Resource;
export const DEPLOYMENT: Resource;
export const DEVICE_CLASS: Resource;
export const ENDPOINT_SLICE: Resource;
export const ENDPOINTS: Resource;
export const EVENT: Resource;
export const FLOW_SCHEMA: Resource;
export const HORIZONTAL_POD_AUTOSCALER: Resource;
export const IP_ADDRESS: Resource;
export const INGRESS: Resource;
export const INGRESS_CLASS: Resource;
export const JOB: Resource;
export const LEASE: Resource;
export const LIMIT_RANGE: Resource;
export const LOCAL_SUBJECT_ACCESS_REVIEW: Resource;
export const MUTATING_ADMISSION_POLICY: Resource;
export const MUTATING_ADMISSION_POLICY_BINDING: Resource;
export const MUTATING_WEBHOOK_CONFIGURATION: Resource;
export const NAMESPACE: Resource;
export const NETWORK_POLICY: Resource;
export const NODE: Resource;
export const PERSISTENT_VOLUME: Resource;
export const PERSISTENT_VOLUME_CLAIM: Resource;
export const POD: Resource;
export const POD_DISRUPTION_BUDGET: Resource;
export const POD_TEMPLATE: Resource;
export const PRIORITY_CLASS: Resource;
export const PRIORITY_LEVEL_CONFIGURATION: Resource;
export const REPLICA_SET: Resource;
export const REPLICATION_CONTROLLER: Resource;
export const RESOURCE_CLAIM: Resource;
export const RESOURCE_CLAIM_TEMPLATE: Resource;
export const RESOURCE_QUOTA: Resource;
export const RESOURCE_SLICE: Resource;
export const ROLE: Resource;
export const ROLE_BINDING: Resource;
export const RUNTIME_CLASS: Resource;
export const SECRET: Resource;
export const SELF_SUBJECT_ACCESS_REVIEW: Resource;
export const SELF_SUBJECT_REVIEW: Resource;
export const SELF_SUBJECT_RULES_REVIEW: Resource;
export const SERVICE: Resource;
export const SERVICE_ACCOUNT: Resource;
export const SERVICE_CIDR: Resource;
export const STATEFUL_SET: Resource;
export const STORAGE_CLASS: Resource;
export const SUBJECT_ACCESS_REVIEW: Resource;
export const TOKEN_REVIEW: Resource;
export const VALIDATING_ADMISSION_POLICY: Resource;
export const VALIDATING_ADMISSION_POLICY_BINDING: Resource;
export const VALIDATING_WEBHOOK_CONFIGURATION: Resource;
export const VOLUME_ATTACHMENT: Resource;
export const VOLUME_ATTRIBUTES_CLASS: Resource;

// Built-in kinds: end.
