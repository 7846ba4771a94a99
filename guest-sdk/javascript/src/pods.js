// Commands in Pods, and their logs. `pods.d.ts` documents them.

/** @import { pods } from './index.js' */

import * as base64 from './base64.js';
import { HandlerError } from './error.js';
import { Extension } from './extension.js';
import { POD } from './kubernetes.js';

/** @type {typeof pods.exec} */
export function exec(namespace, pod, command, { container, stdin, check, limitBytes, binary, repeatable } = {}) {
  if (!Array.isArray(command) || command.length === 0 || command.some((word) => typeof word !== 'string')) {
    throw new HandlerError('a command must be a list of strings, with the program first, such as ["ls", "-l"]', { fatal: true });
  }
  const body = { binary: binary || undefined, check, command, container, limitBytes, repeatable: repeatable || undefined, ...inputOf(stdin) };
  return new Extension('configurator.dev/exec').requestWith('create', `${namespace}/${pod}`, body);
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
export function execOutputOf({ object }) {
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
export function logs(namespace, pod, { container, tailLines, limitBytes, sinceSeconds, previous } = {}) {
  // The name of the read has a hash of the body, so all SDKs sort its keys.
  const body = JSON.stringify({ container, limitBytes, previous: previous || undefined, sinceSeconds, tailLines });
  const { tag, val } = POD.get(namespace, pod, { subresource: 'log' });
  return { tag, val: { ...val, resourceBody: body === '{}' ? undefined : body } };
}

/** @type {typeof pods.logOf} */
export function logOf({ object }) {
  return { text: object.log, truncated: object.truncated };
}
