import * as a from './checks.js';
import { check, given } from './checks.js';
import { text } from './document.js';
import { failure, HandlerError } from './error.js';
import { Input } from './input.js';
import { Output } from './output.js';
import { andThen } from './promise.js';

const withMetadata = a.record(
  { run: a.callable },
  {
    description: a.string,
    view: a.oneOf('none', 'check-list', 'object-detail'),
    accepts: a.oneOf('one', 'batch', 'either'),
    parametersSchema: a.document,
    capabilities: a.document,
  },
);
const declaration = (one) => (a.isRecord(one) ? withMetadata(one) : a.callable(one));

/**
 * Declares the handlers of a module, by name. Use the result as the module's default export. Each handler is a function, or an object with
 * the function as `run` and this metadata:
 *
 * - `description`: one sentence for `configurator inspect`.
 * - `view`: how its progress is displayed, in a machine: `none`, `check-list`, `object-detail`.
 * - `accepts`: whether the handler accepts one object, a batch, or both: `one`, `batch`, `either`.
 * - `parametersSchema`: the JSON Schema that the Configurator's `spec.parameters` must meet. `configurator inspect` shows it. The host does
 *   not validate the parameters against it, so the handler must.
 * - `capabilities`: the maximum capabilities that the handler needs, in the form of the Configurator's `spec.capabilities`. The host
 *   refuses to run the module if a Configurator grants less. If omitted, the handler declares no capabilities.
 */
export function handlers(...declared) {
  return new Handlers(...declared);
}

/** The handlers of a module. */
export class Handlers {
  #all = new Map();

  constructor(declared) {
    check('handlers', arguments, { declared: a.mapOf(declaration) });
    for (const [name, one] of Object.entries(declared)) {
      const fields = typeof one === 'function' ? { run: one } : given(one);
      const { run, description = '', view = 'none', accepts = 'one', parametersSchema, capabilities } = fields;
      if (!name) {
        throw new TypeError(`the handler "${name}" needs a name and a function`);
      }
      const documents = { parametersSchema: optional(parametersSchema), capabilities: optional(capabilities) };
      this.#all.set(name, { run, metadata: { name, description, view, accepts, ...documents } });
    }
    if (this.#all.size === 0) {
      throw new TypeError('a module needs at least one handler');
    }
  }

  /** Describes the module's handlers, in the order of declaration. */
  describe() {
    return { handlers: [...this.#all.values()].map(({ metadata }) => metadata) };
  }

  /** Calls the handler with this name, as the host does. Anything that it throws becomes a `HandlerError`. */
  call(name, input) {
    check('call', arguments, { name: a.string, input: a.is('an Input', (one) => one instanceof Input) });
    const found = this.#all.get(name);
    if (!found) {
      const known = [...this.#all.keys()].join(', ');
      throw new HandlerError(`this module has no handler \`${name}\`; it has: ${known}`, { fatal: true });
    }
    const { run, metadata } = found;
    if (metadata.accepts === 'one' && input.isBatch) {
      const message = `handler \`${name}\` takes one object, and got a batch: remove \`chain.batch\` from the Configurator`;
      throw new HandlerError(message, { fatal: true });
    }
    if (metadata.accepts === 'batch' && !input.isBatch) {
      const message = `handler \`${name}\` takes a batch, and got one object: add \`chain.batch\` to the Configurator`;
      throw new HandlerError(message, { fatal: true });
    }
    const asOutput = (output) =>
      output instanceof Output ? output : fail(new TypeError(`handler \`${name}\` returned ${kind(output)}, not an Output`));
    return andThen(() => run(input), asOutput, fail);
  }
}

function fail(error) {
  throw failure(error);
}

function optional(value) {
  return value === undefined ? undefined : text(value);
}

function kind(value) {
  return value?.constructor?.name ?? String(value);
}
