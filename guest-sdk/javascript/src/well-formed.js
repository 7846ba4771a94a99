/// <reference lib="es2024.string" />
// Makes the text that crosses to the host valid Unicode. Cutting a string inside an emoji leaves half a character, which UTF-8 cannot hold.

/**
 * Returns a wire value in which U+FFFD replaces each half of a character. Copies only the parts that change.
 * @param {any} value
 * @returns {any}
 */
export function wellFormed(value) {
  if (typeof value === 'string') {
    return value.toWellFormed();
  }
  if (typeof value !== 'object' || value === null || ArrayBuffer.isView(value)) {
    return value;
  }
  /** @type {any} */
  let copy;
  for (const key in value) {
    const part = wellFormed(value[key]);
    if (!Object.is(part, value[key])) {
      copy ??= Array.isArray(value) ? [...value] : { ...value };
      copy[key] = part;
    }
  }
  return copy ?? value;
}
