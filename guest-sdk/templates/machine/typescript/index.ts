// Stages a MyKind, waits for its approval, and publishes it.

import { handlers, type Input, Output, request } from 'configurator-sdk';
import { CONFIG_MAP } from 'configurator-sdk/kubernetes';

interface MyType {
  metadata: { namespace: string; name: string };
  spec: { version: string };
}

export function stage(input: Input<MyType>): Output {
  return deploy(input.object, 'staging');
}

export function approve(input: Input<MyType>): Output {
  // The host calls this handler again when the signal arrives.
  if (input.context.cause.kind === 'signal') {
    return new Output();
  }
  return new Output().wait({ signals: ['approved'] });
}

export function publish(input: Input<MyType>): Output {
  return deploy(input.object, 'live');
}

/** Writes the version to the ConfigMap of an environment. */
function deploy({ metadata, spec }: MyType, environment: string): Output {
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
