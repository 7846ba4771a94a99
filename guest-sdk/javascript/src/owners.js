// Owner references. Kubernetes deletes an object with its owner, which must be cluster-scoped or in the same namespace.

import { HandlerError } from './error.js';

/** @type {typeof import('./owners.js').reference} */
export const reference = ({ apiVersion, kind, metadata }) => ({
  apiVersion: apiVersion || missing('apiVersion'),
  kind: kind || missing('kind'),
  name: metadata?.name || missing('metadata.name'),
  uid: metadata?.uid || missing('metadata.uid'),
  controller: true,
});

/** @type {typeof import('./owners.js').isOwnedBy} */
export const isOwnedBy = (object, owner) => object?.metadata?.ownerReferences?.some(({ uid }) => uid === owner.metadata?.uid) ?? false;

/** @type {(path: string) => never} */
function missing(path) {
  throw new HandlerError(`the owner has no \`${path}\`; pass the whole object`, { fatal: true });
}
