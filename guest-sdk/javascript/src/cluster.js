// Straight-line handlers. `cluster.d.ts` documents them.

/** @import { Cluster as Api, Input, Request } from './index.js' */

import { Basic } from './configstore.js';
import { desiredEntry, desiredSet } from './desired.js';
import * as discovery from './discovery.js';
import { HandlerError } from './error.js';
import { Extension } from './extension.js';
import * as http from './http.js';
import { Output } from './output.js';
import * as pods from './pods.js';
import { andThen, ignoreUnhandledRejections } from './promise.js';
import { MAX_LABEL, readName } from './read-name.js';
import { request } from './request.js';
import { Result } from './result.js';
import * as reviews from './reviews.js';
import { Secret } from './secretstore.js';
import { wellFormed } from './well-formed.js';

export class Cluster {
  /** @type {Request[]} */
  sent = [];
  /** @type {Output | undefined} */
  suspension;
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

  get lastTick() {
    return this.input.lastTick;
  }

  /** @type {Api['get']} */
  get(kind, namespace, name, options) {
    return this.read(kind.get(namespace, name, options)).found;
  }

  /** @type {Api['list']} */
  list(kind, namespace, options) {
    return this.read(kind.list(namespace, options)).objects;
  }

  /** @type {Api['member']} */
  member(entry) {
    return this.read(member(entry)).found;
  }

  /** @type {Api['config']} */
  config(key, options) {
    return this.read(new Basic(key).get(), options).found?.value;
  }

  /** @type {Api['secret']} */
  secret(name, options) {
    return this.read(new Secret(name).get(), options).found?.value;
  }

  /** @type {Api['fetch']} */
  fetch(url, options) {
    return this.read(http.get(url, options)).response;
  }

  /** @type {Api['logs']} */
  logs(namespace, pod, options) {
    const result = this.read(pods.logs(namespace, pod, options));
    return result.found && pods.logOf(result);
  }

  kinds() {
    return discovery.kindsOf(this.read(discovery.kinds()));
  }

  serverVersion() {
    return discovery.serverVersionOf(this.read(discovery.serverVersion()));
  }

  /** @type {Api['read']} */
  read(operation, options) {
    return this.#answer([this.#named(operation, options)], 'read')[0];
  }

  /** @type {Api['readAll']} */
  readAll(operations, options) {
    return this.#answer(Array.from(operations, (operation) => this.#named(operation, options)), 'read');
  }

  /** @type {(...read: Parameters<Api['read']>) => Request} */
  #named(operation, options) {
    return request(this.#numbered(readName(operation, options?.partition)), operation, options);
  }

  /** @param {string} name */
  #numbered(name) {
    const count = (this.#uses.get(name) ?? 0) + 1;
    this.#uses.set(name, count);
    return count === 1 ? name : `${name}#${count}`;
  }

  /** @type {Api['exec']} */
  exec(namespace, pod, command, options) {
    const name = options?.name ?? this.#numbered(`exec ${namespace}/${pod}`.slice(0, MAX_LABEL));
    return pods.execOutputOf(this.send(name, pods.exec(namespace, pod, command, options), options));
  }

  /** @type {Api['review']} */
  review(kind, spec, options) {
    const name = options?.name ?? this.#numbered(`review ${kind.plural}`);
    return reviews.reviewOf(this.send(name, reviews.review(kind, spec, options), options));
  }

  /** @type {Api['send']} */
  send(name, operation, options) {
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
  return (/** @type {Input} */ input) => {
    const cluster = new Cluster(input, answersIn(input), tryRead);
    const suspend = () => {
      // A suspension also rejects the reads that the function has started, but not yet awaited.
      ignoreUnhandledRejections();
      return cluster.suspension;
    };
    return andThen(
      () => run(input.object, cluster),
      (output) => (cluster.suspension ? suspend() : (output ?? new Output())),
      (error) => {
        if (!cluster.suspension) {
          throw error;
        }
        return suspend();
      },
    );
  };
}

/** @type {typeof import('./index.js').desired} */
export function desired(members, options) {
  const entries = Object.entries(members).map(([name, content]) => desiredEntry(name, content));
  return new Output().desired(desiredSet(entries, options));
}

/** @param {string} entry */
export function member(entry) {
  return new Extension('configurator.dev/member').request('get', entry);
}
