import { Json, text } from './document.js';

/** Information about a call. It does not change during the call. */
export class Context {
  #cause;

  constructor({ configurator, phase, node, entry, attempt, cause, now, seed, runId }) {
    Object.assign(this, { configurator, phase, node, entry, attempt, now, seed, runId });
    this.#cause = cause;
  }

  /** The reason for this call: its `kind`, and the related `signal` or `changed` object. */
  get cause() {
    const { tag, val } = this.#cause;
    switch (tag) {
      case 'signal':
        return { kind: tag, signal: new Signal(val) };
      case 'changed':
        return { kind: tag, changed: val };
      default:
        return { kind: tag };
    }
  }

  /** Creates the wire form for a test, as the host would send it. */
  static wireOf({ parameters = {}, cause = 'entered', phase = 'root', ...fields } = {}) {
    return {
      configurator: 'test',
      phase,
      node: phase,
      entry: 1,
      attempt: 1,
      now: '2026-01-01T00:00:00.000Z',
      seed: 0,
      runId: 'run',
      ...fields,
      cause: wireCause(cause),
      parameters: text(parameters),
    };
  }
}

/** A signal that a person or another program sent to the run. */
export class Signal {
  constructor({ name, data }) {
    this.name = name;
    // The host sends `null` for a signal without a payload.
    this.dataJson = data == null ? undefined : new Json(data);
  }

  /** The signal's payload, or `undefined`. */
  get data() {
    return this.dataJson?.value;
  }
}

function wireCause(cause) {
  if (typeof cause === 'string') {
    return { tag: cause };
  }
  if (cause.signal) {
    const { name, data } = cause.signal;
    return { tag: 'signal', val: { name, data: data === undefined ? undefined : text(data) } };
  }
  return { tag: 'changed', val: cause.changed };
}
