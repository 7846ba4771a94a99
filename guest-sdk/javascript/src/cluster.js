// Straight-line handlers. `cluster.d.ts` documents them.

/** @import { Cluster as Api, Input, Request } from './index.js' */
/** @import { Resource } from './kubernetes.js' */

import * as a from './checks.js';
import { check, given } from './checks.js';
import * as contract from './contract.js';
import { Basic } from './configstore.js';
import * as discovery from './discovery.js';
import { HandlerError } from './error.js';
import { Extension } from './extension.js';
import * as http from './http.js';
import { KIND } from './instances.js';
import { Output } from './output.js';
import { kindKey, patchRequest } from './patches.js';
import * as pods from './pods.js';
import { andThen, ignoreUnhandledRejections } from './promise.js';
import { MAX_LABEL, readName } from './read-name.js';
import { request } from './request.js';
import { Result } from './result.js';
import * as reviews from './reviews.js';
import { Secret } from './secretstore.js';
import { wellFormed } from './well-formed.js';

const OPTIONS = a.optionsOf(contract.REQUEST_OPTIONS);
const EXEC = a.optionsOf({ name: a.string, ...contract.EXEC_OPTIONS, ...contract.REQUEST_OPTIONS });
const REVIEW = a.optionsOf({ name: a.string, namespace: a.string, ...contract.REQUEST_OPTIONS });
const ITERABLE = a.is('a list', (one) => one instanceof Object && Symbol.iterator in one);
const PATCH = a.is('an object, or a list of operations', (one) => a.isRecord(one) || Array.isArray(one));
const READ_OBJECT = a.is('an object that the handler has read', (one) => !a.strings([one?.apiVersion, one?.kind, one?.metadata?.name]));

export class Cluster {
  /** @type {Request[]} */
  sent = [];
  /** @type {Request[]} */
  patches = [];
  /** @type {Output | undefined} */
  suspension;
  /** @type {Map<string, Resource>} */
  #kinds = new Map();
  /** @type {Map<string, number>} */
  #uses = new Map();
  #answerTo;
  #tryRead;

  /**
   * @param {Input} input
   * @param {(request: Request) => Result | undefined} answerTo
   * @param {(reads: Request[]) => Result[] | undefined} [tryRead]
   */
  constructor(input, answerTo = answersIn(input), tryRead = undefined) {
    this.input = /** @type {Input & { withoutAnswers(): Input }} */ (input).withoutAnswers();
    this.#answerTo = answerTo;
    this.#tryRead = tryRead;
  }

  get trigger() {
    return this.input.trigger;
  }

  get now() {
    return new Date(this.input.context.now);
  }

  get parameters() {
    return this.input.parameters;
  }

  get lastTick() {
    return this.input.lastTick;
  }

  /** @type {Api['get']} */
  get(kind, namespace, name, options) {
    check('get', arguments, { kind: KIND, namespace: a.anything, name: a.anything, options: a.anything });
    this.#kinds.set(kindKey(kind), kind);
    return this.read(kind.get(namespace, name, options)).found;
  }

  /** @type {Api['list']} */
  list(kind, namespace, options) {
    check('list', arguments, { kind: KIND, namespace: a.anything, options: a.anything });
    this.#kinds.set(kindKey(kind), kind);
    return this.read(kind.list(namespace, options)).objects;
  }

  /** @type {Api['member']} */
  member(entry) {
    check('member', arguments, { entry: a.string });
    return this.read(member(entry)).found;
  }

  /** @type {Api['config']} */
  config(key, options) {
    check('config', arguments, { key: a.string, options: OPTIONS });
    return this.read(new Basic(key).get(), options).found?.value;
  }

  /** @type {Api['secret']} */
  secret(name, options) {
    check('secret', arguments, { name: a.string, options: OPTIONS });
    return this.read(new Secret(name).get(), options).found?.value;
  }

  /** @type {Api['fetch']} */
  fetch(url, options) {
    check('fetch', arguments, { url: a.string, options: a.optionsOf({ headers: contract.headers }) });
    return this.read(http.get(url, options)).response;
  }

  /** @type {Api['logs']} */
  logs(namespace, pod, options) {
    check('logs', arguments, { namespace: a.anything, pod: a.anything, options: a.anything });
    const result = this.read(pods.logs(namespace, pod, options));
    return result.found && pods.logOf(result);
  }

  kinds() {
    check('kinds', arguments, {});
    return discovery.kindsOf(this.read(discovery.kinds()));
  }

  serverVersion() {
    check('serverVersion', arguments, {});
    return discovery.serverVersionOf(this.read(discovery.serverVersion()));
  }

  /** @type {Api['read']} */
  read(operation, options) {
    check('read', arguments, { operation: contract.operation, options: OPTIONS });
    return this.#answer([this.#named(operation, options)], 'read')[0];
  }

