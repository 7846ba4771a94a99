/** An item of `metadata.ownerReferences`. */
export interface OwnerReference {
  apiVersion: string;
  kind: string;
  name: string;
  uid: string;
  controller?: boolean;
}

/** The fields that identify an object and its owners. */
export interface Identified {
  apiVersion?: string;
  kind?: string;
  metadata?: { name?: string; uid?: string; ownerReferences?: readonly OwnerReference[] };
}

/**
 * Returns the reference that makes `owner` the controller of an object. It omits `blockOwnerDeletion`, which needs a further permission
 * on some clusters. Throws a fatal `HandlerError` if the owner lacks its API version, kind, name or uid.
 */
export function reference(owner: Identified): OwnerReference;

/** Returns whether an owner reference of the object has the uid of `owner`. */
export function isOwnedBy(object: Identified | undefined, owner: Identified): boolean;
