import assert from 'node:assert/strict';
import { test } from 'node:test';

import { again, decoded, desired, desiredEntry, entry, FakeCluster, HandlerError, Input, kubernetes, Output, reconciler, status } from '../src/index.js';
import { validator } from '../src/webhook.js';

const metadata = { namespace: 'shop', name: 'web', uid: 'u1', resourceVersion: '7' };
const web = { apiVersion: 'apps/v1', kind: 'Deployment', metadata };
const patched = (run, object = web) => reconciler(run)(Input.of({ object })).requests.map(({ operation }) => operation.val);

test('a member of desired has the options of its entry, and the name of its key', () => {
  const { entries } = desired({ plain: web, kept: entry(web, { onDelete: 'retain' }) }).toWire().desired;
  assert.deepEqual(entries, [desiredEntry('plain', web), desiredEntry('kept', web, { onDelete: 'retain' })]);
  assert.throws(() => desired({ one: desiredEntry('other', web) }), /members.one is an entry with another name/);
});

test('status, again and now need no Output and no Input', () => {
  assert.deepEqual(status({ a: 1 }).again(5).toWire(), again(5).status({ a: 1 }).toWire());
  assert.deepEqual(new FakeCluster().now, new Date('2026-01-01T00:00:00Z'));
});

test('a patch is for the object and the version that were read', () => {
  const [label] = patched((object, cluster) => cluster.patch(object, { metadata: { labels: { team: null } } }));
  assert.deepEqual([label.group, label.version, label.plural, label.namespace, label.name], ['apps', 'v1', 'deployments', 'shop', 'web']);
  assert.deepEqual([label.resourceBody, label.precondition], ['{"metadata":{"labels":{"team":null}}}', { uid: 'u1', resourceVersion: '7' }]);
});

test('a patch has the plural of the read, or else the regular one', () => {
  const plural = (kind) => patched((object, cluster) => cluster.patch(object, {}), { ...web, kind })[0].plural;
  assert.deepEqual(['Ingress', 'Policy', 'Gateway', 'Patch', 'Endpoints'].map(plural), ['ingresses', 'policies', 'gateways', 'patches', 'endpoints']);
  const cluster = new FakeCluster({ objects: [{ ...web, kind: 'Mouse' }] });
  cluster.patch(cluster.list(new kubernetes.Resource('apps', 'v1', 'mice', 'Mouse'))[0], {});
  assert.equal(cluster.patches[0].operation.val.plural, 'mice');
});

test('a patch that would be lost is refused, and a failed output has none', () => {
  assert.throws(() => patched((object, cluster) => cluster.patch(object, { status: {} })), /would ignore patch.status/);
  assert.throws(() => patched((object, cluster) => [1, 2].forEach(() => cluster.patch(object, {}))), /has a patch already/);
  assert.deepEqual(patched((object, cluster) => cluster.patch(object, {}) ?? new Output().failed(new HandlerError('no'))), []);
  const review = validator((object, { cluster }) => cluster.patch(object, {}));
  assert.throws(() => review(Input.of({ object: web, args: { 'configurator.dev/webhook': {} } })), /a webhook cannot patch/);
});

test('a selector may be an object, whose values stay values', () => {
  const texts = (options) => ['labelSelector', 'fieldSelector'].map((field) => kubernetes.POD.list('', options).val[field]);
  assert.deepEqual(texts({ labels: { b: '2', a: '1' }, fields: { 'spec.nodeName': 'a,b=c' } }), ['a=1,b=2', 'spec.nodeName=a\\,b\\=c']);
  const matchExpressions = [{ key: 'tier', operator: 'NotIn', values: ['a', 'b'] }, { key: 'old', operator: 'DoesNotExist' }];
  assert.deepEqual(texts({ labels: { matchLabels: { a: '1' }, matchExpressions }, fields: {} }), ['a=1,tier notin (a,b),!old', undefined]);
  for (const labels of [{ a: 'b,c' }, { a: undefined }, { 'a!': 'b' }, { matchExpressions: [{ key: 'a', operator: 'In' }] }, { matchLabels: {}, a: 'b' }]) {
    assert.throws(() => texts({ labels }), /options.labels/);
  }
});

test('a value of a Secret is text, and a missing one an error', () => {
  const secret = { kind: 'Secret', data: { password: btoa('p\xc3\xa4ss'), key: btoa('\xff') } };
  assert.equal(decoded(secret, 'password'), 'päss');
  assert.throws(() => decoded(secret, 'token'), /has no key token; it has: password, key/);
  assert.throws(() => decoded(secret, 'key'), /holds no text/);
});
