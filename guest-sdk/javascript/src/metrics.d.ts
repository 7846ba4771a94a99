import type { Request } from './request.js';

/** The labels that identify a series of a metric. */
export type Labels = Readonly<Record<string, string>>;

/** Increases a counter. The host appends `_total` to its name. */
export function counter(name: string, value: number, labels?: Labels): Request;

/** Sets a gauge. */
export function gauge(name: string, value: number, labels?: Labels): Request;

/** Adds a value to a histogram. `buckets` are its upper bounds, in increasing order. */
export function histogram(name: string, value: number, buckets: readonly number[], labels?: Labels): Request;

/** Removes the series with exactly these labels. */
export function remove(name: string, labels?: Labels): Request;
