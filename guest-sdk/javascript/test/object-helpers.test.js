import assert from 'node:assert/strict';
import { test } from 'node:test';

import * as conditions from 'configurator-sdk/conditions';
import * as owners from 'configurator-sdk/owners';
import * as quantities from 'configurator-sdk/quantities';

const app = (generation, uid) => ({
  apiVersion: 'a/v1',
  kind: 'App',
  metadata: { name: 'web', uid, generation },
  status: {
    observedGeneration: 2,
    conditions: [
      { type: 'Available', status: 'True', lastTransitionTime: 'earlier' },
      { type: 'Old', status: 'True', observedGeneration: 1 },
      { type: 'Failed', status: 'False' },
    ],
  },
});

test('the time changes only with the status', () => {
  const now = '2026-01-01T00:00:00Z';
  const available = (status) => conditions.forObject(app(3), '2026-01-01T00:00:00.250Z', { type: 'Available', status, reason: 'Why' });
  for (const [holds, status, lastTransitionTime] of [[true, 'True', 'earlier'], [false, 'False', now], [undefined, 'Unknown', now]]) {
    assert.deepEqual(available(holds), { type: 'Available', status, reason: 'Why', message: '', lastTransitionTime, observedGeneration: 3 });
  }
  assert.throws(() => available('False'), /must be true, false or undefined/);
});

test('a stale or absent condition is not true', () => {
  for (const type of ['Available', 'Old', 'Failed', 'Absent']) {
    assert.deepEqual([app(2), app(3), undefined].map((one) => conditions.isTrue(one, type)), [type === 'Available', false, false]);
  }
});

test('an owner is identified by its uid', () => {
  const owner = owners.reference(app(1, '1'));
  assert.deepEqual(owner, { apiVersion: 'a/v1', kind: 'App', name: 'web', uid: '1', controller: true });
  assert.deepEqual(['1', '2'].map((uid) => owners.isOwnedBy({ metadata: { ownerReferences: [owner] } }, app(1, uid))), [true, false]);
  assert.throws(() => owners.reference(app(1)), /`metadata.uid`/);
});

test('quantities are exact and round away from zero', () => {
  const texts = ['0', 2.007, '-1500m', '+.5Ki', '1.k', '1E3', '1n', '1e-99'];
  assert.deepEqual(texts.map(quantities.value), [0, 3, -2, 512, 1000, 1000, 1, 1]);
  assert.deepEqual(texts.map(quantities.milliValue), [0, 2007, -1500, 512_000, 1e6, 1e6, 1, 1]);
});

test('malformed and huge quantities are refused', () => {
  for (const text of ['', '.', 'Gi', '1K', '1GB', '1 Gi', '1\n', '1.2.3', '--1', '1e', '٣', '8Pi', '1e999999999']) {
    assert.throws(() => quantities.value(text), /malformed or out of range/, text);
  }
});

test('formatting is exact', () => {
  assert.deepEqual([0, 1000, -2048, 1536 << 20].map(quantities.formatBinary), ['0', '1000', '-2Ki', '1536Mi']);
  assert.deepEqual([0, -1500, 2000].map(quantities.formatMilli), ['0', '-1500m', '2']);
});
