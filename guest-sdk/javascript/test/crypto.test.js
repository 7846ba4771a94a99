import assert from 'node:assert/strict';
import { test } from 'node:test';

import { createCrypto, enableCrypto } from '../src/crypto.js';

test('crypto fills views of integers, and only inside a call', () => {
  const { getRandomValues, randomUUID } = createCrypto((length) => new Uint8Array(length).fill(255));
  assert.throws(randomUUID, /inside a handler/);
  enableCrypto();
  assert.equal(randomUUID(), 'ffffffff-ffff-4fff-bfff-ffffffffffff');
  const numbers = new Uint16Array(3);
  getRandomValues(numbers.subarray(1, 2));
  assert.deepEqual([...numbers], [0, 65535, 0]);
  for (const invalid of [[0], new Float32Array(1), new DataView(numbers.buffer), new Uint8Array(65537)]) {
    assert.throws(() => getRandomValues(invalid), /crypto.getRandomValues/);
  }
});
