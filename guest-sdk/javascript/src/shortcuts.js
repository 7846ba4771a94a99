// Short spellings of what most handlers return and read. `shortcuts.d.ts` documents them.

/** @import { Untyped } from './cluster.js' */

import * as base64 from './base64.js';
import * as a from './checks.js';
import { check } from './checks.js';
import * as contract from './contract.js';
import { desiredEntry, desiredSet } from './desired.js';
import { Output } from './output.js';

/** @type {typeof import('./shortcuts.js').desired} */
export function desired(members, options) {
  check('desired', arguments, { members: a.mapOf(a.object), options: a.optionsOf(contract.SET_OPTIONS) });
  return new Output().desired(desiredSet(Object.entries(members).map(named), options));
}

/** @param {[string, Untyped]} member */
function named([name, value]) {
  if (value.apiVersion !== undefined || value.content?.tag === undefined) {
    return desiredEntry(name, value);
  }
  if (value.name && value.name !== name) {
    throw new TypeError(`desired: members.${name} is an entry with another name; write entry(content, options), which has none`);
  }
  return { ...value, name };
}

/** @type {typeof import('./shortcuts.js').entry} */
export function entry(content, options) {
  check('entry', arguments, { content: a.object, options: a.optionsOf(contract.ENTRY_OPTIONS) });
  return desiredEntry('', content, options);
}

/** @type {typeof import('./shortcuts.js').status} */
export function status(status) {
  check('status', arguments, { status: a.object });
  return new Output().status(status);
}

/** @type {typeof import('./shortcuts.js').again} */
export function again(after) {
  check('again', arguments, { after: a.duration });
  return new Output().again(after);
}

/** @type {typeof import('./shortcuts.js').decoded} */
export function decoded(secret, key) {
  check('decoded', arguments, { secret: a.is('a Secret', (one) => one?.kind === 'Secret'), key: a.string });
  const data = secret.data ?? {};
  if (!Object.hasOwn(data, key)) {
    throw new TypeError(`decoded: the Secret has no key ${key}; it has: ${Object.keys(data).join(', ') || 'none'}`);
  }
  try {
    return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(base64.decode(data[key]));
  } catch {
    throw new TypeError(`decoded: the key ${key} holds no text; pass its base64 on as it is`);
  }
}
