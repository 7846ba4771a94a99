// Runs handlers that are given as text. The SDK, the polyfills and the parser are in the snapshot, so an instance only evaluates the text.

// @ts-expect-error The build adds this folder.
import { component, connect } from './sdk/src/component.js';
// @ts-expect-error The build adds this folder.
import { ignoreUnhandledRejections, settle } from './sdk/src/promise.js';

import { asyncRuntime } from './async-runtime.js';
import { Positions } from './positions.js';
import { EXPORT_HANDLERS, SourceError } from './source-error.js';
import { translate } from './translate.js';

/** Evaluates a script in the global scope. */
const evaluate = globalThis.eval;

/**
 * Returns the two interfaces that the component exports.
 *
 * @param {import('./modules.js').Modules} modules
 * @param {import('./async-runtime.js').Helpers} helpers
 * @param {(level: string, message: string, fields: unknown) => void} log
 */
export default function interpreter(modules, helpers, log) {
  // Translated code calls this object, and sets `line` before each top-level statement.
  const runtime = { ...asyncRuntime(helpers), modules, meta: {}, line: 1, load: async (/** @type {string} */ name) => modules[await name] };
  /** @type {{ describe(): { handlers: { description: string }[] }, handle(name: string, input: unknown): unknown } | undefined} */
  let started;
  let usesCrypto = false;

  /** @param {[string, string][]} files A module, and optionally its source map. */
  function compile([[file, text], ...others]) {
    const origin = { file, sourceMap: others.find(([name]) => name === `${file}.map`)?.[1] };
    try {
      const { code, mappings, usesCrypto } = translate(text.replace(/^\uFEFF/, ''), modules, origin.sourceMap !== undefined);
      return `${JSON.stringify({ ...origin, mappings })}\n${Number(usesCrypto)}${code}`;
    } catch (error) {
      const { line, column } = error instanceof SourceError ? error.position : { line: 1, column: 0 };
      throw `${new Positions(JSON.stringify(origin)).ofText(line, column)}: ${error instanceof SourceError ? error.message : error}`;
    }
  }

  /** @param {string} program A line for `Positions`, a digit for `usesCrypto`, and the code. */
  function start(program) {
    const end = program.indexOf('\n');
    const positions = new Positions(program.slice(0, end));
    connect(/** @type {typeof log} */ ((level, message, fields) => log(level, positions.rewrite(message), fields)));
    usesCrypto = program[end + 1] === '1';
    if (!usesCrypto) {
      Reflect.deleteProperty(globalThis, 'crypto');
    }
    try {
      // A build ignores them too.
      ignoreUnhandledRejections();
      const declared = settle(runtime.async(undefined, [runtime], evaluate(program.slice(end + 2))));
      if (typeof declared?.describe !== 'function' || typeof declared.call !== 'function') {
        throw EXPORT_HANDLERS;
      }
      started = component(declared, (/** @type {string} */ stack) => positions.ofStack(stack));
    } catch (error) {
      const thrownAt = error instanceof Error && positions.ofStack(String(error.stack));
      throw `${thrownAt || positions.ofText(runtime.line, 0)}: ${textOf(error)}`;
    }
  }

  function describe() {
    const { handlers = [] } = started?.describe() ?? {};
    // The last handler lists the features. A built module would lack the import of secure random numbers.
    const features = handlers.at(-1);
    if (features && !usesCrypto) {
      handlers.splice(-1, 1, { ...features, description: `${features.description} no-secure-random` });
    }
    return { handlers };
  }

  const handle = (/** @type {string} */ name, /** @type {unknown} */ input) => started?.handle(name, input);
  return { handler: { describe, handle }, program: { compile, start } };
}

/** @param {unknown} thrown */
function textOf(thrown) {
  try {
    return String(thrown);
  } catch {
    return 'the top-level code threw a value that has no text';
  }
}
