// The tests call a handler like any function.

import assert from 'node:assert/strict';
import test from 'node:test';

import { FakeCluster } from 'configurator-sdk';

import { reconcile } from './index.js';

test('the owner is greeted', () => {
  const team = { kind: 'ConfigMap', metadata: { namespace: 'shop', name: 'team' }, data: { owner: 'ann' } };
  const output = reconcile({ metadata: { name: 'shop' } }, new FakeCluster({ objects: [team] }));
  assert.match(JSON.stringify(output.toWire().desired), /hello, ann/);
});
