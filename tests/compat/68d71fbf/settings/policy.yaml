kubernetes:
  - {apiGroups: [""], resources: [configmaps], namespaces: ["*"], verbs: [apply, get, delete, watch]}
  - {apiGroups: [example.org], resources: [releases], namespaces: ["*"], verbs: [watch]}
configstore:
  - {prefixes: [basic/], verbs: [get, create, update, delete]}
secretstore:
  - {names: ["*"], verbs: [get, create, update, delete]}
