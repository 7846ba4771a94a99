import assert from 'node:assert/strict';
import test from 'node:test';

import { Input } from 'configurator-sdk';
import { converter, defaulter, Denied, validator } from 'configurator-sdk/webhook';

function call(run, request = {}) {
  return JSON.parse(run(Input.of({ object: { size: 1 }, args: { 'configurator.dev/webhook': request } })).toWire().output);
}

test('a denial keeps its warnings', () => {
  const validate = validator((app, request) => {
    request.warn(request.operation);
    throw new Denied(`${app.size} is not ${request.oldObject.size}`);
  });
  assert.deepEqual(call(validate, { operation: 'UPDATE', oldObject: { size: 2 } }), { denied: '1 is not 2', warnings: ['UPDATE'] });
});

test('only defaulters and converters return the object', () => {
  const grow = (app) => void app.size++;
  assert.deepEqual(call(validator(grow)), { warnings: [] });
  assert.deepEqual(call(defaulter(grow)), { base: { size: 1 }, object: { size: 2 }, warnings: [] });
  assert.deepEqual(call(converter((app, to) => void (app.to = to)), { desiredAPIVersion: 'v2' }), { object: { size: 1, to: 'v2' } });
});

test('a returned value is a failure', () => {
  assert.throws(() => call(validator(() => false)), TypeError);
});

test('an async function is awaited', async () => {
  const input = Input.of({ args: { 'configurator.dev/webhook': {} } });
  const denial = await validator(() => Promise.reject(new Denied('no')))(input);
  assert.deepEqual(JSON.parse(denial.toWire().output), { denied: 'no', warnings: [] });
  await assert.rejects(validator(async () => false)(input), TypeError);
});

test('denied fields become causes', () => {
  const validate = validator((_, request) => request.denyField('size', `no ${request.subResource}`));
  assert.deepEqual(call(validate, { subResource: 'scale' }), { causes: [{ field: 'size', message: 'no scale' }], warnings: [] });
});

test('a swallowed suspension allows nothing', () => {
  const validate = validator((_, { cluster }) => assert.throws(() => cluster.config('limit')));
  const { output, reads } = validate(Input.of({ args: { 'configurator.dev/webhook': {} } })).toWire();
  assert.deepEqual([output, reads.length], [undefined, 1]);
});

test('a denied field outlasts an error, a returned value and a suspension', () => {
  const causes = [{ field: 'size', message: 'no' }];
  const after = (next) => call(validator((_, request) => request.denyField('size', 'no') ?? next(request)));
  assert.deepEqual(after(() => assert.fail(new Error('typo'))), { causes, error: 'Error: typo', warnings: [] });
  assert.deepEqual(after(() => false), { causes, warnings: [] });
  assert.deepEqual(after(({ cluster }) => cluster.config('limit')), { causes });
});
