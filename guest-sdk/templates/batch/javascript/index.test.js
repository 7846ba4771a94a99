// The tests call a handler like any function.

import assert from 'node:assert/strict';
import test from 'node:test';

import { Input } from 'configurator-sdk';

import { readNodes } from './index.js';

test('Pods on one Node share a read', () => {
  const pod = (name) => ({ metadata: { namespace: 'shop', name }, spec: { nodeName: 'worker-1' } });
  const output = readNodes(Input.of({ objects: [pod('api'), pod('web')] }));
  assert.deepEqual(output.requests.map((read) => read.groupBy), ['nodes']);
});
