// Gives every App a Deployment, and publishes its image in the config store.

import { type Cluster, desired, handlers, Output, reconciler, request } from 'configurator-sdk';
import * as conditions from 'configurator-sdk/conditions';
import { Basic } from 'configurator-sdk/configstore';

import type { App } from './app.js';

/** Returns what should exist for an App, and its status. */
export function reconcile(app: App, cluster: Cluster): Output {
  const status = conditions.isTrue(cluster.member('deployment'), 'Available');
  const available = { type: 'Available', status, reason: status ? 'Running' : 'Waiting' };
  return desired({ deployment: deployment(app) })
    .request(request('publish', key(app).put(app.spec.image)))
    .status({ conditions: [conditions.forObject(app, cluster.input.context.now, available)] });
}

/** Removes what is outside the desired set. The host deletes the Deployment. */
export function cleanup(app: App): Output {
  return new Output(request('unpublish', key(app).delete()));
}

export default handlers({ reconcile: reconciler(reconcile), cleanup: reconciler(cleanup) });

function key({ metadata }: App): Basic {
  return new Basic(`apps.${metadata.namespace}.${metadata.name}`);
}

function deployment(app: App) {
  const labels = { app: app.metadata.name };
  return {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { name: app.metadata.name },
    spec: {
      replicas: app.spec.replicas,
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec: { containers: [{ name: 'app', image: app.spec.image }] } },
    },
  };
}
