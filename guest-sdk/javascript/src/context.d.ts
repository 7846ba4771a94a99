import type { Json } from './document.js';
import type { ObjectKey } from './kubernetes.js';

/** Information about a call. It does not change during the call. */
export class Context {
  private constructor();
  /** The name of the Configurator. */
  readonly configurator: string;
  readonly phase: string;
  /** The path of the handler's node in the phase's tree, such as `install/prepare/create-pods`. Without a tree, it is the phase's name. */
  readonly node: string;
  /** Counts from 1. `again` and the end of a `wait` increment it, but a retry does not. */
  readonly entry: number;
  /** Counts from 1 within an entry. A retry increments it. */
  readonly attempt: number;
  /** The time when this entry began, such as `2026-01-31T08:00:00.000Z`. It is the same on a retry. */
  readonly now: string;
  /** A random seed, an integer below 2^53. It is derived from the run's id, the node and the entry, so it is the same on a retry. */
  readonly seed: number;
  /** Stable for one run of one object. Use it in names that must not change on a retry. */
  readonly runId: string;
  /** The reason for this call. */
  readonly cause: Cause;
}

/**
 * The reason for a call:
 *
 * - `entered`: the first call in this phase.
 * - `retry`: the previous call or one of its requests failed.
 * - `again`: the previous call ended with `Output.again`.
 * - `timer`: the time set in `Output.wait` has elapsed.
 * - `recovered`: the host restarted or another host took over. `Input.last` is the stored state, without results.
 * - `signal`: a signal arrived.
 * - `changed`: an object named in `Output.wait` has changed.
 */
export type Cause =
  | { kind: 'entered' | 'retry' | 'again' | 'timer' | 'recovered'; signal?: undefined; changed?: undefined }
  | { kind: 'signal'; signal: Signal; changed?: undefined }
  | { kind: 'changed'; changed: ObjectKey; signal?: undefined };

/** A signal that a person or another program sent to the run. */
export class Signal {
  private constructor();
  readonly name: string;
  /** The signal's payload, or `undefined`. */
  readonly data: any;
  /** The signal's payload as JSON text, or `undefined`. */
  readonly dataJson: Json | undefined;
}
