// The scripted answers of a `FakeCluster`: commands, logs, reviews and discovery.

/** @import { Untyped } from './cluster.js' */
/** @import { FakeContent, FakeExec, Request, SentCommand } from './index.js' */

import * as base64 from './base64.js';
import { HandlerError } from './error.js';
import { Result } from './result.js';

const EXEC_LIMIT = 1 << 20;
const MAX_EXEC_LIMIT = 16 << 20;
const LOG_LIMIT = 256 << 10;
const MAX_LOG_LIMIT = 4 << 20;

export class Script {
  /** @type {SentCommand[]} */
  commands = [];
  #content;
  #execs;
  /**
   * The error that has ended the attempt. A host does not call the handler again, so catching it must not help.
   * @type {unknown}
   */
  #failure;

  /** @param {FakeContent} content */
  constructor(content) {
    this.#content = content;
    this.#execs = [...(content.execs ?? [])];
  }

  /**
   * @param {Request} request
   * @param {() => Result} otherwise Answers the other requests.
   */
  answer(request, otherwise) {
    if (this.#failure) {
      throw this.#failure;
    }
    try {
      return this.#select(request) ?? otherwise();
    } catch (error) {
      this.#failure = error;
      throw error;
    }
  }

  /** @param {Request} request */
  #select({ requestName: name, operation, onError }) {
    const call = /** @type {Record<string, string>} */ (operation.val);
    if (call.extension === 'configurator.dev/exec') {
      const result = this.#exec(name, call);
      return onError === 'catch-error' ? result : result.succeeded();
    }
    if (['authentication.k8s.io', 'authorization.k8s.io'].includes(call.group) && call.verb === 'create' && !call.name) {
      return this.#review(name, call);
    }
    if (call.plural === 'pods' && call.subresource === 'log') {
      return this.#log(name, call);
    }
    return call.plural === '' && call.kind === '' ? this.#discover(name, call) : undefined;
  }

  /** @type {(name: string, call: Record<string, string>) => Result} */
  #exec(name, call) {
    const body = JSON.parse(call.body);
    const { command, container } = body;
    if (!name.startsWith('send#') || (command.length === 1 && /\s/.test(command[0]))) {
      refuse(name, 'pass a command to `send`, and list the program and each argument separately');
    }
    const [namespace, pod] = call.target.split('/');
    const stdin = body.stdinBase64 ? base64.decode(body.stdinBase64) : bytesOf(body.stdin);
    this.commands.push({ namespace, pod, container, command, stdin });
    const matches = (/** @type {FakeExec} */ one) =>
      one.command.every((word, index) => word === command[index]) && (one.pod ?? pod) === pod && textOf(stdin).includes(one.stdin ?? '');
    const answer = this.#execs.find(matches) ?? refuse(name);
    if (answer.once) {
      this.#execs.splice(this.#execs.indexOf(answer), 1);
    }
    return respond(name, body, answer);
  }

  /** @type {(name: string, call: Record<string, string>) => Result} */
  #review(name, call) {
    const { spec } = JSON.parse(call.resourceBody);
    const answer = this.#content.reviews?.find((one) => one.kind.kind === call.kind && hasFields(spec, one.spec ?? {})) ?? refuse(name);
    return Result.answered(name, [{ status: answer.status }]);
  }

  /** @type {(name: string, call: Record<string, string>) => Result} */
  #log(name, call) {
    const { container, previous, tailLines = Infinity, limitBytes = LOG_LIMIT } = JSON.parse(call.resourceBody ?? '{}');
    checkLimit(name, limitBytes, MAX_LOG_LIMIT);
    const key = [call.namespace, call.name, container].filter(Boolean).join('/') + (previous ? ' previous' : '');
    const lines = this.#content.logs?.[key]?.split(/(?<=\n)/);
    if (!lines) {
      return Result.failed(name, 'resource-not-found', `the fake cluster has no log \`${key}\``);
    }
    const log = bytesOf(lines.slice(Math.max(0, lines.length - tailLines)).join(''));
    return Result.answered(name, [{ log: textOf(log, limitBytes), truncated: log.length > limitBytes }]);
  }

  /** @type {(name: string, call: Record<string, string>) => Result} */
  #discover(name, call) {
    if (!call.name) {
      return Result.answered(name, this.#content.kinds?.map((kind) => ({ namespaced: true, verbs: [], preferred: true, ...kind })));
    }
    const gitVersion = this.#content.serverVersion ?? refuse(name);
    const [major, minor] = gitVersion.replace(/^v/, '').split('.');
    return Result.answered(name, [{ major, minor, gitVersion }]);
  }
}

