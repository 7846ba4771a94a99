import type { Untyped } from './cluster.js';
import type { Resource } from './kubernetes.js';
import type { Operation } from './request.js';
import type { Result } from './result.js';

/** The answer to a review. A refusal is also an answer, so check `allowed` or `authenticated`. */
export interface Review {
  /** True if an access review permits the action. */
  readonly allowed: boolean;
  /** True if a token review accepts the token. */
  readonly authenticated: boolean;
  /** The whole status, with fields such as `reason` and `user`. */
  readonly status: Untyped;
}

/** Creates a review, such as a `TOKEN_REVIEW`, which stores nothing. Only a `LOCAL_SUBJECT_ACCESS_REVIEW` has a namespace. */
export function review(kind: Resource, spec?: object, options?: { namespace?: string }): Operation;
/** Reads the result of `review`. Throws like `Result.object`. */
export function reviewOf(result: Result): Review;
