// The interface through which the host calls the module. `configurator build` makes it the component's entry point.

import { complete, reseed } from './engine.js';
import { failure } from './error.js';
import { Input } from './input.js';
import { connect } from './log.js';

export { connect };

complete();

/** Returns the exports that the contract requires, for the handlers that `handlers` declared. */
export function component(declared) {
  return {
    describe: () => declared.describe(),
    handle(name, wired) {
      reseed(wired.context.seed);
      try {
        return declared.call(name, new Input(wired)).toWire();
      } catch (error) {
        throw failure(error).toWire();
      }
    },
  };
}
