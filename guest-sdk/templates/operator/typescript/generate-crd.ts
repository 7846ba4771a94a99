// Prints the CRD of the kind.

import { stringify } from 'yaml';
import { z } from 'zod';

import { MyKindSchema } from './myobject.js';

const openAPIV3Schema = z.toJSONSchema(MyKindSchema, { target: 'openapi-3.0', io: 'input' });
// Until the host reports, tools such as `helm install --wait` keep waiting.
Object.assign(openAPIV3Schema.properties?.status ?? {}, { default: { observedGeneration: -1 } });
const crd = {
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: 'mykinds.example.org' },
  spec: {
    group: 'example.org',
    scope: 'Namespaced',
    names: { kind: 'MyKind', plural: 'mykinds' },
    versions: [{ name: 'v1', served: true, storage: true, subresources: { status: {} }, schema: { openAPIV3Schema } }],
  },
};

// Kubernetes reads YAML 1.1, in which `on` and `no` need quotes.
console.log(stringify(crd, { version: '1.1' }).trimEnd());
