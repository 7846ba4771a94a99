import type { Result } from './result.js';

/** Results by the name of their request, and groups of them by their key, in the order of the requests. */
export class Results {
  private constructor();
  /** Returns the result of the request with this name. Fails fatally if it is missing or the name refers to a group. */
  result<T = any>(name: string): Result<T>;
  /** Returns the result of the request with this name, or `undefined` if it is missing or the name refers to a group. */
  resultOpt<T = any>(name: string): Result<T> | undefined;
  /**
   * Returns the results of all requests with this `groupBy`. Fails fatally if the group is missing or the name refers to a single request.
   */
  group<T = any>(key: string): Result<T>[];
  /** Returns the results of all requests with this `groupBy`, or an empty list if no request had it. */
  groupOpt<T = any>(key: string): Result<T>[];
  /** Every result by its name, and every group by its key. */
  all(): [string, Result | Result[]][];
}
