// Gives every Namespace a ConfigMap that greets its owner.

import { type Cluster, desired, handlers, type Output, reconciler } from 'configurator-sdk';
import { CONFIG_MAP } from 'configurator-sdk/kubernetes';

/** Returns the objects that should exist for a Namespace. */
export function reconcile(namespace: { metadata: { name: string } }, cluster: Cluster): Output {
  const { name } = namespace.metadata;
  const team = cluster.get(CONFIG_MAP, name, 'team');
  const owner = team?.data?.owner ?? name;
  const hello = {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: 'hello' },
    data: { greeting: `hello, ${owner}` },
  };
  return desired({ hello });
}

export default handlers({ reconcile: reconciler(reconcile) });
