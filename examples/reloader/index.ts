// Rolls out a Deployment when the data of a ConfigMap or Secret that it uses changes.

import { sha256 } from '@noble/hashes/sha2.js';
import { bytesToHex, utf8ToBytes } from '@noble/hashes/utils.js';
import { type Cluster, handlers, Output, reconciler, request } from 'configurator-sdk';
import { CONFIG_MAP, DEPLOYMENT, SECRET } from 'configurator-sdk/kubernetes';
import type { PodSpec } from 'kubernetes-types/core/v1.js';

type Deployment = { metadata: { namespace: string; name: string; uid: string }; spec: { template: { spec: PodSpec } } };

export function reload({ metadata: { namespace, name, uid }, spec }: Deployment, cluster: Cluster): Output | undefined {
  const used = references(spec.template.spec);
  const found = cluster.readAll(used.map((one) => one.kind.get(namespace, one.name))).map((result) => result.found);
  // New Pods could not start without a required object.
  if (used.some((one, index) => !found[index] && !one.optional)) return;
  // The uids are a salt, so that readers of the Deployment cannot test guesses of a password.
  const digest = bytesToHex(sha256(utf8ToBytes(JSON.stringify(found.map((one) => [one?.metadata.uid, one?.data, one?.binaryData])))));
  const template = { metadata: { annotations: { 'example.com/config-digest': digest } } };
  return new Output(request('roll', DEPLOYMENT.apply(namespace, name, { spec: { template } }, { uid, force: true })));
}

function references({ containers, initContainers = [], volumes = [] }: PodSpec) {
  const all = [...initContainers, ...containers];
  return [
    ...all.flatMap((one) => one.env ?? []).map(({ valueFrom }) => [valueFrom?.configMapKeyRef, valueFrom?.secretKeyRef]),
    ...all.flatMap((one) => one.envFrom ?? []).map((one) => [one.configMapRef, one.secretRef]),
    ...volumes.map(({ configMap, secret }) => [configMap, { ...secret, name: secret?.secretName }]),
    ...volumes.flatMap((one) => one.projected?.sources ?? []).map((one) => [one.configMap, one.secret]),
  ].flatMap((pair) => pair.flatMap((one, index) => (one?.name ? { ...one, name: one.name, kind: [CONFIG_MAP, SECRET][index] } : [])));
}

export default handlers({ reload: reconciler(reload) });
