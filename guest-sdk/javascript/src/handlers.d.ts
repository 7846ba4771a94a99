import type { Input } from './input.js';
import type { Output } from './output.js';

/** A handler: a plain function. `R` is `Promise<Output>` if it is async. */
export type Run<R = Output> = (input: Input) => R;

/** A handler and its metadata. */
export interface HandlerDeclaration<R = Output> {
  run: Run<R>;
  /** One sentence for `configurator inspect`. */
  description?: string;
  /** The display style of the handler's progress in a machine. Default: `none`. */
  view?: 'none' | 'check-list' | 'object-detail';
  /** Declares whether the handler accepts one object, a batch, or both. Default: `one`. */
  accepts?: 'one' | 'batch' | 'either';
  /**
   * The JSON Schema that the Configurator's `spec.parameters` must meet. `configurator inspect` shows it. The host does not validate the
   * parameters against it, so the handler must.
   */
  parametersSchema?: unknown;
  /**
   * The maximum capabilities that the handler needs, in the form of the Configurator's `spec.capabilities`. The host refuses to run the
   * module if a Configurator grants less. If omitted, the handler declares no capabilities.
   */
  capabilities?: unknown;
}

/** The description of a handler that the host receives, with its documents as JSON text. */
export interface HandlerDescription {
  name: string;
  description: string;
  view: string;
  accepts: string;
  parametersSchema?: string;
  capabilities?: string;
}

/** The handlers of a module. */
export class Handlers<R extends Output | Promise<Output> = Output> {
  constructor(declared: Record<string, Run<R> | HandlerDeclaration<R>>);
  /** Describes the module's handlers, in the order of declaration. */
  describe(): { handlers: HandlerDescription[] };
  /** Calls the handler with this name, as the host does. Anything that it throws becomes a `HandlerError`. */
  call(name: string, input: Input): R;
}

/** Declares the handlers of a module, by name. Use the result as the module's default export. */
export function handlers(declared: Record<string, Run | HandlerDeclaration>): Handlers;
export function handlers(
  declared: Record<string, Run<Output | Promise<Output>> | HandlerDeclaration<Output | Promise<Output>>>,
): Handlers<Output | Promise<Output>>;
