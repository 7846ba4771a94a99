// The kind App. The handlers import only its type, so the module does not contain Zod.

import { z } from 'zod';

const Condition = z.object({
  type: z.string(),
  status: z.enum(['True', 'False', 'Unknown']),
  reason: z.string(),
  message: z.string(),
  lastTransitionTime: z.string().meta({ format: 'date-time' }),
  observedGeneration: z.int().optional(),
});

const AppSpec = z.object({
  image: z.string().min(1).describe('The container image.'),
  replicas: z.int32().min(0).default(1).describe('The number of Pods.'),
});

const AppStatus = z.object({
  observedGeneration: z.int().optional(),
  conditions: z.array(Condition).meta({ 'x-kubernetes-list-type': 'map', 'x-kubernetes-list-map-keys': ['type'] }).optional(),
});

export const AppSchema = z.object({ spec: AppSpec, status: AppStatus.optional() }).describe('An application that runs one image.');

/** An App as the API server returns it: valid, and with its defaults. */
export interface App extends z.output<typeof AppSchema> {
  apiVersion: string;
  kind: string;
  metadata: { namespace: string; name: string; uid: string; generation?: number };
}
