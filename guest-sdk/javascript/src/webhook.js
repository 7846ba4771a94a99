// Handlers for `spec.webhooks`. `webhook.d.ts` documents them.

/** @import { Input } from './index.js' */
/** @typedef {(object: unknown, request: object) => unknown} Review */

import { reconciler } from './cluster.js';
import { Output } from './output.js';
import { andThen } from './promise.js';

const ARGUMENT = 'configurator.dev/webhook';

export class Denied extends Error {}

/** @param {Review} validate */
export function validator(validate) {
  return reconciler((object, cluster) => admit(object, cluster, validate, {}));
}

/** @param {Review} setDefaults */
export function defaulter(setDefaults) {
  // `base` has the same rounded numbers as the object, so the host does not count them as changes.
  return reconciler((object, cluster) => admit(object, cluster, setDefaults, { base: JSON.parse(JSON.stringify(object)), object }));
}

/** @param {(object: unknown, apiVersion: string) => unknown} convert */
export function converter(convert) {
  return (/** @type {Input} */ input) => {
    const object = input.objectJson.exact;
    return andThen(() => convert(object, input.arg(ARGUMENT).desiredAPIVersion), (result) => allow(result, { object }));
  };
}

/**
 * @param {unknown} object
 * @param {{ input: Input }} cluster
 * @param {Review} review
 * @param {object} ifAllowed
 */
function admit(object, cluster, review, ifAllowed) {
  const { input } = cluster;
  /** @type {string[]} */
  const warnings = [];
  const warn = (/** @type {string} */ message) => void warnings.push(message);
  /** An earlier host refuses even an empty list. @type {{ causes?: object[] }} */
  const invalid = {};
  const denyField = (/** @type {string} */ field, /** @type {string} */ message) => void (invalid.causes ??= []).push({ field, message });
  const output = andThen(
    () => review(object, { subResource: '', ...input.arg(ARGUMENT), input, cluster, warn, denyField }),
    (result) => allow(result, { ...ifAllowed, ...invalid, warnings }),
    (error) => {
      if (!(error instanceof Denied)) throw error;
      return new Output().output({ denied: error.message, ...invalid, warnings });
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
