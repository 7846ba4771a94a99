// The functions that the output of async-syntax.js calls.

/**
 * The helpers of esbuild. Built modules use the same ones, so promise jobs run in the same order. Only translated code calls the others:
 * `asyncGenerator`, `Await` and `yieldStar`.
 *
 * @typedef {object} Helpers
 * @property {(self: unknown, values: unknown[], generator: GeneratorFunction) => Promise<unknown>} async
 * @property {(iterable: unknown) => AsyncIterator<unknown>} forAwait
 */

/** @param {Helpers} helpers */
export function asyncRuntime(helpers) {
  /** The state of a `for await` loop. */
  class AsyncLoop {
    /** @type {AsyncIterator<unknown> | undefined} */
    #iterator;
    /** @type {{ error: unknown } | undefined} */
    #failure;
    #isInBody = false;
    /** @type {unknown} */
    value;

    /** @param {unknown} iterable */
    open(iterable) {
      this.#iterator = helpers.forAwait(iterable);
    }

    next() {
      this.#isInBody = false;
      return this.#iterator?.next();
    }

    /** @param {IteratorResult<unknown>} step */
    accept(step) {
      this.#isInBody = !step.done;
      this.value = this.#isInBody && step.value;
      return this.#isInBody;
    }

    /** @param {unknown} error */
    fail(error) {
      this.#failure = { error };
    }

    get mustClose() {
      return this.#isInBody && Boolean(this.#iterator?.return);
    }

    close() {
      return this.#iterator?.return?.();
    }

    /** Throws the error of the loop, which takes precedence over one from `close`. */
    rethrow() {
      if (this.#failure) {
        throw this.#failure.error;
      }
    }
  }

  return { ...helpers, AsyncLoop, forward };
}

/**
 * Returns an object whose properties are those of `super` in another function.
 *
 * @param {(key: PropertyKey) => unknown} get
 * @param {(key: PropertyKey, value: unknown) => void} set
 */
function forward(get, set) {
  return new Proxy({}, { get: (_, key) => get(key), set: (_, key, value) => (set(key, value), true) });
}
