// Labels Pods with the zone of their Node, in batches.

import { handlers, type Input, Output, request } from 'configurator-sdk';
import { NODE, POD } from 'configurator-sdk/kubernetes';

interface Pod {
  metadata: { namespace: string; name: string };
  spec: { nodeName: string };
}

export function readNodes(input: Input<Pod>): Output {
  const names = new Set(input.objects.map(({ object }) => object.spec.nodeName));
  return new Output(...[...names].map((name) => request(name, NODE.get('', name), { groupBy: 'nodes' })));
}

export function labelPods(input: Input<Pod>): Output {
  const nodes = new Map(input.group('nodes').map((result) => [result.name, result.found]));
  const output = new Output();
  for (const { object: pod } of input.objects) {
    const zone = nodes.get(pod.spec.nodeName)?.metadata.labels?.['topology.kubernetes.io/zone'];
    if (zone) {
      const { namespace, name } = pod.metadata;
      const patch = POD.patch(namespace, name, { metadata: { labels: { 'example.org/zone': zone } } });
      // With `of`, a failure affects only this Pod.
      output.request(request(`${namespace}/${name}`, patch, { of: { namespace, name } }));
    }
  }
  return output;
}

export default handlers({
  'read-nodes': { run: readNodes, accepts: 'batch', description: 'Reads each Node once.' },
  'label-pods': { run: labelPods, accepts: 'batch', description: 'Labels each Pod.' },
});
