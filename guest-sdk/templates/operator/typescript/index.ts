// Gives every MyKind a Deployment, and publishes its image in a ConfigMap of the namespace `default`.

import { type Cluster, desired, handlers, Output, reconciler, request } from 'configurator-sdk';
import * as conditions from 'configurator-sdk/conditions';
import { CONFIG_MAP } from 'configurator-sdk/kubernetes';

import type { MyType } from './myobject.js';

/** Returns what should exist for a MyKind, and its status. */
export function reconcile(myobject: MyType, cluster: Cluster): Output {
  const status = conditions.isTrue(cluster.member('deployment'), 'Available');
  const available = { type: 'Available', status, reason: status ? 'Running' : 'Waiting' };
  return desired({ deployment: deployment(myobject) })
    .request(request('publish', CONFIG_MAP.apply('default', entryName(myobject), { data: { image: myobject.spec.image } })))
    .status({ conditions: [conditions.forObject(myobject, cluster.input.context.now, available)] });
}

/** Removes what is outside the desired set. The host deletes the Deployment. */
export function cleanup(myobject: MyType): Output {
  return new Output(request('unpublish', CONFIG_MAP.delete('default', entryName(myobject))));
}

export default handlers({ reconcile: reconciler(reconcile), cleanup: reconciler(cleanup) });

function entryName({ metadata }: MyType): string {
  return `mykinds.${metadata.namespace}.${metadata.name}`;
}

function deployment(myobject: MyType) {
  const labels = { app: myobject.metadata.name };
  return {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { name: myobject.metadata.name },
    spec: {
      replicas: myobject.spec.replicas,
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec: { containers: [{ name: 'app', image: myobject.spec.image }] } },
    },
  };
}
