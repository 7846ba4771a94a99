// Converts quantities, such as `500m` and `1.5Gi`, to integers and back.

import { HandlerError } from './error.js';

const SYNTAX = /^([+-]?)(?=\.?\d)(\d{0,99})(?:\.(\d{0,99}))?(?:([numkMGTPE])|([KMGTPE]i)|[eE]([+-]?\d{1,4}))?$/;
const DECIMAL = ['n', 'u', 'm', '', 'k', 'M', 'G', 'T', 'P', 'E'];
const BINARY = ['', 'Ki', 'Mi', 'Gi', 'Ti', 'Pi', 'Ei'];

/** @type {typeof import('./quantities.js').value} */
export const value = (quantity) => scaled(quantity, 0);

/** @type {typeof import('./quantities.js').milliValue} */
export const milliValue = (quantity) => scaled(quantity, 3);

/** @type {typeof import('./quantities.js').formatBinary} */
export function formatBinary(units) {
  let suffix = '';
  for (const larger of BINARY.slice(1)) {
    if (units !== 0 && units % 1024 === 0) [units, suffix] = [units / 1024, larger];
  }
  return `${units}${suffix}`;
}

/** @type {typeof import('./quantities.js').formatMilli} */
export const formatMilli = (thousandths) => (thousandths % 1000 ? `${thousandths}m` : `${thousandths / 1000}`);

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
