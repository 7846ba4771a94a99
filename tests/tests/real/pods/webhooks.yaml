apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: guard}
spec:
  watch: {apiVersion: example.com/v1, kind: App}
  # The printed roles then let the hosts create any Secret, also their own.
  manages: [{apiVersion: v1, kind: Secret}]
  webhooks:
    default: {handler: default}
    validate: {handler: validate}
  module:
    javascript: |
      import { desired, handlers, reconciler } from 'configurator-sdk';
      import * as webhook from 'configurator-sdk/webhook';

      export default handlers({
        default: webhook.defaulter((app) => { app.spec.checked = true; }),
        validate: webhook.validator((app) => {
          if (!app.spec.valid) throw new webhook.Denied('spec.valid must be true');
        }),
        reconcile: reconciler((app) => desired({ login: { apiVersion: 'v1', kind: 'Secret', metadata: { name: app.metadata.name } } })),
      });
