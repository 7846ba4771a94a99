import assert from 'node:assert/strict';
import { test } from 'node:test';

import { Basic } from '../src/configstore.js';
import { FakeCluster } from '../src/index.js';
import { DEPLOYMENT } from '../src/kubernetes.js';
import { Secret } from '../src/secretstore.js';

test('withheld content names its rule, and the identity stays readable', () => {
  const cluster = new FakeCluster({ writeOnly: true });
  const secret = cluster.send('a', new Secret('db').create()).object;
  assert.throws(() => secret.value, /secretstore: \{names: \[db\], verbs: \[get\]\}/);
  assert.deepEqual(secret, { name: 'db', version: 1 });
  assert.throws(() => cluster.send('b', new Basic('zone').put('1')).found.value, /configstore: \{prefixes: \[zone\]/);
  const web = cluster.send('c', DEPLOYMENT.apply('shop', 'web', {})).object;
  assert.throws(() => web.status?.replicas, /apiGroups: \["apps"\], resources: \[deployments\], namespaces: \[shop\], names: \[web\]/);
  assert.throws(() => cluster.send('d', DEPLOYMENT.apply('shop', 'web', {})).objectJson.exact.spec, /withheld/);
  web.spec = {};
  assert.deepEqual([web.metadata.name, web.spec], ['web', {}]);
});
