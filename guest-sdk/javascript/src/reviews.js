// Access reviews and token reviews. `reviews.d.ts` documents them.

/** @import { reviews } from './index.js' */

/** @type {typeof reviews.review} */
export function review(kind, spec, { namespace = '' } = {}) {
  return kind.create(namespace, '', { spec });
}

/** @type {typeof reviews.reviewOf} */
export function reviewOf({ object: { status } }) {
  return { allowed: status.allowed === true, authenticated: status.authenticated === true, status };
}
