// Standard Base64 with padding. The engine of a module has no `Buffer`.

const ALPHABET = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/';

/** @param {Uint8Array} bytes */
export function encode(bytes) {
  const groups = [];
  for (let at = 0; at < bytes.length; at += 3) {
    const bits = (bytes[at] << 16) | (bytes[at + 1] << 8) | bytes[at + 2];
    groups.push(ALPHABET[bits >> 18] + ALPHABET[(bits >> 12) & 63] + ALPHABET[(bits >> 6) & 63] + ALPHABET[bits & 63]);
  }
  return groups.join('').slice(0, Math.ceil((bytes.length * 4) / 3)).padEnd(groups.length * 4, '=');
}

/** @param {string} text */
export function decode(text) {
  const digits = text.split('=')[0];
  const bytes = new Uint8Array((digits.length * 3) >> 2);
  for (let at = 0, bits = 0, next = 0; at < digits.length; at++) {
    bits = (bits << 6) | ALPHABET.indexOf(digits[at]);
    if (at % 4) {
      bytes[next++] = bits >> (6 - 2 * (at % 4));
    }
  }
  return bytes;
}
