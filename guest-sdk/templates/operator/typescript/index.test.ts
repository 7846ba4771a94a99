// The tests call a handler like any function.

import assert from 'node:assert/strict';
import test from 'node:test';

import { FakeCluster, Output, request } from 'configurator-sdk';
import { CONFIG_MAP } from 'configurator-sdk/kubernetes';

import { cleanup, reconcile } from './index.js';

const metadata = { namespace: 'shop', name: 'web', uid: '1' };
const myobject = { apiVersion: 'example.org/v1', kind: 'MyKind', metadata, spec: { image: 'nginx:1', replicas: 1 } };

test('a MyKind is available when its Deployment is', () => {
  for (const status of ['True', 'False']) {
    const cluster = new FakeCluster({ members: { deployment: { status: { conditions: [{ type: 'Available', status }] } } } });
    const [update] = reconcile(myobject, cluster).toWire().statuses;
    assert.equal(JSON.parse(update.status).conditions[0].status, status);
  }
});

test('the cleanup deletes the ConfigMap', () => {
  assert.deepEqual(cleanup(myobject).toWire(), new Output(request('unpublish', CONFIG_MAP.delete('default', 'mykinds.shop.web'))).toWire());
});
