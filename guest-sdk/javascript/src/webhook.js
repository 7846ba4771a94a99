// Handlers for `spec.webhooks`. `webhook.d.ts` documents them.

/** @import { Input } from './index.js' */
/** @typedef {(object: unknown, request: object) => unknown} Review */

import { Output } from './output.js';
import { andThen } from './promise.js';

const ARGUMENT = 'configurator.dev/webhook';

export class Denied extends Error {}

/** @param {Review} validate */
export function validator(validate) {
  return (/** @type {Input} */ input) => admit(input, validate, {});
}

/** @param {Review} setDefaults */
export function defaulter(setDefaults) {
  // `base` has the same rounded numbers as the object, so the host does not count them as changes.
  return (/** @type {Input} */ input) => admit(input, setDefaults, { base: JSON.parse(JSON.stringify(input.object)), object: input.object });
}

/** @param {(object: unknown, apiVersion: string) => unknown} convert */
export function converter(convert) {
  return (/** @type {Input} */ input) => {
    const object = input.objectJson.exact;
    return andThen(() => convert(object, input.arg(ARGUMENT).desiredAPIVersion), (result) => allow(result, { object }));
  };
}

/**
 * @param {Input} input
 * @param {Review} review
 * @param {object} ifAllowed
 */
function admit(input, review, ifAllowed) {
  /** @type {string[]} */
  const warnings = [];
  const warn = (/** @type {string} */ message) => void warnings.push(message);
  return andThen(
    () => review(input.object, { ...input.arg(ARGUMENT), input, warn }),
    (result) => allow(result, { ...ifAllowed, warnings }),
    (error) => {
      if (!(error instanceof Denied)) throw error;
      return new Output().output({ denied: error.message, warnings });
    },
  );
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
