import type { DesiredEntry, DesiredEntryOptions, DesiredSetOptions } from './desired.js';
import type { Output } from './output.js';

/** Returns an output whose desired set has these members, by the names of their entries. For a member with options, use `entry`. */
export function desired(members: Record<string, unknown>, options?: DesiredSetOptions): Output;

/** Gives a member of `desired` options. */
export function entry(content: unknown, options?: DesiredEntryOptions): DesiredEntry;

/** Returns an output that merges this document into the object's status. */
export function status(status: unknown): Output;

/** Returns an output that runs the object again after this many milliseconds. */
export function again(after: number): Output;

/** Returns a value of a Kubernetes Secret as text. Throws if the key is missing. */
export function decoded(secret: { kind?: string; data?: Record<string, string> }, key: string): string;
