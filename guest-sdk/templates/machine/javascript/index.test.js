// The tests call a handler like any function.

import assert from 'node:assert/strict';
import test from 'node:test';

import { Input } from 'configurator-sdk';

import { approve } from './index.js';

test('a MyKind waits for its approval', () => {
  assert.equal(approve(Input.of()).toWire().outcome.tag, 'wait');
});

test('an approval completes the step', () => {
  const approved = Input.of({ cause: { signal: { name: 'approved' } } });
  assert.equal(approve(approved).toWire().outcome.tag, 'done');
});
