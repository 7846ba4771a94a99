import assert from 'node:assert/strict';
import { test } from 'node:test';

import { ignoreUnhandledRejections, installPromise, resetJobs, settle } from '../src/promise.js';

const engine = {};
installPromise(engine);
const Queued = engine.Promise;

function trace({ Promise, queueMicrotask }) {
  const seen = [];
  const see = (value) => seen.push(value);
  Promise.resolve(1).then(() => Promise.resolve('adopted')).then(see);
  Promise.reject('passed on').then(see).finally(() => see('finally')).catch(see);
  Promise.any([Promise.reject(1), { then: (resolve) => [resolve('first'), resolve('second')] }]).then(see);
  Promise.race([new Promise(() => {}), 'race']).then(see);
  Promise.allSettled([1, new Promise(() => JSON.parse('{'))]).then((all) => see(all.map(({ status }) => status)));
  const cycle = Promise.resolve().then(() => cycle);
  cycle.catch((error) => see(error.name));
  queueMicrotask(() => see('microtask'));
  return Promise.all([seen]);
}

test('jobs run in the same order as in Node.js', async () => {
  const expected = await trace(globalThis);
  await new Promise(setImmediate);
  assert.equal(expected[0].length, 8);
  assert.deepEqual(settle(trace(engine)), expected);
});

test('a promise that never settles is an error', () => {
  assert.throws(() => settle(new Queued(() => {})), /never settles/);
});

test('an unhandled rejection fails only its own call', () => {
  const call = () => settle(Queued.resolve().then(() => void Queued.reject(new Error('lost'))));
  ignoreUnhandledRejections();
  call();
  resetJobs();
  assert.equal(settle(Queued.resolve(1)), 1);
  assert.throws(call, /lost/);
});
