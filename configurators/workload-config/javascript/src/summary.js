// The stored summary of a Deployment.

import { required } from './deployment.js';
import { byText } from './order.js';

/** The key prefix of annotations that hold configuration. */
const PREFIX = 'config.configurator.dev/';

/** Builds the value of a Deployment's entry, with the configuration in these annotations. The same input gives the same text. */
export function summary(deployment, ...layers) {
  const spec = required(deployment, 'spec');
  const pod = required(required(spec, 'template'), 'spec');
  const replicas = spec.replicas ?? 1;
  const account = JSON.stringify(pod.serviceAccountName ?? 'default');
  const containers = JSON.stringify((pod.containers ?? []).map(container));
  return `{"replicas":${replicas},"serviceAccount":${account},"containers":${containers},"config":${config(layers)}}`;
}

/** Serialized by hand, because a JavaScript object would put numeric keys first, regardless of their order. */
function config(layers) {
  const all = new Map();
  for (const [key, value] of layers.flatMap((annotations) => Object.entries(annotations ?? {}))) {
    if (key.startsWith(PREFIX)) {
      all.set(key.slice(PREFIX.length), value);
    }
  }
  const sorted = [...all].sort(([a], [b]) => byText(a, b));
  return `{${sorted.map((field) => field.map((text) => JSON.stringify(text)).join(':')).join(',')}}`;
}

/** Keeps only the names of environment variables, because values may be secrets. */
function container(one) {
  return {
    name: required(one, 'name'),
    image: one.image ?? '',
    ports: (one.ports ?? []).map((port) => required(port, 'containerPort')),
    env: (one.env ?? []).map((variable) => required(variable, 'name')),
  };
}
