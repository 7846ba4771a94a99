// Gives every MyKind a Deployment, and a Service when the Deployment is ready.

import { desiredEntry, desiredSet, handlers, Output } from 'configurator-sdk';

/** @import { Input } from 'configurator-sdk' */

/** @param {Input} input */
export function root(input) {
  const { namespace, name } = input.object.metadata;
  const labels = { app: name };
  const deployment = {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { namespace, name },
    spec: {
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec: { containers: [{ name: 'app', image: input.object.spec.image }] } },
    },
  };
  const service = { apiVersion: 'v1', kind: 'Service', metadata: { namespace, name }, spec: { selector: labels, ports: [{ port: 80 }] } };
  return new Output().desired(
    desiredSet([desiredEntry('deployment', deployment), desiredEntry('service', service, { dependsOn: ['deployment'] })]),
  );
}

export default handlers({ root: { run: root, description: 'Returns the objects of a MyKind.' } });
