// The conditions in the status of an object.

import { HandlerError } from './error.js';

const STATUSES = new Map([[true, 'True'], [false, 'False'], [undefined, 'Unknown']]);

/** @type {typeof import('./conditions.js').forObject} */
export function forObject(object, now, { type, status: holds, reason, message = '' }) {
  const status = STATUSES.get(holds);
  if (!status) throw new HandlerError(`the status of the condition \`${type}\` must be true, false or undefined`, { fatal: true });
  const earlier = find(object, type);
  // Typed clients drop fractions of a second, which would count as a change.
  const lastTransitionTime = (earlier?.status === status && earlier.lastTransitionTime) || now.replace(/\.\d+/, '');
  return { type, status, reason, message, lastTransitionTime, observedGeneration: object.metadata?.generation };
}

/** @type {typeof import('./conditions.js').find} */
export const find = (object, type) => object?.status?.conditions?.find((condition) => condition.type === type);

/** @type {typeof import('./conditions.js').isTrue} */
export function isTrue(object, type) {
  const condition = find(object, type);
  const observed = condition?.observedGeneration ?? object?.status?.observedGeneration;
  const isStale = typeof observed === 'number' && observed < (object?.metadata?.generation ?? 0);
  return condition?.status === 'True' && !isStale;
}
