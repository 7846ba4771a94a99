// Converts quantities, such as `500m` and `1.5Gi`, to integers and back.

import * as a from './checks.js';
import { check } from './checks.js';
import { HandlerError } from './error.js';

const QUANTITY = a.is('a string or a number', (one) => typeof one === 'string' || Number.isFinite(one));
const SYNTAX = /^([+-]?)(?=\.?\d)(\d{0,99})(?:\.(\d{0,99}))?(?:([numkMGTPE])|([KMGTPE]i)|[eE]([+-]?\d{1,4}))?$/;
const DECIMAL = ['n', 'u', 'm', '', 'k', 'M', 'G', 'T', 'P', 'E'];
const BINARY = ['', 'Ki', 'Mi', 'Gi', 'Ti', 'Pi', 'Ei'];

/** @type {typeof import('./quantities.js').value} */
export function value(quantity) {
  check('quantities.value', arguments, { quantity: QUANTITY });
  return scaled(quantity, 0);
}

/** @type {typeof import('./quantities.js').milliValue} */
export function milliValue(quantity) {
  check('quantities.milliValue', arguments, { quantity: QUANTITY });
  return scaled(quantity, 3);
}

/** @type {typeof import('./quantities.js').formatBinary} */
export function formatBinary(units) {
  check('quantities.formatBinary', arguments, { units: a.number });
  let suffix = '';
  for (const larger of BINARY.slice(1)) {
    if (units !== 0 && units % 1024 === 0) [units, suffix] = [units / 1024, larger];
  }
  return `${units}${suffix}`;
}

/** @type {typeof import('./quantities.js').formatMilli} */
export function formatMilli(thousandths) {
  check('quantities.formatMilli', arguments, { thousandths: a.number });
  return thousandths % 1000 ? `${thousandths}m` : `${thousandths / 1000}`;
}

/** @type {(quantity: string | number, scale: number) => number} */
function scaled(quantity, scale) {
  const match = SYNTAX.exec(String(quantity));
  if (match) {
    const [, sign, whole, fraction = '', decimal = '', binary = '', written] = match;
    const digits = BigInt(whole + fraction) << BigInt(10 * BINARY.indexOf(binary));
    const exponent = Number(written ?? 3 * DECIMAL.indexOf(decimal) - 9) + scale - fraction.length;
    const power = 10n ** BigInt(Math.abs(exponent));
    const magnitude = exponent < 0 ? (digits + power - 1n) / power : digits * power;
    if (magnitude <= Number.MAX_SAFE_INTEGER) return Number(sign === '-' ? -magnitude : magnitude);
  }
  throw new HandlerError(`the quantity \`${quantity}\` is malformed or out of range; write it like 500m, 2 or 1.5Gi`, { fatal: true });
}
