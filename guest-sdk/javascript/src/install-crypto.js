// Adds the global `crypto`. `configurator build` includes this file only in a module that names one of its methods.

// @ts-expect-error The host provides this module.
import { getRandomBytes } from 'wasi:random/random@0.2.0';

import { createCrypto } from './crypto.js';

Object.assign(globalThis, { crypto: createCrypto(getRandomBytes) });
