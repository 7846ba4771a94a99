// The interface through which the host calls the module. `configurator build` makes it the component's entry point.

import { installPolyfills, reseed } from './engine.js';
import { failure } from './error.js';
import { Input } from './input.js';
import { connect } from './log.js';
import { installPromise, resetJobs, settle } from './promise.js';

export { connect };

installPolyfills();
installPromise();
// With the default of 10, the frames of a library can hide the author's.
Error.stackTraceLimit = 32;

/** Returns the exports that the contract requires, for the handlers that `handlers` declared. */
export function component(declared) {
  return {
    describe: () => declared.describe(),
    handle(name, wire) {
      reseed(wire.context.seed);
      resetJobs();
      try {
        return settle(declared.call(name, new Input(wire))).toWire();
      } catch (error) {
        throw failure(error).toWire();
      }
    },
  };
}
