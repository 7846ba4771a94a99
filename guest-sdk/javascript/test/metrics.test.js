import assert from 'node:assert/strict';
import test from 'node:test';

import { metrics } from 'configurator-sdk';

test('samples are requests to the reserved extension', () => {
  const circular = {};
  circular.self = circular;
  for (const [sample, verb, body] of [
    [metrics.counter('a', 1, { k: 'v' }), 'add', '{"buckets":[],"labels":{"k":"v"},"value":1}'],
    [metrics.gauge('a', 1), 'set', '{"buckets":[],"labels":{},"value":1}'],
    [metrics.histogram('a', 1, [2.5]), 'observe', '{"buckets":[2.5],"labels":{},"value":1}'],
    [metrics.remove('a'), 'remove', '{"buckets":[],"labels":{},"value":0}'],
    [metrics.gauge('a', 1, circular), 'set', 'null'],
  ]) {
    assert.deepEqual(sample.operation.val, { extension: 'configurator.dev/metrics', verb, target: 'a', body });
  }
});
