// The kinds and the version of the API server. `discovery.d.ts` documents them.

/** @import { discovery } from './index.js' */

import { check } from './checks.js';
import { RESULT } from './instances.js';
import { Resource } from './kubernetes.js';

const SERVER = /* @__PURE__ */ new Resource('', '', '', '');

export function kinds() {
  check('kinds', arguments, {});
  return SERVER.list();
}

/** @type {typeof discovery.kindsOf} */
export function kindsOf(result) {
  check('kindsOf', arguments, { result: RESULT });
  return result.objects.map((one) => ({ unavailable: false, ...one, resource: resourceOf(one) }));
}

/** @param {Record<string, string>} kind */
const resourceOf = ({ group = '', version = '', plural = '', kind = '' }) => new Resource(group, version, plural, kind);

export function serverVersion() {
  check('serverVersion', arguments, {});
  return SERVER.get('', 'version');
}

/** @type {typeof discovery.serverVersionOf} */
export function serverVersionOf(result) {
  check('serverVersionOf', arguments, { result: RESULT });
  const { major, minor, gitVersion } = result.object;
  return { major: parseInt(major, 10) || 0, minor: parseInt(minor, 10) || 0, gitVersion };
}
