/** A condition in the status of an object. */
export interface Condition {
  type: string;
  /** `True`, `False` or `Unknown`. */
  status: string;
  reason?: string;
  message?: string;
  lastTransitionTime?: string;
  observedGeneration?: number;
}

/** An object that may have conditions. */
export interface WithConditions {
  metadata?: { name?: string; generation?: number };
  status?: object & { observedGeneration?: number; conditions?: readonly Condition[] };
}

/**
 * Returns a condition with the object's generation. The status `undefined` means `Unknown`. The time of the transition is `now`, unless
 * the object already has this status.
 */
export function forObject(
  object: WithConditions,
  now: string | Date,
  condition: { type: string; status: boolean | undefined; reason: string; message?: string },
): Condition;

/** Returns the object's condition of this type, or `undefined`. */
export function find(object: WithConditions | undefined, type: string): Condition | undefined;

/** Returns whether the condition is `True`. It does not count if it, or else the status, has observed only an earlier generation. */
export function isTrue(object: WithConditions | undefined, type: string): boolean;
