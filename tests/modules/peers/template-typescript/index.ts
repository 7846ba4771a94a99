// The straight-line handler of ../src/template.rs in TypeScript.

import { type Cluster, HandlerError, handlers, Output, reconciler, request } from 'configurator-sdk';
import { CONFIG_MAP } from 'configurator-sdk/kubernetes';

type ConfigMap = { metadata: { namespace: string; name: string; uid: string }; data: Record<string, string> };

function reconcile({ metadata: { namespace, name, uid }, data }: ConfigMap, cluster: Cluster): Output {
  let text = '';
  for (let next = data.template; next; ) {
    const template = cluster.get<ConfigMap>(CONFIG_MAP, namespace, next);
    if (!template) throw new HandlerError(`the template ${next} does not exist`);
    text += template.data.text;
    next = template.data.template;
  }
  const owner = { apiVersion: 'v1', kind: 'ConfigMap', name, uid, controller: true };
  const output = {
    metadata: { labels: { role: 'output' }, ownerReferences: [owner] },
    data: { text: text.replaceAll('{value}', () => data.value) },
  };
  return new Output(request('output', CONFIG_MAP.apply(namespace, `${name}-output`, output, { force: true })));
}

export default handlers({ reconcile: reconciler(reconcile) });