/**
 * Fails a write by the status of its response, as the host does.
 * @type {(request: Request, result: Result) => Result}
 */
export function judged({ requestName, operation, onError }, result) {
  const { method, headers } = /** @type {{ method: string, headers: [string, string][] }} */ (operation.val);
  const [{ status }, mark] = [result.response, new Map(headers).get('configurator-repeatable')];
  const onlyReads = mark === 'read' || (mark !== 'false' && ['GET', 'HEAD', 'OPTIONS', 'TRACE'].includes(method));
  if (onlyReads || (status >= 200 && status < 300) || ['POST 303', 'DELETE 404', 'DELETE 410'].includes(`${method} ${status}`)) {
    return result;
  }
  const kind = [302, 408, 429, 502, 504, 520, 524].includes(status) ? 'http-unavailable' : 'resource-mutation';
  const failed = Result.failed(requestName, kind, `the server responded with ${status}`, { status });
  const [own, other] = /** @type {Untyped[]} */ ([result, failed]);
  own.toWire().error = other.toWire().error;
  return onError === 'catch-error' ? result : result.succeeded();
}

/**
 * Applies the options of a command to its answer, as the host does.
 * @type {(name: string, body: Untyped, answer: FakeExec) => Result}
 */
function respond(name, { check, limitBytes: chosen, binary }, { lost, exitCode = 0, ...streams }) {
  const limitBytes = chosen ?? EXEC_LIMIT;
  checkLimit(name, limitBytes, MAX_EXEC_LIMIT);
  if (lost) {
    return Result.failed(name, 'outcome-unknown', 'the response was lost, so the command may have run');
  }
  if (check !== false && exitCode !== 0) {
    return Result.failed(name, 'resource-mutation', `exit code ${exitCode}`);
  }
  const [stdout, stderr] = [bytesOf(streams.stdout), bytesOf(streams.stderr)];
  if (chosen === undefined && stdout.length > limitBytes) {
    return Result.failed(name, 'resource-generic', 'the standard output exceeds 1 MiB; set `limitBytes`');
  }
  const output = binary ? { stdoutBase64: base64.encode(stdout.subarray(0, limitBytes)) } : { stdout: textOf(stdout, limitBytes) };
  const truncated = Math.max(stdout.length, stderr.length) > limitBytes;
  return Result.answered(name, [{ exitCode, ...output, stderr: textOf(stderr, limitBytes), truncated }]);
}

/** @type {(found: Untyped, wanted: object) => boolean} */
function hasFields(found, wanted) {
  /** @type {(one: Untyped, other: Untyped) => boolean} */
  const isEqual = (one, other) => (one instanceof Object && other instanceof Object ? hasFields(one, other) && hasFields(other, one) : one === other);
  return Object.entries(wanted).every(([field, value]) => isEqual(found?.[field], value));
}

/** @param {string | Uint8Array} content */
function bytesOf(content = '') {
  return typeof content === 'string' ? new TextEncoder().encode(content) : content;
}

/**
 * Returns the start of a stream, without a character that the limit splits.
 * @param {Uint8Array} bytes
 */
function textOf(bytes, limit = bytes.length) {
  return new TextDecoder('utf-8', { ignoreBOM: true }).decode(bytes.subarray(0, limit), { stream: limit < bytes.length });
}

/** @type {(name: string, limit: number, max: number) => void} */
function checkLimit(name, limit, max) {
  if (limit < 1 || limit > max) {
    refuse(name, `set a limit between 1 and ${max}`);
  }
}

/**
 * @param {string} name
 * @returns {never}
 */
function refuse(name, advice = 'script one') {
  throw new HandlerError(`the fake cluster has no answer to \`${name}\`; ${advice}`, { fatal: true });
}
