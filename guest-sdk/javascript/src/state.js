import * as a from './checks.js';
import { check, given } from './checks.js';
import { Json, text } from './document.js';
import { HandlerError } from './error.js';
import { entries, RESULTS, Results } from './results.js';

const FACTS = a.optionsOf({
  data: a.document,
  error: a.is('a HandlerError', (one) => one instanceof HandlerError),
  results: RESULTS,
  groups: a.mapOf(RESULTS),
});

/** In a machine: the state that the previous entry of the same handler stored. */
export class State {
  #state;

  constructor(state) {
    const { done, failed, fatal, requestResults } = state;
    // The host sends `null` for an option that is absent.
    const [startTime, endTime, error, data] = [state.startTime, state.endTime, state.error, state.data].map((one) => one ?? undefined);
    this.#state = state;
    Object.assign(this, { startTime, endTime, done, failed, fatal });
    this.error = error && HandlerError.ofWire(error);
    this.dataJson = data === undefined ? undefined : new Json(data);
    this.results = new Results('the previous entry', requestResults);
  }

  /** The handler's own notes, or `undefined`. */
  get data() {
    return this.dataJson?.value;
  }

  /** Creates a test state for a handler that stored these notes, failed with this error, or requested these results. */
  static of(state) {
    check('State.of', arguments, { state: FACTS });
    const { data, error, results = [], groups = {} } = given(state);
    return new State({
      startTime: undefined,
      endTime: undefined,
      done: false,
      failed: error !== undefined,
      fatal: error?.fatal ?? false,
      error: error?.toWire(),
      data: data === undefined ? undefined : text(data),
      requestResults: entries(results, groups),
    });
  }

  /** Converts to the wire format. */
  toWire() {
    return this.#state;
  }
}
