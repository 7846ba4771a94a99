// Promises for a module. The engine runs no promise jobs during a call, so the SDK keeps its own queue of jobs. `configurator build`
// rewrites async functions to use the global `Promise`.

/** @typedef {(value: unknown) => unknown} Callback */

const NativePromise = Promise;

/** @type {(() => void)[]} */
let jobs = [];
/** The reasons of the rejected promises that have no handler. @type {Map<QueuedPromise, unknown>} */
const unhandled = new Map();
let ignoresUnhandled = false;
let hasNativeJob = false;

/** Replaces the engine's promises. */
export function installPromise(global = globalThis) {
  // The other methods work for any class that has `then`.
  for (const [own, native] of [[QueuedPromise, NativePromise], [QueuedPromise.prototype, NativePromise.prototype]]) {
    Object.defineProperties(own, { ...Object.getOwnPropertyDescriptors(native), ...Object.getOwnPropertyDescriptors(own) });
  }
  Object.assign(global, { Promise: QueuedPromise, queueMicrotask: enqueue });
}

/**
 * Runs all jobs, and returns the value of a promise or throws its reason. Returns any other value unchanged.
 *
 * @param {unknown} promise
 */
export function settle(promise) {
  if (!isThenable(promise)) {
    return promise;
  }
  /** @type {{ value?: unknown, reason?: unknown } | undefined} */
  let result;
  promise.then((value) => (result = { value }), (reason) => (result = { reason }));
  runJobs();
  if (result && 'reason' in result) {
    throw result.reason;
  }
  // After a forgotten `await`, the output may be incomplete. The host would delete the missing members of a set.
  if (unhandled.size > 0 && !ignoresUnhandled) {
    throw unhandled.values().next().value;
  }
  if (!result) {
    throw new Error('the handler awaits a promise that never settles; a module has no timers or I/O');
  }
  return result.value;
}

/** Discards what an earlier call has left. */
export function resetJobs() {
  if (jobs.length > 0 || unhandled.size > 0 || ignoresUnhandled) {
    jobs = [];
    unhandled.clear();
    ignoresUnhandled = false;
  }
}

/** Lets this call succeed despite unhandled rejections. */
export function ignoreUnhandledRejections() {
  ignoresUnhandled = true;
}

/**
 * Passes the result or the error of a function to a callback. Returns a promise only if the function does.
 *
 * @param {() => unknown} run
 * @param {Callback} onValue
 * @param {Callback} [onError]
 */
export function andThen(run, onValue, onError = rethrow) {
  let result;
  try {
    result = run();
  } catch (error) {
    return onError(error);
  }
  return isThenable(result) ? result.then(onValue, onError) : onValue(result);
}

/** A promise, as specified by https://promisesaplus.com. */
class QueuedPromise {
  /** @type {'pending' | 'fulfilled' | 'rejected'} */
  #state = 'pending';
  /** @type {unknown} */
  #value;
  /** @type {(() => void)[]} */
  #reactions = [];

  /** @param {(resolve: Callback, reject: Callback) => void} executor */
  constructor(executor) {
    this.#execute(executor);
  }

  /** @param {unknown} value */
  static resolve(value) {
    return value instanceof QueuedPromise && value.constructor === this ? value : new this((resolve) => resolve(value));
  }

  /**
   * @param {Callback} [onFulfilled]
   * @param {Callback} [onRejected]
   */
  then(onFulfilled, onRejected) {
    unhandled.delete(this);
    return new QueuedPromise((resolve, reject) => {
      const react = () => {
        const [callback, passOn] = this.#state === 'fulfilled' ? [onFulfilled, resolve] : [onRejected, reject];
        try {
          return typeof callback === 'function' ? resolve(callback(this.#value)) : passOn(this.#value);
        } catch (error) {
          return reject(error);
        }
      };
      if (this.#state === 'pending') {
        this.#reactions.push(react);
      } else {
        enqueue(react);
      }
    });
  }

  /** @param {(resolve: Callback, reject: Callback) => void} executor */
  #execute(executor) {
    let isResolved = false;
    const once = (/** @type {Callback} */ callback) => (/** @type {unknown} */ value) => {
      if (!isResolved) {
        isResolved = true;
        callback(value);
      }
    };
    const reject = once((reason) => this.#settle('rejected', reason));
    try {
      executor(once((value) => this.#resolve(value)), reject);
    } catch (error) {
      reject(error);
    }
  }

  /** @param {unknown} value */
  #resolve(value) {
    try {
      if (value === this) {
        throw new TypeError('a promise cannot resolve to itself');
      }
      const then = thenOf(value);
      if (typeof then === 'function') {
        enqueue(() => this.#execute(then.bind(value)));
      } else {
        this.#settle('fulfilled', value);
      }
    } catch (error) {
      this.#settle('rejected', error);
    }
  }

  /**
   * @param {'fulfilled' | 'rejected'} state
   * @param {unknown} value
   */
  #settle(state, value) {
    this.#state = state;
    this.#value = value;
    if (state === 'rejected' && this.#reactions.length === 0) {
      unhandled.set(this, value);
    }
    this.#reactions.splice(0).forEach(enqueue);
  }
}

/** @param {() => void} job */
function enqueue(job) {
  jobs.push(job);
  // While the module loads, the engine does run jobs. A top-level `await` relies on that.
  if (!hasNativeJob) {
    hasNativeJob = true;
    NativePromise.resolve().then(() => {
      hasNativeJob = false;
      runJobs();
    });
  }
}

function runJobs() {
  while (jobs.length > 0) {
    for (const job of jobs.splice(0)) {
      job();
    }
  }
}

/** @param {unknown} value */
function thenOf(value) {
  return Object(value) === value ? /** @type {{ then?: unknown }} */ (value).then : undefined;
}

/**
 * @param {unknown} value
 * @returns {value is PromiseLike<unknown>}
 */
function isThenable(value) {
  return typeof thenOf(value) === 'function';
}

/** @param {unknown} error */
function rethrow(error) {
  throw error;
}
