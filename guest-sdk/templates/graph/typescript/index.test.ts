// The tests call a handler like any function.

import assert from 'node:assert/strict';
import test from 'node:test';

import { Input } from 'configurator-sdk';

import { root } from './index.js';

test('the Service waits for the Deployment', () => {
  const object = { metadata: { namespace: 'shop', name: 'web' }, spec: { image: 'nginx:1' } };
  const [deployment, service] = root(Input.of({ object })).toWire().desired.entries;
  assert.deepEqual(service.dependsOn, [deployment.name]);
});
