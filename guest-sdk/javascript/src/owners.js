// Owner references. Kubernetes deletes an object with its owner, which must be cluster-scoped or in the same namespace.

import * as a from './checks.js';
import { check } from './checks.js';
import { HandlerError } from './error.js';

/** @type {typeof import('./owners.js').reference} */
export function reference(owner) {
  check('owners.reference', arguments, { owner: a.object });
  const { apiVersion, kind, metadata } = owner;
  return {
    apiVersion: apiVersion || missing('apiVersion'),
    kind: kind || missing('kind'),
    name: metadata?.name || missing('metadata.name'),
    uid: metadata?.uid || missing('metadata.uid'),
    controller: true,
  };
}

/** @type {typeof import('./owners.js').isOwnedBy} */
export function isOwnedBy(object, owner) {
  check('owners.isOwnedBy', arguments, { object: a.nullable(a.object), owner: a.object });
  return object?.metadata?.ownerReferences?.some(({ uid }) => uid === owner.metadata?.uid) ?? false;
}

/** @type {(path: string) => never} */
function missing(path) {
  throw new HandlerError(`the owner has no \`${path}\`; pass the whole object`, { fatal: true });
}
