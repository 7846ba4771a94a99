apiVersion: v1
kind: List
items:
  - &configurator
    apiVersion: configurator.dev/v1alpha1
    kind: ClusterConfigurator
    metadata: {name: deployment-budgets}
    spec:
      <<: &shared
        module:
          source:
            language: javascript
            inline: |
              import { desiredEntry, desiredSet, handlers, Output, reconciler } from 'configurator-sdk';

              function protect({ kind, metadata, spec }) {
                const budget = {
                  apiVersion: 'policy/v1',
                  kind: 'PodDisruptionBudget',
                  metadata: { name: `${metadata.name}-${kind.toLowerCase()}` },
                  spec: { selector: spec.selector, maxUnavailable: 1 },
                };
                return new Output().desired(desiredSet([desiredEntry('budget', budget, { readyWhen: 'exists' })]));
              }

              export default handlers({ protect: reconciler(protect) });
        chain: {phases: [{name: protect}]}
        sets: {}
        capabilities:
          kubernetes:
            - {apiGroups: [policy], resources: [poddisruptionbudgets], namespaces: ["*"], verbs: [apply, delete, get, watch]}
      watch: &watch {apiVersion: apps/v1, kind: Deployment, labelSelector: {matchLabels: {example.com/budget: "true"}}}
  - <<: *configurator
    metadata: {name: statefulset-budgets}
    spec: {<<: *shared, watch: {<<: *watch, kind: StatefulSet}}
