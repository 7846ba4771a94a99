// The secure random numbers of https://w3c.github.io/webcrypto.

const MAX_BYTES = 65536;

let isCalled = false;

/** Allows random numbers. Code that runs earlier runs at build time, so all instances would share its numbers. */
export function enableCrypto() {
  isCalled = true;
}

/** @param {(length: number) => ArrayLike<number>} randomBytes */
export function createCrypto(randomBytes) {
  /**
   * @template {ArrayBufferView} T
   * @param {T} array
   */
  function getRandomValues(array) {
    if (!isCalled) {
      throw new Error('secure random numbers are unavailable in top-level code; draw them inside a handler');
    }
    if (!ArrayBuffer.isView(array) || !/Int|Uint/.test(Object.prototype.toString.call(array))) {
      throw new TypeError('crypto.getRandomValues takes an array of integers, such as a Uint8Array');
    }
    if (array.byteLength > MAX_BYTES) {
      throw new RangeError(`crypto.getRandomValues fills at most ${MAX_BYTES} bytes at once`);
    }
    new Uint8Array(array.buffer, array.byteOffset, array.byteLength).set(randomBytes(array.byteLength));
    return array;
  }

  function randomUUID() {
    const bytes = getRandomValues(new Uint8Array(16));
    // The version and the variant of RFC 9562.
    bytes[6] = (bytes[6] & 0x0f) | 0x40;
    bytes[8] = (bytes[8] & 0x3f) | 0x80;
    const hex = Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join('');
    return hex.replace(/(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');
  }

  return { getRandomValues, randomUUID };
}
