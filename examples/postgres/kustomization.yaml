# Deploys the handler as text, so that it needs no build.
resources: [definition.yaml, policy.yaml, configurator.yaml]
configMapGenerator:
  - {name: postgres-operator, namespace: default, files: [postgres.py], options: {disableNameSuffixHash: true}}
patches:
  - target: {kind: Configurator}
    patch: |
      - op: replace
        path: /spec/module
        value: {source: {language: python, configMap: {name: postgres-operator, key: postgres.py}}}
