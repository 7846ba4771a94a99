// Access reviews and token reviews. `reviews.d.ts` documents them.

/** @import { reviews } from './index.js' */

import * as a from './checks.js';
import { check, given } from './checks.js';
import { KIND, RESULT } from './instances.js';

/** @type {typeof reviews.review} */
export function review(kind, spec, options) {
  check('review', arguments, { kind: KIND, spec: a.optional(a.object), options: a.optionsOf({ namespace: a.string }) });
  const { namespace = '' } = given(options);
  return kind.create(namespace, '', { spec });
}

/** @type {typeof reviews.reviewOf} */
export function reviewOf(result) {
  check('reviewOf', arguments, { result: RESULT });
  const { status } = result.object;
  return { allowed: status.allowed === true, authenticated: status.authenticated === true, status };
}
