apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: members}
spec:
  watch: {apiVersion: example.com/v1, kind: App}
  manages:
    - {apiVersion: apps/v1, kind: DaemonSet}
    - {apiVersion: apps/v1, kind: Deployment}
    - {apiVersion: apps/v1, kind: StatefulSet}
    - {apiVersion: batch/v1, kind: Job}
    - {apiVersion: v1, kind: ConfigMap}
    - {apiVersion: v1, kind: Pod}
  statusConditions: true
  limits: {deadline: 20s}
  module:
    javascript: |
      import { desired, handlers, reconciler } from 'configurator-sdk';

      export default handlers({ reconcile: reconciler((app) => desired(app.spec.members)) });
