import type { Readiness, Request, WireReadiness } from './request.js';

/** The content of an entry. Create it with `content` on `kubernetes`, on a `Secret` or on a key of the config store. */
export type Content =
  | { readonly tag: 'kubernetes'; readonly val: string }
  | { readonly tag: 'config'; readonly val: ConfigContent }
  | { readonly tag: 'secret'; readonly val: SecretContent };

/** The value of a key of the config store. */
export interface ConfigContent {
  readonly key: ConfigKey;
  readonly value: string;
  readonly partition?: string;
}

/** A leaf of the config store. The host manages the levels above it. */
export type ConfigKey =
  | { readonly tag: 'resource'; readonly val: ConfigResourceKey }
  | { readonly tag: 'app-conf'; readonly val: ConfigAppConfKey }
  | { readonly tag: 'basic'; readonly val: string }
  | { readonly tag: 'two-layers'; readonly val: ConfigTwoLayersKey };

/** The configuration of one cluster resource. */
export interface ConfigResourceKey {
  readonly configType: 'pod' | 'node' | 'namespace' | 'workload';
  readonly resourceName: string;
  readonly resourceUid?: string;
  readonly namespace?: string;
  readonly workloadKind?: string;
}

/** One key of the application configuration that belongs to a Pod. */
export interface ConfigAppConfKey {
  readonly podName: string;
  readonly namespace?: string;
  readonly key: string;
}

/** A leaf under two levels of path. */
export interface ConfigTwoLayersKey {
  readonly secondPath: string;
  readonly thirdPath: string;
}

/** A secret of the secret store. Without a value, the host generates one once. */
export interface SecretContent {
  readonly secretName: string;
  /** JSON text. */
  readonly value?: string;
  readonly partition?: string;
}

/** The namespace that selects the partition of a store, as in a request. */
export interface Partition {
  partition?: string;
}

/**
 * Policy for a member that exists and belongs to no set:
 *
 * - `refuse`: the entry fails.
 * - `adopt`: the set adopts the member.
 * - `create-only`: the set creates the member if it is absent, and never changes it afterwards, regardless of who created it.
 */
export type OnExisting = 'refuse' | 'adopt' | 'create-only';

/**
 * Policy for a field that another field manager owns, and that the entry sets to another value:
 *
 * - `fail`: the entry fails.
 * - `force`: the set takes ownership of the field.
 */
export type OnConflict = 'fail' | 'force';

/**
 * Policy for a change that the server refuses because a field is immutable:
 *
 * - `fail`: the entry fails.
 * - `recreate`: the host deletes the member and creates it again.
 */
export type OnImmutable = 'fail' | 'recreate';

/**
 * Policy for a member when the owner is deleted, or a later set has no such entry:
 *
 * - `with-owner`: the member is deleted.
 * - `retain`: the member is kept, and no longer belongs to a set.
 * - `only-under-wipe-out`: the member is deleted with the policy `wipe-out`, and kept otherwise.
 */
export type OnDelete = 'with-owner' | 'retain' | 'only-under-wipe-out';

/**
 * Policy for the members when the owner is deleted:
 *
 * - `do-not-terminate`: owner and members are kept.
 * - `keep-volumes`: deletes all members except volumes, volume claims and volume snapshots.
 * - `delete`: deletes all members that `onDelete` does not keep.
 * - `wipe-out`: like `delete`, but also deletes the members that every other policy keeps.
 */
export type TerminationPolicy = 'do-not-terminate' | 'keep-volumes' | 'delete' | 'wipe-out';

/** Options of an entry. */
export interface DesiredEntryOptions {
  /** The entries with these names must be ready first. */
  dependsOn?: string[];
  /** The condition under which the entry is ready. Default: `healthy` for a Kubernetes object, `exists` for anything else. */
  readyWhen?: Readiness;
  /** A CEL expression over `object`. The entry has failed while it is true. */
  failedWhen?: string;
  /**
   * The time in milliseconds that the entry may take to become ready, counted from its write or from the last time it was ready.
   * Default: no limit.
   */
  timeout?: number;
  /** Policy for a member that exists and belongs to no set. Default: `refuse`. */
  onExisting?: OnExisting;
  /** Policy for a field that another field manager owns. Default: `fail`. */
  onConflict?: OnConflict;
  /** Policy for a change of an immutable field. Default: `fail`. */
  onImmutable?: OnImmutable;
  /** Fields that the host ignores once the object exists, such as `.spec.replicas`. */
  ignoredPaths?: string[];
  /** Policy for the member when the owner is deleted. Default: `with-owner`. */
  onDelete?: OnDelete;
}

/** An entry in wire format. */
export interface DesiredEntry {
  readonly name: string;
  readonly content: Content;
  readonly dependsOn: string[];
  readonly readyWhen?: WireReadiness;
  readonly failedWhen?: string;
  readonly timeout?: number;
  readonly onExisting?: OnExisting;
  readonly onConflict?: OnConflict;
  readonly onImmutable?: OnImmutable;
  readonly ignoredPaths: string[];
  readonly onDelete?: OnDelete;
}

/** Options of a set. */
export interface DesiredSetOptions {
  /** Deletes all members if the set is empty. Without it, a set without entries is an error. */
  allowEmpty?: boolean;
  /** Policy for the members when the owner is deleted. Default: `delete`. */
  terminationPolicy?: TerminationPolicy;
  /**
   * The path of the owner's field that holds the policy, such as `.spec.terminationPolicy`. Use it instead of a fixed policy. The host
   * reads it when the owner is deleted.
   */
  terminationPolicyAt?: string;
  /**
   * The order of creation, where it differs from `dependsOn`: groups of names, processed in sequence. An order replaces the dependencies
   * between the entries that it names.
   */
  provision?: string[][];
  /** The order of updates. */
  update?: string[][];
  /** The order of deletion. The first group is deleted first. */
  terminate?: string[][];
  /**
   * Requests that the host executes when the owner is being deleted, before it deletes any member. Each request waits for its dependencies
   * in `dependsOn`.
   */
  preTerminate?: Request[];
}

/** A set in wire format. */
export interface DesiredSet {
  readonly entries: DesiredEntry[];
  readonly allowEmpty: boolean;
  readonly terminationPolicy?: { tag: 'policy'; val: TerminationPolicy } | { tag: 'path'; val: string };
  readonly orders?: { provision: string[][]; update: string[][]; terminate: string[][] };
  readonly preTerminate: Request[];
}

/**
 * Describes one member of a desired set. The name must be unique among the entries and requests of an output.
 *
 * `content` is a Kubernetes object, or the result of `content` on a `Secret` or on a key of the config store.
 */
export function desiredEntry(name: string, content: unknown, options?: DesiredEntryOptions): DesiredEntry;

/**
 * Describes the desired set of an owner, for `Output.desired`. The host deletes the members of an earlier set that this set omits.
 *
 * `entries` can be in any order, and can include entries of `Input.plan`.
 */
export function desiredSet(entries: DesiredEntry[], options?: DesiredSetOptions): DesiredSet;
