// Handlers for `spec.webhooks`. `webhook.d.ts` documents them.

/** @import { Input } from './index.js' */
/** @typedef {(object: unknown, request: object) => unknown} Review */

import * as a from './checks.js';
import { check } from './checks.js';
import { reconciler } from './cluster.js';
import { log } from './log.js';
import { Output } from './output.js';
import { andThen, ignoreUnhandledRejections } from './promise.js';

const ARGUMENT = 'configurator.dev/webhook';

export class Denied extends Error {}

/** @param {Review} validate */
export function validator(validate) {
  check('validator', arguments, { validate: a.callable });
  return reconciler((object, cluster) => admit(object, cluster, validate, {}));
}

/** @param {Review} setDefaults */
export function defaulter(setDefaults) {
  check('defaulter', arguments, { setDefaults: a.callable });
  // `base` has the same rounded numbers as the object, so the host does not count them as changes.
  return reconciler((object, cluster) => admit(object, cluster, setDefaults, { base: JSON.parse(JSON.stringify(object)), object }));
}

/** @param {(object: unknown, apiVersion: string) => unknown} convert */
export function converter(convert) {
  check('converter', arguments, { convert: a.callable });
  return (/** @type {Input} */ input) => {
    const object = input.objectJson.exact;
    return andThen(() => convert(object, input.arg(ARGUMENT).desiredAPIVersion), (result) => allow(result, { object }));
  };
}

/**
 * @param {unknown} object
 * @param {{ input: Input, suspension?: Output, patches: unknown[] }} cluster
 * @param {Review} review
 * @param {object} ifAllowed
 */
function admit(object, cluster, review, ifAllowed) {
  const { input } = cluster;
  /** @type {string[]} */
  const warnings = [];
  const warn = (/** @type {string} */ message) => void warnings.push(String(message));
  /** @type {{ causes?: object[] }} */
  const invalid = {};
  const denyField = (/** @type {string} */ field, /** @type {string} */ message) => {
    (invalid.causes ??= []).push({ field: String(field), message: String(message) });
  };
  const deny = (/** @type {object} */ answer) => {
    ignoreUnhandledRejections();
    // The host does not call again after a failed read.
    if (invalid.causes) cluster.suspension?.output(invalid);
    return new Output().output({ ...answer, ...invalid, warnings });
  };
  const output = andThen(
    () => review(object, { subResource: '', ...input.arg(ARGUMENT), input, cluster, warn, denyField }),
    (result) => {
      if (cluster.patches.length > 0) throw new TypeError('a webhook cannot patch an object; a defaulter changes its own in place');
      return invalid.causes ? deny({}) : allow(result, { ...ifAllowed, warnings });
    },
    (error) => {
      if (error instanceof Denied) return deny({ denied: error.message });
      if (!invalid.causes) throw error;
      if (!cluster.suspension && error instanceof Error) log.error(`${error}\n${error.stack}`);
      return deny({ error: String(error) });
    },
  );
  return /** @type {Output} */ (output);
}

/**
 * Returns the answer as an output. Keeps `return false` from allowing a write.
 * @param {unknown} result
 * @param {object} answer
 */
function allow(result, answer) {
  if (result !== undefined) {
    throw new TypeError('a webhook function must return nothing; change the object in place, or throw Denied');
  }
  return new Output().output(answer);
}
