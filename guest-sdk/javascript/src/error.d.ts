/** The options of an error, in addition to its message. */
export interface HandlerErrorOptions {
  /** True if the same input always causes the error. The phase then fails immediately. */
  fatal?: boolean;
  /** The delay before the retry, in milliseconds, which replaces the Configurator's backoff. It has no effect on a fatal error. */
  retryAfter?: number;
  /** In a machine, the host looks up this code in the Configurator's `errorCodes`. */
  code?: string;
  /** The error that has led to this one. The host does not get it. */
  cause?: unknown;
}

/**
 * The error that a handler throws when it cannot produce an output.
 *
 * Unless the error is fatal, the host calls the handler again. Anything else that a handler throws counts as a retryable error, with its
 * name and message.
 */
export class HandlerError extends Error {
  constructor(message: string, options?: HandlerErrorOptions);
  readonly fatal: boolean;
  readonly retryAfter: number | undefined;
  readonly code: string | undefined;
}
