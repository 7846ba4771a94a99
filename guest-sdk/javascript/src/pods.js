// Commands in Pods, and their logs. `pods.d.ts` documents them.

/** @import { pods } from './index.js' */

import * as a from './checks.js';
import { check, given } from './checks.js';
import * as contract from './contract.js';
import * as base64 from './base64.js';
import { HandlerError } from './error.js';
import { Extension } from './extension.js';
import { RESULT } from './instances.js';
import { POD } from './kubernetes.js';

const LOGS = a.optionsOf({ container: a.string, tailLines: a.count, limitBytes: a.count, sinceSeconds: a.count, previous: a.boolean });

/** @type {typeof pods.exec} */
export function exec(namespace, pod, command, options) {
  check('exec', arguments, { namespace: a.string, pod: a.string, command: a.anything, options: a.optionsOf(contract.EXEC_OPTIONS) });
  const { container, stdin, check: mustSucceed, limitBytes, binary, repeatable, writes } = given(options);
  if (!Array.isArray(command) || command.length === 0 || command.some((word) => typeof word !== 'string')) {
    throw new HandlerError('a command must be a list of strings, with the program first, such as ["ls", "-l"]', { fatal: true });
  }
  const body = { binary: binary || undefined, check: mustSucceed, command, container, limitBytes, repeatable: repeatable || undefined, ...inputOf(stdin) };
  return new Extension('configurator.dev/exec').requestWith('create', `${namespace}/${pod}`, writes === false ? { ...body, writes } : body);
}

/** @param {string | Uint8Array | undefined} stdin */
function inputOf(stdin) {
  if (!(stdin instanceof Uint8Array)) {
    return { stdin };
  }
  try {
    return { stdin: new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(stdin) };
  } catch {
    return { stdinBase64: base64.encode(stdin) };
  }
}

/** @type {typeof pods.execOutputOf} */
export function execOutputOf(result) {
  check('execOutputOf', arguments, { result: RESULT });
  const { object } = result;
  const { exitCode, stdoutBase64, stderr, truncated } = object;
  // Conversions are slow in the engine of a module, and every round would repeat them.
  let text = object.stdout;
  /** @type {Uint8Array | undefined} */
  let bytes;
  return {
    exitCode,
    get stdout() {
      return (text ??= new TextDecoder('utf-8', { ignoreBOM: true }).decode(this.stdoutBytes));
    },
    get stdoutBytes() {
      return (bytes ??= stdoutBase64 === undefined ? new TextEncoder().encode(text) : base64.decode(stdoutBase64));
    },
    stderr,
    truncated,
  };
}

/** @type {typeof pods.logs} */
export function logs(namespace, pod, options) {
  check('logs', arguments, { namespace: a.string, pod: a.string, options: LOGS });
  const { container, tailLines, limitBytes, sinceSeconds, previous } = given(options);
  // The name of the read has a hash of the body, so all SDKs sort its keys.
  const body = JSON.stringify({ container, limitBytes, previous: previous || undefined, sinceSeconds, tailLines });
  const { tag, val } = POD.get(namespace, pod, { subresource: 'log' });
  return { tag, val: { ...val, resourceBody: body === '{}' ? undefined : body } };
}

/** @type {typeof pods.logOf} */
export function logOf(result) {
  check('logOf', arguments, { result: RESULT });
  const { object } = result;
  return { text: object.log, truncated: object.truncated };
}
