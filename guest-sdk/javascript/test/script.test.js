import assert from 'node:assert/strict';
import { test } from 'node:test';

import * as base64 from '../src/base64.js';
import { FakeCluster, http, pods, reviews } from '../src/index.js';
import { POD, TOKEN_REVIEW } from '../src/kubernetes.js';

const command = ['psql'];
const PSQL = ['shop', 'db-0', ['psql', 'a b']];

test('the first match answers under the options of the command', () => {
  const bytes = Uint8Array.of(255, 0);
  const cluster = new FakeCluster({
    execs: [
      { command, pod: 'db-1', lost: true },
      { command, stdin: 'DROP', lost: true },
      { command, once: true, exitCode: 3, stderr: 'né' },
      { command, stdout: bytes },
    ],
  });
  const { exitCode, stderr, truncated } = cluster.exec(...PSQL, { check: false, limitBytes: 2, repeatable: true });
  assert.deepEqual([exitCode, stderr, truncated], [3, 'n', true]);
  const { stdout, stdoutBytes } = cluster.exec(...PSQL, { stdin: bytes, binary: true, timeout: 5 });
  assert.deepEqual([stdout, stdoutBytes], ['\ufffd\0', bytes]);
  assert.equal(cluster.send('drop', pods.exec(...PSQL, { stdin: 'DROP x' }), { onError: 'catch-error' }).error.kind, 'outcome-unknown');
  assert.deepEqual(cluster.commands[1], { namespace: 'shop', pod: 'db-0', container: undefined, command: ['psql', 'a b'], stdin: bytes });
  assert.deepEqual(cluster.sent.map((one) => one.requestName), ['exec shop/db-0', 'exec shop/db-0#2', 'drop']);
  assert.equal(cluster.sent[1].timeout, 5);
});

test('an uncaught failure ends the attempt', () => {
  for (const [answer, fatal] of [[{ command, exitCode: 1 }, false], [{ command, lost: true }, true], [{ command: ['ls'] }, true]]) {
    const cluster = new FakeCluster({ execs: [answer] });
    assert.throws(() => cluster.send('a', pods.exec(...PSQL)), { fatal });
    assert.throws(() => cluster.config('zone'), /send#a/);
  }
});

test('a command that a host refuses is an error', () => {
  for (const invalid of [['ls'], [['ls -l']], [[]], [['sleep', 1]], [['ls'], { limitBytes: 0 }]]) {
    assert.throws(() => new FakeCluster({ execs: [{ command: [] }] }).exec('shop', 'db-0', ...invalid), { fatal: true });
  }
});

test('logs, reviews and discovery follow the script', () => {
  const cluster = new FakeCluster({
    logs: { 'shop/db-0/main previous': 'a\nb\nc\n' },
    reviews: [{ kind: TOKEN_REVIEW, spec: { token: 'good' }, status: { authenticated: true } }],
    kinds: [POD],
    serverVersion: 'v1.34+',
    writeOnly: true,
  });
  const log = cluster.logs('shop', 'db-0', { container: 'main', previous: true, tailLines: 2, limitBytes: 3 });
  assert.deepEqual(log, { text: 'b\nc', truncated: true });
  assert.equal(cluster.logs('shop', 'db-0'), undefined);
  assert.equal(cluster.serverVersion().minor, 34);
  assert.deepEqual(cluster.kinds()[0].resource, POD);
  assert.deepEqual(cluster.review(TOKEN_REVIEW, { token: 'good' }), { allowed: false, authenticated: true, status: { authenticated: true } });
  assert.equal(cluster.read(reviews.review(TOKEN_REVIEW, { token: 'good' })).name, 'read#tokenreviews.authentication.k8s.io /');
  assert.deepEqual(cluster.list(TOKEN_REVIEW), []);
  assert.throws(() => cluster.review(TOKEN_REVIEW, { token: 'bad' }), /no answer/);
});

test('a link is found despite delimiters in URLs and titles', () => {
  const links = ['</0>; title="\\", </x>; rel=next"; rel=prev; rel=next', '</y>; flag, </A?b=1,2;3>; REL = "last Next"'];
  const cluster = new FakeCluster({ responses: { 'GET endpoint://api@/1': [200, {}, links.map((link) => ['link', link])] } });
  const response = cluster.fetch(http.follow('api', '/1'));
  assert.deepEqual(['prev', 'next', 'nex'].map((relation) => response.link(relation)), ['/0', '/A?b=1,2;3', undefined]);
});

test('Base64 agrees with Node.js', () => {
  for (let length = 0; length <= 256; length++) {
    const bytes = Uint8Array.from({ length }, (_, index) => 255 - index);
    const text = btoa(String.fromCharCode(...bytes));
    assert.deepEqual([base64.encode(bytes), base64.decode(text)], [text, bytes]);
  }
});
