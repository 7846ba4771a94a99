apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: hello-javascript}
spec:
  watch: {apiVersion: v1, kind: Namespace}
  manages: [{apiVersion: v1, kind: ConfigMap}]
  module:
    javascript: |
      import { desired, handlers, reconciler } from 'configurator-sdk';

      function reconcile(namespace) {
        return desired({
          greeting: {
            apiVersion: 'v1',
            kind: 'ConfigMap',
            metadata: { name: 'greeting-javascript' },
            data: { text: `hello, ${namespace.metadata.name}` },
          },
        });
      }

      export default handlers({ reconcile: reconciler(reconcile) });