  /** @type {Api['readAll']} */
  readAll(operations, options) {
    check('readAll', arguments, { operations: ITERABLE, options: OPTIONS });
    const all = Array.from(operations);
    check('readAll', [all], { operations: a.listOf(contract.operation) });
    return this.#answer(all.map((operation) => this.#named(operation, options)), 'read');
  }

  /** @type {(...read: Parameters<Api['read']>) => Request} */
  #named(operation, options) {
    return request(this.#numbered(readName(operation, options?.partition ?? undefined)), operation, options);
  }

  /** @param {string} name */
  #numbered(name) {
    const count = (this.#uses.get(name) ?? 0) + 1;
    this.#uses.set(name, count);
    return count === 1 ? name : `${name}#${count}`;
  }

  /** @type {Api['exec']} */
  exec(namespace, pod, command, options) {
    check('exec', arguments, { namespace: a.string, pod: a.string, command: a.anything, options: EXEC });
    const name = options?.name ?? this.#numbered(`exec ${namespace}/${pod}`.slice(0, MAX_LABEL));
    const operation = pods.exec(namespace, pod, command, given(options, contract.EXEC_OPTIONS));
    return pods.execOutputOf(this.send(name, operation, given(options, contract.REQUEST_OPTIONS)));
  }

  /** @type {Api['review']} */
  review(kind, spec, options) {
    check('review', arguments, { kind: KIND, spec: a.anything, options: REVIEW });
    const name = options?.name ?? this.#numbered(`review ${kind.plural}`);
    const operation = reviews.review(kind, spec, { namespace: options?.namespace });
    return reviews.reviewOf(this.send(name, operation, given(options, contract.REQUEST_OPTIONS)));
  }

  /** @type {Api['patch']} */
  patch(object, patch, options) {
    check('patch', arguments, { object: READ_OBJECT, patch: PATCH, options: a.optionsOf({ patchType: contract.patchType }) });
    const added = patchRequest(object, patch, given(options), this.#kinds);
    if (this.patches.some(({ requestName }) => requestName === added.requestName)) {
      throw new TypeError('patch: the object has a patch already; put both changes into one');
    }
    this.patches.push(added);
  }

  /** @type {Api['send']} */
  send(name, operation, options) {
    check('send', arguments, { name: a.string, operation: contract.operation, options: OPTIONS });
    if (this.sent.some((sent) => sent.requestName === name)) {
      throw new HandlerError(`two writes are named \`${name}\`; give each \`send\` its own name`, { fatal: true });
    }
    this.sent.push(request(name, operation, options));
    return this.#answer([request(`send#${name}`, operation, options)], 'request')[0];
  }

  /**
   * @param {Request[]} requests
   * @param {'read' | 'request'} add
   */
  #answer(requests, add) {
    // After a swallowed suspension, further requests rest on made-up values.
    if (!this.suspension) {
      const answers = requests.map(this.#answerTo);
      const open = requests.filter((_, index) => !answers[index]);
      const cached = open.length === 0 ? [] : add === 'read' && this.#tryRead?.(open);
      if (cached) {
        let next = 0;
        return open.length === requests.length ? cached : answers.map((answer) => answer ?? cached[next++]);
      }
      this.suspension = new Output()[add](...open).again();
    }
    throw new Error('the call is suspended until the host has answered');
  }
}

/** @param {Input} input */
function answersIn(input) {
  const answers = new Map(input.last?.results.all());
  return (/** @type {Request} */ { requestName }) => /** @type {Result | undefined} */ (answers.get(requestName));
}

/**
 * Returns the results of all these reads, if the host has them at hand. `configurator build` defines the global in a module that names it.
 * @param {Request[]} reads
 * @returns {Result[] | undefined}
 */
function tryRead(reads) {
  // @ts-expect-error The global and the constructor are not public.
  return globalThis.__configuratorTryRead?.(wellFormed(reads))?.map((result) => new Result(result));
}

/** @param {(object: unknown, cluster: Cluster) => unknown} run */
export function reconciler(run) {
  check('reconciler', arguments, { run: a.callable });
  return (/** @type {Input} */ input) => {
    const cluster = new Cluster(input, answersIn(input), tryRead);
    const suspend = () => {
      // A suspension also rejects the reads that the function has started, but not yet awaited.
      ignoreUnhandledRejections();
      return cluster.suspension;
    };
    return andThen(
      () => run(input.object, cluster),
      (output) => (cluster.suspension ? suspend() : withPatches(output ?? new Output(), cluster.patches)),
      (error) => {
        if (!cluster.suspension) {
          throw error;
        }
        return suspend();
      },
    );
  };
}

/** @type {(output: unknown, patches: Request[]) => unknown} */
function withPatches(output, patches) {
  return patches.length > 0 && output instanceof Output && output.toWire().outcome.tag !== 'failed' ? output.request(...patches) : output;
}

/** @param {string} entry */
export function member(entry) {
  check('member', arguments, { entry: a.string });
  return new Extension('configurator.dev/member').request('get', entry);
}
