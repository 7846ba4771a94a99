/**
 * Returns a quantity in whole units, such as bytes. Rounds away from zero. Throws a fatal `HandlerError` if the quantity is malformed, or
 * the result exceeds `Number.MAX_SAFE_INTEGER`.
 */
export function value(quantity: string | number): number;

/** Works like `value`, but returns thousandths, such as millicores. */
export function milliValue(quantity: string | number): number;

/** Writes whole units with the largest binary suffix that is exact, as in `1536Mi`. */
export function formatBinary(units: number): string;

/** Writes thousandths, as in `1500m` or `2`. */
export function formatMilli(thousandths: number): string;
