apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: containers}
spec:
  watch: {apiVersion: example.com/v1, kind: App}
  reads: []
  limits: {deadline: 20s, inputSize: 32Mi, memory: 256Mi}
  capabilities:
    exec: [{pods: ["*"], containers: ["*"], programs: ["*"]}]
    kubernetes: [{apiGroups: [""], resources: [pods], subresources: [log], verbs: [get]}]
  module:
    python: |
      from configurator_sdk import OnError, Output, pods
      from configurator_sdk.cluster import reconciler

      def describe(result, operation):
          if result.error:
              return f"{result.error.kind.name}: {result.error.message}"
          if operation == "logs":
              log = pods.Log.of(result)
              return f"{log.text!r} {log.truncated}"
          output = pods.ExecOutput.of(result)
          return f"{output.exit_code} {len(output.stdout_bytes)} {output.stdout_bytes[:8]!r} {output.stderr!r} {output.truncated}"

      @reconciler
      def reconcile(app, cluster):
          options = dict(app.spec)
          operation, pod = options.pop("operation"), options.pop("pod")
          if "stdin" in options:
              options["stdin"] = "x" * options["stdin"]
          timeout = options.pop("timeout", 60)
          request = getattr(pods, operation)(app.namespace, pod, **options)
          result = cluster.send("request", request, on_error=OnError.CATCH_ERROR, timeout=timeout)
          return Output().status({"result": describe(result, operation)})
