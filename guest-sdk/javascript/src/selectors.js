// Selectors, as text or as objects.

/** @import { Check } from './checks.js' */
/** @import { Untyped } from './cluster.js' */

import { is, isRecord, listOf, mapOf, mustBe, oneOf, record, string } from './checks.js';

/** Any other character would change the meaning of the selector. */
const WORD = /^[\w./-]*$/;
const word = is('a string of letters, digits and -_./', (value) => typeof value === 'string' && WORD.test(value));
/** @type {Check} */
const key = (value) => (value === '' ? ' must not be empty' : word(value));

/** @type {(value: Check) => Check} */
function pairs(value) {
  const values = mapOf(value);
  return (map) => values(map) ?? (Object.keys(map).some(key) ? ' must have keys of letters, digits and -_./' : undefined);
}

const requirement = record({ key, operator: oneOf('In', 'NotIn', 'Exists', 'DoesNotExist') }, { values: listOf(word) });
/** @type {Check} */
function expression(value) {
  const mistake = requirement(value);
  if (mistake || value.operator.endsWith('In') === Boolean(value.values?.length)) return mistake;
  return '.values must have items with In and NotIn, and none with Exists and DoesNotExist';
}

const labelPairs = pairs(word);
const fieldPairs = pairs(string);
const structured = record({}, { matchLabels: labelPairs, matchExpressions: listOf(expression) });
/** @type {(value: object) => boolean} */
const isStructured = (value) => 'matchLabels' in value || 'matchExpressions' in value;

/** @type {Check} */
export function labels(value) {
  if (!isRecord(value)) return typeof value === 'string' ? undefined : mustBe('a string or an object', value);
  return (isStructured(value) ? structured : labelPairs)(value);
}

/** @type {Check} */
export function fields(value) {
  return typeof value === 'string' ? undefined : fieldPairs(value);
}

/**
 * Returns a label selector as text.
 * @param {Untyped} selector
 * @returns {string | undefined}
 */
export function labelText(selector) {
  if (!isRecord(selector)) return selector;
  const { matchLabels, matchExpressions } = isStructured(selector) ? selector : { matchLabels: selector, matchExpressions: [] };
  const equal = Object.entries(matchLabels ?? {}).map(([name, value]) => `${name}=${value}`);
  return [...equal.sort(), ...(matchExpressions ?? []).map(expressionText)].join(',') || undefined;
}

/** @param {{ key: string, operator: string, values?: string[] }} expression */
function expressionText({ key, operator, values }) {
  if (operator.endsWith('In')) return `${key} ${operator.toLowerCase()} (${values})`;
  return operator === 'Exists' ? key : `!${key}`;
}

/**
 * Returns a field selector as text.
 * @param {Untyped} selector
 * @returns {string | undefined}
 */
export function fieldText(selector) {
  if (!isRecord(selector)) return selector;
  const terms = Object.entries(selector).map(([path, value]) => `${path}=${value.replace(/[\\,=]/g, '\\$&')}`);
  return terms.sort().join(',') || undefined;
}
