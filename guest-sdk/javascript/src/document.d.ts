/**
 * A document that is already serialized as JSON. It is passed on byte for byte, alone or inside another document. Any other string becomes
 * a JSON string.
 */
export class Json<T = any> {
  constructor(text: string);
  /** The text. */
  readonly text: string;
  /** The parsed value. Integers beyond 2^53 lose digits. */
  readonly value: T;
  /** The parsed value, with integers beyond 2^53 as BigInts. Slower than `value`. */
  readonly exact: any;
  /** Supports your own calls of `JSON.stringify`, which cannot embed the text verbatim. */
  toJSON(): unknown;
  toString(): string;
}
