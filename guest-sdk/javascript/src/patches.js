// The request behind `Cluster.patch`.

/** @import { Untyped } from './cluster.js' */

import { Json } from './document.js';
import { Resource } from './kubernetes.js';
import { request } from './request.js';

/**
 * Returns the request that patches an object.
 * @param {Untyped} object
 * @param {Untyped} patch
 * @param {{ patchType?: import('./kubernetes.js').PatchType }} options
 * @param {Map<string, Resource>} kinds The kinds that the handler has read, by `kindKey`.
 */
export function patchRequest(object, patch, options, kinds) {
  const { name, namespace = '', uid, resourceVersion } = object.metadata;
  const fields = patch instanceof Json ? patch.value : patch;
  if (Object.hasOwn(fields, 'status')) {
    throw new TypeError("patch: the server would ignore patch.status; return status(…), or patch with { subresource: 'status' } in a request");
  }
  const kind = kinds.get(kindKey(object)) ?? regular(object);
  // The handler has decided by this version, so the patch must not overwrite a later one.
  const precondition = { uid, resourceVersion };
  const label = [kind.group ? `${kind.plural}.${kind.group}` : kind.plural, namespace, name].filter(Boolean).join('/');
  // With this prefix, the server refuses an unknown field.
  return request(`patch#${label}`, kind.patch(namespace, name, patch, { ...options, ...precondition }));
}

/** @param {{ apiVersion: string, kind: string }} object */
export const kindKey = ({ apiVersion, kind }) => `${apiVersion} ${kind}`;

/**
 * Returns a kind with the plural that `spec.patches` assumes.
 * @param {{ apiVersion: string, kind: string }} object
 */
function regular({ apiVersion, kind }) {
  const [version, group = ''] = apiVersion.split('/').reverse();
  const word = kind.toLowerCase();
  const plural = word === 'endpoints' ? word : `${word.replace(/(s|x|z|ch|sh)$/, '$1e').replace(/([^aeiou])y$/, '$1ie')}s`;
  return new Resource(group, version, plural, kind);
}
