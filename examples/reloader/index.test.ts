import assert from 'node:assert/strict';
import test from 'node:test';

import { FakeCluster } from 'configurator-sdk';

import { reload } from './index.js';

const name = 'used';
const metadata = { namespace: 'shop', name, uid: '1' };
const run = (pod: object, ...objects: object[]) =>
  reload({ metadata, spec: { template: { spec: { containers: [], ...pod } } } }, new FakeCluster({ objects }))?.toWire();

test('each kind of reference follows the data, and ignores labels', () => {
  for (const [kind, field] of [['ConfigMap', 'configMap'], ['Secret', 'secret']]) {
    for (const pod of [
      { containers: [{ env: [{ value: 'plain' }, { valueFrom: { [`${field}KeyRef`]: { name } } }] }] },
      { initContainers: [{ envFrom: [{ [`${field}Ref`]: { name } }] }] },
      { volumes: [{ [field]: kind === 'Secret' ? { secretName: name } : { name } }] },
      { volumes: [{ projected: { sources: [{ [field]: { name } }] } }] },
    ]) {
      const object = { kind, metadata, data: { a: '1' } };
      assert.notDeepEqual(run(pod, object), run(pod, { ...object, data: { a: '2' } }));
      assert.deepEqual(run(pod, object), run(pod, { ...object, metadata: { ...metadata, labels: { a: 'b' } } }));
    }
  }
});

test('only an optional object may be missing', () => {
  assert.equal(run({ volumes: [{ configMap: { name } }] }), undefined);
  assert.ok(run({ volumes: [{ configMap: { name, optional: true } }] }));
});
