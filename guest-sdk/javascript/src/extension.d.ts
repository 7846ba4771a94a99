import type { Operation } from './request.js';

/** An extension, identified by name. A host without the extension refuses its requests with `unsupported-resource-operation`. */
export class Extension {
  constructor(name: string);
  /** Applies a verb of the extension to this target. */
  request(verb: string, target: string): Operation;
  /** Applies a verb to this target, with a body. */
  requestWith(verb: string, target: string, body: unknown): Operation;
}
