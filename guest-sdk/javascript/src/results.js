import * as a from './checks.js';
import { check } from './checks.js';
import { HandlerError } from './error.js';
import { RESULT } from './instances.js';
import { Result } from './result.js';

/** Results by the name of their request, and groups of them by their key, in the order of the requests. */
export class Results {
  #producer;
  #entries;

  constructor(producer, entries) {
    this.#producer = producer;
    this.#entries = entries;
  }

  /** Returns the result of the request with this name. Fails fatally if it is missing or the name refers to a group. */
  result(name) {
    check('result', arguments, { name: a.string });
    const { tag, val } = this.#entry(name);
    if (tag === 'one') {
      return new Result(val);
    }
    const message = `\`${name}\` is a group of results, not the result of one request: read it as a group`;
    throw new HandlerError(message, { fatal: true });
  }

  /** Returns the result of the request with this name, or `undefined` if it is missing or the name refers to a group. */
  resultOpt(name) {
    check('resultOpt', arguments, { name: a.string });
    const entry = this.#find(name);
    return entry?.tag === 'one' ? new Result(entry.val) : undefined;
  }

  /**
   * Returns the results of all requests with this `groupBy`. Fails fatally if the group is missing or the name refers to a single request.
   */
  group(key) {
    check('group', arguments, { key: a.string });
    const { tag, val } = this.#entry(key);
    if (tag === 'group') {
      return val.map((one) => new Result(one));
    }
    const message = `\`${key}\` is the result of one request, not a group: read it as a result`;
    throw new HandlerError(message, { fatal: true });
  }

  /** Returns the results of all requests with this `groupBy`, or an empty list if no request had it. */
  groupOpt(key) {
    check('groupOpt', arguments, { key: a.string });
    const entry = this.#find(key);
    return entry?.tag === 'group' ? entry.val.map((one) => new Result(one)) : [];
  }

  /** Every result by its name, and every group by its key. */
  all() {
    return this.#entries.map(([key, { tag, val }]) => [key, tag === 'one' ? new Result(val) : val.map((one) => new Result(one))]);
  }

  #find(key) {
    return this.#entries.find(([known]) => known === key)?.[1];
  }

  #entry(key) {
    const found = this.#find(key);
    if (!found) {
      throw new HandlerError(missing(this.#producer, 'result', key, this.#entries), { fatal: true });
    }
    return found;
  }
}

/** Returns the error message for a missing key. `kind` is the kind of value, such as `result`. */
export function missing(producer, kind, key, known) {
  const names = known.map(([name]) => name).join(', ') || `no ${kind}s`;
  return `no ${kind} \`${key}\`: ${producer} left ${names}`;
}

/** Checks the results of a test. */
export const RESULTS = a.listOf(RESULT);

/** Converts results and groups to the wire format. */
export function entries(results, groups) {
  return [
    ...results.map((one) => [one.name, { tag: 'one', val: one.toWire() }]),
    ...Object.entries(groups).map(([key, group]) => [key, { tag: 'group', val: group.map((one) => one.toWire()) }]),
  ];
}
