// The kind MyKind. The handlers import only its type, so the module does not contain Zod.

import { z } from 'zod';

const Condition = z.object({
  type: z.string(),
  status: z.enum(['True', 'False', 'Unknown']),
  reason: z.string(),
  message: z.string(),
  lastTransitionTime: z.string().meta({ format: 'date-time' }),
  observedGeneration: z.int().optional(),
});

const MyKindSpec = z.object({
  image: z.string().min(1).describe('The container image.'),
  replicas: z.int32().min(0).default(1).describe('The number of Pods.'),
});

const MyKindStatus = z.object({
  observedGeneration: z.int().optional(),
  conditions: z.array(Condition).meta({ 'x-kubernetes-list-type': 'map', 'x-kubernetes-list-map-keys': ['type'] }).optional(),
});

export const MyKindSchema = z.object({ spec: MyKindSpec, status: MyKindStatus.optional() }).describe('An application that runs one image.');

/** A MyKind as the API server returns it: valid, and with its defaults. */
export interface MyType extends z.output<typeof MyKindSchema> {
  apiVersion: string;
  kind: string;
  metadata: { namespace: string; name: string; uid: string; generation?: number };
}
