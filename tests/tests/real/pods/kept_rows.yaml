apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: databases}
spec:
  watch: {apiVersion: example.com/v1, kind: App}
  manages: [{apiVersion: v1, kind: Secret}, {apiVersion: apps/v1, kind: StatefulSet}]
  statusConditions: true
  limits: {deadline: 20s}
  module:
    javascript: |
      import { desired, entry, handlers, reconciler } from 'configurator-sdk';

      function database(name, keepData) {
        const [metadata, labels] = [{ name }, { app: name }];
        const stringData = { POSTGRES_PASSWORD: crypto.randomUUID() };
        const volumeMounts = [{ name: 'data', mountPath: '/var/lib/postgresql' }];
        const env = [{ name: 'PGDATA', value: '/var/lib/postgresql/pgdata' }];
        const securityContext = { runAsUser: 999, runAsGroup: 999, fsGroup: 999 };
        const main = { name: 'main', image: 'docker.io/library/postgres:18', env, envFrom: [{ secretRef: metadata }], volumeMounts };
        const spec = {
          selector: { matchLabels: labels },
          template: { metadata: { labels }, spec: { containers: [main], securityContext, terminationGracePeriodSeconds: 5 } },
          volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } } }],
          persistentVolumeClaimRetentionPolicy: { whenDeleted: keepData ? 'Retain' : 'Delete' },
        };
        return [
          [`${name}-login`, entry({ apiVersion: 'v1', kind: 'Secret', metadata, stringData }, { onExisting: 'create-only' })],
          [name, entry({ apiVersion: 'apps/v1', kind: 'StatefulSet', metadata, spec }, { dependsOn: [`${name}-login`] })],
        ];
      }

      export default handlers({
        reconcile: reconciler(({ spec }) =>
          desired(Object.fromEntries(spec.databases.flatMap((name) => database(name, spec.keepData))), { allowEmpty: true })),
      });
