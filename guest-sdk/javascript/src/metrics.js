// Metrics that the host exports to Prometheus. A sample is a request that needs no capability and has no result.
//
//   return new Output(metrics.counter('backups', 1, { tier: 'gold' }));

import { Extension } from './extension.js';
import { request } from './request.js';

/** @type {typeof import('./metrics.js').counter} */
export const counter = (name, value, labels) => sample('add', name, value, [], labels);

/** @type {typeof import('./metrics.js').gauge} */
export const gauge = (name, value, labels) => sample('set', name, value, [], labels);

/** @type {typeof import('./metrics.js').histogram} */
export const histogram = (name, value, buckets, labels) => sample('observe', name, value, buckets, labels);

/** @type {typeof import('./metrics.js').remove} */
export const remove = (name, labels) => sample('remove', name, 0, [], labels);

/**
 * @param {string} verb
 * @param {string} name
 * @param {number} value
 * @param {readonly number[]} buckets
 * @param {import('./metrics.js').Labels} labels
 */
function sample(verb, name, value, buckets, labels = {}) {
  const extension = new Extension('configurator.dev/metrics');
  try {
    return request('metric', extension.requestWith(verb, String(name), { buckets, labels, value }));
  } catch {
    // JSON cannot hold the sample. The host drops and reports one without a body.
    return request('metric', extension.requestWith(verb, String(name), null));
  }
}
