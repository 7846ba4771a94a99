import type { Json } from './document.js';
import type { HandlerError } from './error.js';
import type { Result } from './result.js';
import type { Results } from './results.js';

/** In a machine: the state that the previous entry of the same handler stored. */
export class State<Notes = any> {
  private constructor();
  readonly startTime: string | undefined;
  readonly endTime: string | undefined;
  /** True if the handler's work is complete. */
  readonly done: boolean;
  readonly failed: boolean;
  /** True if the failure was fatal. */
  readonly fatal: boolean;
  /** The handler's failure, if any. */
  readonly error: HandlerError | undefined;
  /** The handler's own notes, or `undefined`. */
  readonly data: Notes | undefined;
  /** The handler's own notes as text, or `undefined`. */
  readonly dataJson: Json<Notes> | undefined;
  /** The results of the previous entry's requests. */
  readonly results: Results;

  /** Creates a test state for a handler that stored these notes, failed with this error, or requested these results. */
  static of<Notes>(state?: {
    data?: Notes;
    error?: HandlerError;
    results?: Result[];
    groups?: Record<string, Result[]>;
  }): State<Notes>;
}
