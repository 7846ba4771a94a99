// The write phase.

import { HandlerError, Output, request } from 'configurator-sdk';

import { Identity } from './deployment.js';
import { ENTRIES, NAMESPACES, namespaceRequest } from './root.js';
import { summary } from './summary.js';

/**
 * Writes the entry of each Deployment of the batch whose summary differs from the stored one.
 *
 * An unreadable Namespace is an error, because its Deployments would lose a configuration layer. A retry may help.
 */
export function write(input) {
  const annotations = new Map(input.groupOpt(NAMESPACES).map((one) => [one.name, one.found?.metadata.annotations]));
  const entries = new Map(input.groupOpt(ENTRIES).map((one) => [one.name, one]));
  const output = new Output();
  for (const { object } of input.objects) {
    const identity = new Identity(object);
    const inherited = annotations.get(namespaceRequest(identity.namespace));
    const value = summary(object, inherited, identity.annotations);
    if (stored(entries.get(identity.requestName('entry'))) !== value) {
      const name = identity.requestName('config');
      output.request(request(name, identity.entry.update(value), { of: identity.objectRef }));
    }
  }
  return output;
}

/** Returns the stored summary. An unreadable entry is written again. */
function stored(entry) {
  try {
    return entry?.object.value;
  } catch (error) {
    if (error instanceof HandlerError) {
      return undefined;
    }
    throw error;
  }
}
