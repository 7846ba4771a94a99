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
          javascript: |
            import { desiredEntry, desiredSet, handlers, Output, reconciler } from 'configurator-sdk';

            function reconcile({ kind, metadata, spec }) {
              const budget = {
                apiVersion: 'policy/v1',
                kind: 'PodDisruptionBudget',
                metadata: { name: `${metadata.name}-${kind.toLowerCase()}` },
                spec: { selector: spec.selector, maxUnavailable: 1 },
              };
              return new Output().desired(desiredSet([desiredEntry('budget', budget, { readyWhen: 'exists' })]));
            }

            export default handlers({ reconcile: reconciler(reconcile) });
        manages: [{apiVersion: policy/v1, kind: PodDisruptionBudget}]
      watch: &watch {apiVersion: apps/v1, kind: Deployment, labelSelector: {matchLabels: {example.com/budget: "true"}}}
  - <<: *configurator
    metadata: {name: statefulset-budgets}
    spec: {<<: *shared, watch: {<<: *watch, kind: StatefulSet}}
