// The kinds and the version of the API server. `discovery.d.ts` documents them.

/** @import { discovery } from './index.js' */

import { Resource } from './kubernetes.js';

const SERVER = /* @__PURE__ */ new Resource('', '', '', '');

export function kinds() {
  return SERVER.list();
}

/** @type {typeof discovery.kindsOf} */
export function kindsOf({ objects }) {
  return objects.map((one) => ({ unavailable: false, ...one, resource: new Resource(one.group, one.version, one.plural, one.kind) }));
}

export function serverVersion() {
  return SERVER.get('', 'version');
}

/** @type {typeof discovery.serverVersionOf} */
export function serverVersionOf({ object: { major, minor, gitVersion } }) {
  return { major: parseInt(major, 10) || 0, minor: parseInt(minor, 10) || 0, gitVersion };
}
