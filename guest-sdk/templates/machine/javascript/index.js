// Stages a MyKind, waits for its approval, and publishes it.

import { handlers, Output, request } from 'configurator-sdk';
import { CONFIG_MAP } from 'configurator-sdk/kubernetes';

/** @import { Input } from 'configurator-sdk' */

/** @param {Input} input */
export function stage(input) {
  return deploy(input, 'staging');
}

/** @param {Input} input */
export function approve(input) {
  // The host calls this handler again when the signal arrives.
  if (input.context.cause.kind === 'signal') {
    return new Output();
  }
  return new Output().wait({ signals: ['approved'] });
}

/** @param {Input} input */
export function publish(input) {
  return deploy(input, 'live');
}

/**
 * Writes the version to the ConfigMap of an environment.
 *
 * @param {Input} input
 * @param {string} environment
 */
function deploy(input, environment) {
  const { metadata, spec } = input.object;
  const { namespace } = metadata;
  const name = `${metadata.name}-${environment}`;
  const body = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { namespace, name }, data: { version: spec.version } };
  return new Output(request('deploy', CONFIG_MAP.apply(namespace, name, body)));
}

export default handlers({
  stage: { run: stage, description: 'Deploys the version to staging.' },
  approve: { run: approve, description: 'Waits for an approval.' },
  publish: { run: publish, description: 'Makes the version live.' },
});
