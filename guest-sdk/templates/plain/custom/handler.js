// Runs the image of each MyKind in a Deployment.

import { desired, handlers, reconciler } from 'configurator-sdk';

const reconcile = reconciler((myobject) => {
  const labels = { app: myobject.metadata.name };
  const container = { name: 'main', image: myobject.spec.image };
  const template = { metadata: { labels }, spec: { containers: [container] } };
  return desired({
    deployment: {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata: { name: myobject.metadata.name },
      spec: { selector: { matchLabels: labels }, template },
    },
  });
});

export default handlers({ reconcile });
