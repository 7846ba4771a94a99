// Gives each Namespace that has a ConfigMap `team` a greeting for its owner.

import { desired, handlers, kubernetes, reconciler } from 'configurator-sdk';

const reconcile = reconciler((namespace, cluster) => {
  const team = cluster.get(kubernetes.CONFIG_MAP, namespace.metadata.name, 'team');
  if (!team) return desired({}, { allowEmpty: true });
  const data = { greeting: `hello, ${team.data.owner}` };
  return desired({ hello: { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'hello' }, data } });
});

export default handlers({ reconcile });
