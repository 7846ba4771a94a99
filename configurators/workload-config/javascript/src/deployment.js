// The parts of a Deployment that matter here.

import { HandlerError } from 'configurator-sdk';
import { Entry } from 'configurator-sdk/configstore';

/** Returns a field that every API object has. Fails fatally if it is missing, because a retry cannot help. */
export function required(document, name) {
  const value = document?.[name];
  if (value === undefined || value === null) {
    throw new HandlerError(`the object has no \`${name}\``, { fatal: true });
  }
  return value;
}

/** The fields that every object has, even if only its identity is known. */
export class Identity {
  constructor(object) {
    const metadata = required(object, 'metadata');
    this.name = required(metadata, 'name');
    this.namespace = required(metadata, 'namespace');
    this.uid = required(metadata, 'uid');
    this.annotations = metadata.annotations;
  }

  /** The reference that identifies the object in requests. */
  get objectRef() {
    return { namespace: this.namespace, name: this.name };
  }

  /** Returns the object's entry in the config store. */
  get entry() {
    return Entry.workload(this.namespace, 'Deployment', this.name, { uid: this.uid });
  }

  /** Returns the name of a request about the object. It is unique in a batch, because no two objects share a namespace and a name. */
  requestName(prefix) {
    return `${prefix}/${this.namespace}/${this.name}`;
  }
}
