// Gives every Namespace a ConfigMap that greets its owner.

import { desired, handlers, reconciler } from 'configurator-sdk';
import { CONFIG_MAP } from 'configurator-sdk/kubernetes';

/** @import { Cluster } from 'configurator-sdk' */

/**
 * Returns the objects that should exist for a Namespace.
 * @param {{ metadata: { name: string } }} namespace
 * @param {Cluster} cluster
 */
export function reconcile(namespace, cluster) {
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
