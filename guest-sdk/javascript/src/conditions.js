// The conditions in the status of an object.

import * as a from './checks.js';
import { check, given } from './checks.js';
import { HandlerError } from './error.js';

const TIME = a.is('a Date, or a time as a string', (one) => typeof one === 'string' || one instanceof Date);
const CONDITION = a.record({ type: a.string }, { status: a.anything, reason: a.string, message: a.string });
const STATUSES = new Map([[true, 'True'], [false, 'False'], [undefined, 'Unknown']]);

/** @type {typeof import('./conditions.js').forObject} */
export function forObject(object, now, condition) {
  check('conditions.forObject', arguments, { object: a.object, now: TIME, condition: CONDITION });
  const { type, reason, message = '' } = given(condition);
  const holds = condition.status;
  const status = STATUSES.get(holds);
  if (!status) throw new HandlerError(`the status of the condition \`${type}\` must be true, false or undefined`, { fatal: true });
  const earlier = find(object, type);
  // Typed clients drop fractions of a second, which would count as a change.
  const lastTransitionTime = (earlier?.status === status && earlier.lastTransitionTime) || (now instanceof Date ? now.toISOString() : now).replace(/\.\d+/, '');
  return { type, status, reason, message, lastTransitionTime, observedGeneration: object.metadata?.generation };
}

/** @type {typeof import('./conditions.js').find} */
export function find(object, type) {
  check('conditions.find', arguments, { object: a.nullable(a.object), type: a.string });
  return object?.status?.conditions?.find((condition) => condition.type === type);
}

/** @type {typeof import('./conditions.js').isTrue} */
export function isTrue(object, type) {
  check('conditions.isTrue', arguments, { object: a.nullable(a.object), type: a.string });
  const condition = find(object, type);
  const observed = condition?.observedGeneration ?? object?.status?.observedGeneration;
  const isStale = typeof observed === 'number' && observed < (object?.metadata?.generation ?? 0);
  return condition?.status === 'True' && !isStale;
}
