// The phase for deleted Deployments. It needs only their names, namespaces and uids.

import { Output, request } from 'configurator-sdk';

import { Identity } from './deployment.js';

/** Deletes the entry of each Deployment of the batch. The entry of a newer Deployment with the same name has another uid, and is kept. */
export function cleanup(input) {
  const output = new Output();
  for (const { object } of input.objects) {
    const identity = new Identity(object);
    output.request(request(identity.requestName('config'), identity.entry.delete(), { of: identity.objectRef }));
  }
  return output;
}
