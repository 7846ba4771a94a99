import assert from 'node:assert/strict';
import { test } from 'node:test';

import { FakeCluster, http, Input, Output, reconciler, Result, State } from '../src/index.js';
import { POD, SECRET } from '../src/kubernetes.js';

const web = { kind: 'Pod', metadata: { namespace: 'shop', name: 'web', labels: { app: 'web' } } };

test('plain objects answer the reads of a test', () => {
  const responses = { 'POST https://example.org': [201, 7] };
  const cluster = new FakeCluster({ objects: [web], members: { web }, config: { zone: 'a' }, secrets: { token: 't' }, responses });
  assert.deepEqual([cluster.get(POD, 'shop', 'web'), cluster.member('web'), cluster.get(SECRET, 'shop', 'web')], [web, web, undefined]);
  assert.deepEqual([cluster.config('zone'), cluster.secret('token')], ['a', 't']);
  for (const [labels, count] of Object.entries({ 'app=web,!x': 1, 'app in (db, web),app': 1, 'app!=web': 0, 'app notin (web)': 0, x: 0 })) {
    assert.equal(cluster.list(POD, '', { labels, fields: 'metadata.name=web' }).length, count, labels);
  }
  assert.equal(cluster.send('create', http.post('https://example.org')).response.json(), 7);
  assert.equal(cluster.sent[0].requestName, 'create');
  assert.throws(() => cluster.fetch('https://example.org'), /no response to `GET/);
});

test('an async function suspends like any other, even if it swallows the suspension', async () => {
  const read = (_, cluster) => cluster.get(POD, 'shop', 'web');
  const later = async (_, cluster) => read(await _, cluster);
  for (const run of [later, (...all) => later(...all).catch(() => new Output())]) {
    assert.deepEqual((await reconciler(run)(Input.of())).toWire(), reconciler(read)(Input.of()).toWire());
  }
});

test('without a suspension, an error counts and nothing is an empty output', () => {
  assert.throws(() => reconciler(() => JSON.parse('{'))(Input.of()), SyntaxError);
  assert.deepEqual(reconciler(() => {})(Input.of()).toWire(), new Output().toWire());
});

test('a test sets the trigger, and reads only metadata', () => {
  const trigger = { kind: 'tick', time: '2026-01-31T08:00:00.000Z' };
  const cluster = new FakeCluster({ objects: [{ ...web, spec: {} }], trigger });
  assert.deepEqual([cluster.trigger, cluster.input.args, Input.of({ trigger }).trigger], [trigger, [], trigger]);
  assert.deepEqual(cluster.list(POD, 'shop', { metadataOnly: true }), [web]);
  assert.deepEqual(cluster.get(POD, 'shop', 'web', { follow: [] }).spec, {});
});

test('the host is asked for exactly the reads with which the call would suspend', (t) => {
  const answer = (name) => Result.answered(name, [name.split('/')[1]]);
  const names = (reads) => reads.map((read) => read.requestName.split('/')[1]).join(' ');
  const asked = [];
  globalThis.__configuratorTryRead = (reads) => {
    asked.push(names(reads));
    return names(reads).includes('cold') ? null : reads.map((read) => answer(read.requestName).toWire());
  };
  t.after(() => delete globalThis.__configuratorTryRead);
  const seen = [];
  const run = reconciler((_, cluster) => {
    for (const round of [[], ['known'], ['a', 'b', 'a'], ['c', 'cold'], ['d']]) {
      try {
        seen.push(...cluster.readAll(round.map((name) => POD.get('shop', name))).map((result) => result.object));
      } catch {
        seen.push('suspended');
      }
    }
  });
  const output = run(Input.of({ last: State.of({ results: ['read#pods shop/known', 'read#pods shop/b'].map(answer) }) }));
  assert.deepEqual(seen, ['known', 'a', 'b', 'a#2', 'suspended', 'suspended']);
  assert.equal(names(output.toWire().reads), 'c cold');
  assert.equal(reconciler((_, cluster) => cluster.send('x', POD.delete('shop', 'a')))(Input.of()).requests.length, 1);
  assert.deepEqual(asked, ['a a#2', 'c cold']);
});
