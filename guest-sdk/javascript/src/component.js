// The interface through which the host calls the module. `configurator build` makes it the component's entry point.

import { enableCrypto } from './crypto.js';
import { installPolyfills, reseed } from './engine.js';
import { failure } from './error.js';
import { Input } from './input.js';
import { connect } from './log.js';
import { installPromise, resetJobs, settle } from './promise.js';
import { wellFormed } from './well-formed.js';

export { connect };

installPolyfills();
installPromise();
// With the default of 10, the frames of a library can hide the author's.
Error.stackTraceLimit = 32;

/** The reserved handler that declares the module's features to the host. */
const FEATURES = {
  name: 'configurator.dev/features',
  description: 'fresh-random explicit-random triggers last-tick camel-case',
  view: 'none',
  accepts: 'one',
};

/**
 * Returns the exports that the contract requires, for the handlers that `handlers` declared. `placeOf` returns `FILE:LINE` for the
 * innermost frame of a stack that the author wrote.
 */
export function component(declared, placeOf = (_stack) => undefined) {
  return {
    describe: () => ({ handlers: [...declared.describe().handlers, FEATURES] }),
    handle(name, wire) {
      reseed(wire.context.seed);
      enableCrypto();
      resetJobs();
      try {
        return wellFormed(settle(declared.call(name, new Input(wire))).toWire());
      } catch (error) {
        const failed = failure(error);
        const place = failed.uncaughtAt && placeOf(failed.uncaughtAt);
        throw wellFormed({ ...failed.toWire(), message: place ? `${failed.message} (${place})` : failed.message });
      }
    },
  };
}
