// Names a read after its target, so that the order of reads may differ between calls. All SDKs derive the same names.

/** @import { Operation } from './request.js' */

/** The longest label, in bytes, that leaves room for the rest of a name. */
export const MAX_LABEL = 200;

/**
 * Returns the name of a read. URLs and selectors may be confidential, so it has only their hash (FNV-1a).
 * @param {Operation} operation
 */
export function readName(operation, partition = '') {
  // Array patterns are slow in the engine of a module.
  let { 0: label, 1: hidden = '' } = target(operation);
  hidden += partition;
  // A UTF-16 unit needs at most three bytes.
  if (label.length * 3 > MAX_LABEL && new TextEncoder().encode(label).length > MAX_LABEL) {
    [label, hidden] = ['long', hidden + label];
  }
  if (!hidden) {
    return `read#${label}`;
  }
  const hash = new TextEncoder().encode(hidden).reduce((sum, byte) => Math.imul(sum ^ byte, 0x01000193) >>> 0, 0x811c9dc5);
  return `read#${label} ${hash.toString(16).padStart(8, '0')}`;
}

/**
 * Returns the readable part and the hidden part of a target.
 * @param {Operation} operation
 * @returns {[string, string?]}
 */
export function target({ tag, val }) {
  const read = /** @type {Record<string, string | undefined>} */ (val);
  switch (tag) {
    case 'kubernetes': {
      if (!read.plural && !read.kind) {
        return [read.name || 'kinds'];
      }
      // Even the hash of a token must stay out of a name.
      const body = read.plural === 'tokenreviews' ? '' : read.resourceBody;
      const resource = read.group ? `${read.plural}.${read.group}` : read.plural;
      const hidden = (read.subresource ?? '') + (read.labelSelector ?? '') + (read.fieldSelector ?? '') + (body ?? '');
      return [`${resource} ${read.namespace}/${read.name}`, hidden];
    }
    case 'config-basic':
      return [`config ${read.key}`];
    case 'config-two-layers':
      return [`config ${read.secondPath}/${read.thirdPath}`];
    case 'config-resource':
      return [`config ${read.namespace ?? ''}/${read.resourceName}`, read.workloadKind];
    case 'secret':
      return [`secret ${read.secretName}`];
    case 'http':
      return ['http', read.url];
    case 'extension':
      return [`member ${read.target}`];
    default:
      return ['config'];
  }
}
