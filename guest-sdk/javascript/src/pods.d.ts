import type { Operation } from './request.js';
import type { Result } from './result.js';

/** The options of a command. */
export interface ExecOptions {
  container?: string;
  /** The standard input. Pass secrets here, because the API server logs the arguments. */
  stdin?: string | Uint8Array;
  /** An exit code other than 0 fails the request. Default: true. */
  check?: boolean;
  /** The most bytes to keep of each output stream. Without it, a standard output above 1 MiB fails the request. */
  limitBytes?: number;
  /** Keeps the exact bytes of the standard output. */
  binary?: boolean;
  /** The host may run the command again if its outcome is unknown. */
  repeatable?: boolean;
  /** False for a command that only reads, which is repeatable too. */
  writes?: boolean;
}

/** The result of a command. */
export interface ExecOutput {
  readonly exitCode: number;
  /** The standard output, with U+FFFD in place of invalid UTF-8. */
  readonly stdout: string;
  /** The exact standard output with `binary`, and otherwise the bytes of `stdout`. */
  readonly stdoutBytes: Uint8Array;
  readonly stderr: string;
  /** True if the limit has cut a stream. */
  readonly truncated: boolean;
}

/** The options for reading a log. */
export interface LogOptions {
  container?: string;
  tailLines?: number;
  limitBytes?: number;
  sinceSeconds?: number;
  /** Reads the log before the container's last restart. */
  previous?: boolean;
}

/** The log of a container. */
export interface Log {
  readonly text: string;
  /** True if the limit has cut the log. */
  readonly truncated: boolean;
}

/** Runs a program with its arguments, without a shell. This is a write, and needs a rule in `capabilities.exec`. */
export function exec(namespace: string, pod: string, command: readonly string[], options?: ExecOptions): Operation;
/** Reads the result of `exec`. Throws like `Result.object`. */
export function execOutputOf(result: Result): ExecOutput;
/** Reads the log of a container. Needs `get` on `pods/log`. */
export function logs(namespace: string, pod: string, options?: LogOptions): Operation;
/** Reads the result of `logs`. Throws like `Result.object`. */
export function logOf(result: Result): Log;
