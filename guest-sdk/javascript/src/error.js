import * as a from './checks.js';
import { check, given } from './checks.js';
import { log } from './log.js';

const OPTIONS = a.optionsOf({ fatal: a.boolean, retryAfter: a.duration, code: a.string, cause: a.anything });

/**
 * The error that a handler throws when it cannot produce an output.
 *
 * Unless the error is `fatal`, the host calls the handler again after `retryAfter` milliseconds, or the Configurator's backoff. Use a fatal
 * error for a failure that the same input always causes. The phase then fails immediately. In a machine, the host looks up `code` in the
 * Configurator's `errorCodes`.
 *
 * Anything else that a handler throws counts as a retryable error, with its name and message.
 */
export class HandlerError extends Error {
  constructor(message, options) {
    check('HandlerError', arguments, { message: a.anything, options: OPTIONS });
    const { fatal = false, retryAfter, code, cause } = given(options);
    super(message, cause === undefined ? undefined : { cause });
    this.name = 'HandlerError';
    this.fatal = fatal;
    this.retryAfter = retryAfter;
    this.code = code;
  }

  /** Converts from the wire format, in which an absent option is `null`. */
  static ofWire({ message, fatal, retryAfter, code }) {
    const wait = retryAfter == null ? undefined : Number(retryAfter);
    return new HandlerError(message, { fatal, retryAfter: wait, code: code ?? undefined });
  }

  /** Converts to the wire format. */
  toWire() {
    const { message, fatal, retryAfter, code } = this;
    return { message, fatal, retryAfter: milliseconds(retryAfter), code };
  }
}

/** Converts a thrown value to a `HandlerError`. Logs the stack of any other kind of error. */
export function failure(thrown) {
  if (thrown instanceof HandlerError) {
    return thrown;
  }
  log.error(thrown instanceof Error ? `${thrown}\n${thrown.stack}` : String(thrown));
  const error = new HandlerError(String(thrown));
  return thrown instanceof Error ? Object.defineProperty(error, 'uncaughtAt', { value: String(thrown.stack) }) : error;
}

/** Converts a duration to the contract's format: whole milliseconds, never negative. */
export function milliseconds(span) {
  return span === undefined ? undefined : Math.max(0, Math.trunc(span));
}
