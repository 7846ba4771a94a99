// Recognizes the documents that the host has reduced to their identity, because no rule grants `get`.

/** @import { Untyped } from './cluster.js' */

import { Json } from './document.js';
import { HandlerError } from './error.js';

const IDENTITY = ['name', 'namespace', 'uid', 'resourceVersion'];

/**
 * Returns a document of a result, whose parsed forms throw at each read of withheld content.
 * @param {{ name: string, sink: string }} result
 * @param {string} text
 */
export function guardedJson(result, text) {
  return Object.defineProperties(new Json(text), {
    value: { get: () => guardWithheld(result, new Json(text).value) },
    exact: { get: () => guardWithheld(result, new Json(text).exact) },
  });
}

/**
 * Makes each read of withheld content throw. Returns the document, whose keys and JSON stay the same.
 * @param {{ name: string, sink: string }} result
 * @param {Untyped} document
 */
export function guardWithheld({ name, sink }, document) {
  const rule = !name.startsWith('read#') && missingRule(sink, document ?? {});
  if (!rule) {
    return document;
  }
  const message = `the content of the result \`${name}\` is withheld: a write returns it only if spec.capabilities allows ${rule}, verbs: [get]}`;
  for (const field of sink === 'kubernetes' ? ['spec', 'status', 'data', 'binaryData'] : ['value']) {
    Object.defineProperty(document, field, {
      configurable: true,
      get() {
        throw new HandlerError(message, { fatal: true });
      },
      set(value) {
        Object.defineProperty(document, field, { value, writable: true, enumerable: true });
      },
    });
  }
  return document;
}

/**
 * Returns the start of the rule for a document that has only its identity.
 * @param {string} sink
 * @param {Untyped} document
 */
function missingRule(sink, document) {
  const { name, key, value, apiVersion, kind, metadata } = document;
  if (sink === 'secretstore' && name && value === undefined) {
    return `secretstore: {names: [${name}]`;
  }
  if (sink === 'configstore' && key && value === undefined) {
    return `configstore: {prefixes: [${key}]`;
  }
  const isIdentity =
    sink === 'kubernetes' && apiVersion && kind && metadata?.name &&
    Object.keys(document).length === 3 &&
    Object.keys(metadata).every((field) => IDENTITY.includes(field)) &&
    (kind === 'Secret' || (metadata.uid && metadata.resourceVersion));
  if (!isIdentity) {
    return undefined;
  }
  const group = apiVersion.replace(/\/?[^/]*$/, '');
  const scope = metadata.namespace ? `namespaces: [${metadata.namespace}], ` : '';
  return `kubernetes: {apiGroups: ["${group}"], resources: [${plural(group, kind)}], ${scope}names: [${metadata.name}]`;
}

/**
 * Returns the plural of a built-in kind. A CRD may choose any plural.
 * @param {string} group
 * @param {string} kind
 */
function plural(group, kind) {
  if (group.includes('.') && !group.endsWith('.k8s.io')) {
    return `<plural of ${kind}>`;
  }
  const word = kind.toLowerCase();
  return word === 'endpoints' ? word : `${word.replace(/s$/, 'se').replace(/([^a])y$/, '$1ie')}s`;
}
