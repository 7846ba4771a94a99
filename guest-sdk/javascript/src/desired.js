// Desired sets: all the members that should exist for an owner.
//
//   const password = desiredEntry('password', new Secret('shop-db').content(), { onDelete: 'retain' });
//   const database = desiredEntry('database', statefulSet, { dependsOn: ['password'] });
//   return new Output().desired(desiredSet([password, database]));

import * as a from './checks.js';
import { check, given } from './checks.js';
import * as contract from './contract.js';
import { milliseconds } from './error.js';
import * as kubernetes from './kubernetes.js';
import { readiness } from './request.js';

const ENTRY_OPTIONS = a.optionsOf(contract.ENTRY_OPTIONS);
const SET_OPTIONS = a.optionsOf(contract.SET_OPTIONS);

/**
 * Describes one member of a desired set. The name must be unique among the entries and requests of an output.
 *
 * `content` is a Kubernetes object, or the result of `content` on a `Secret` or on a key of the config store.
 *
 * - `dependsOn`: names of entries that must be ready first.
 * - `readyWhen`: when the entry is ready. Default: `healthy` for a Kubernetes object, `exists` for anything else.
 * - `failedWhen`: a CEL expression over `object`. The entry has failed while it is true.
 * - `timeout`: how many milliseconds the entry may take to become ready, counted from its write or from the last time it was ready.
 *   Default: no limit.
 * - `onExisting`: the policy for a member that exists and belongs to no set. Default: `refuse`.
 * - `onConflict`: the policy for a field that another field manager owns. Default: `fail`.
 * - `onImmutable`: the policy for a change of an immutable field. Default: `fail`.
 * - `ignoredPaths`: fields that the host ignores once the object exists, such as `.spec.replicas`.
 * - `onDelete`: the policy for the member when the owner is deleted. Default: `with-owner`.
 */
export function desiredEntry(name, content, options) {
  check('desiredEntry', arguments, { name: a.string, content: a.object, options: ENTRY_OPTIONS });
  options = given(options);
  return {
    name,
    content: isContent(content) ? content : kubernetes.content(content),
    dependsOn: options.dependsOn ?? [],
    readyWhen: readiness(options.readyWhen),
    failedWhen: options.failedWhen,
    timeout: milliseconds(options.timeout),
    onExisting: options.onExisting,
    onConflict: options.onConflict,
    onImmutable: options.onImmutable,
    ignoredPaths: options.ignoredPaths ?? [],
    onDelete: options.onDelete,
  };
}

/**
 * Describes the desired set of an owner, for `Output.desired`. The host deletes the members of an earlier set that this set omits.
 *
 * `entries` can be in any order, and can include entries of `Input.plan`.
 *
 * - `allowEmpty`: deletes all members if the set is empty. Without it, a set without entries is an error.
 * - `terminationPolicy`: the policy for the members when the owner is deleted. Default: `delete`.
 * - `terminationPolicyAt`: the path of the owner's field that holds the policy, such as `.spec.terminationPolicy`. The host reads it when
 *   the owner is deleted.
 * - `provision`, `update`: the orders of creation and of updates, if they differ from `dependsOn`: groups of names, processed in sequence.
 *   An order replaces the dependencies between the entries that it names.
 * - `terminate`: the order of deletion. The first group is deleted first.
 * - `preTerminate`: requests that the host executes when the owner is being deleted, before it deletes any member. Each request waits for
 *   its dependencies in `dependsOn`.
 */
export function desiredSet(entries, options) {
  check('desiredSet', arguments, { entries: a.listOf(contract.entry), options: SET_OPTIONS });
  options = given(options);
  const { allowEmpty = false, provision = [], update = [], terminate = [], preTerminate = [] } = options;
  const hasOrders = provision.length > 0 || update.length > 0 || terminate.length > 0;
  return {
    entries,
    allowEmpty,
    terminationPolicy: termination(options),
    orders: hasOrders ? { provision, update, terminate } : undefined,
    preTerminate,
  };
}

function termination({ terminationPolicy, terminationPolicyAt }) {
  if (terminationPolicy !== undefined && terminationPolicyAt !== undefined) {
    throw new TypeError('set only one of terminationPolicy and terminationPolicyAt');
  }
  if (terminationPolicy !== undefined) {
    return { tag: 'policy', val: terminationPolicy };
  }
  return terminationPolicyAt === undefined ? undefined : { tag: 'path', val: terminationPolicyAt };
}

/** Distinguishes the content of an entry from an object, which has an `apiVersion`. */
function isContent(value) {
  return CONTENTS.has(value?.tag) && value.apiVersion === undefined;
}

const CONTENTS = new Set(['kubernetes', 'config', 'secret']);
