// The JSON documents that a module exchanges with the host.

import * as a from './checks.js';
import { check } from './checks.js';

/** True if `text` has found a `Json` in the document that it is writing. Undefined while nothing is being written. */
let foundJson;

/**
 * A document that is already serialized as JSON. It is passed on byte for byte, alone or inside another document. Any other string becomes
 * a JSON string.
 */
export class Json {
  constructor(text) {
    check('Json', arguments, { text: a.is('JSON as a string', (one) => typeof one === 'string' || one instanceof Json) });
    this.text = String(text);
  }

  /** The parsed value. Integers beyond 2^53 lose digits. */
  get value() {
    return JSON.parse(this.text);
  }

  /** The parsed value, with integers beyond 2^53 as BigInts. Slower than `value`. */
  get exact() {
    return exact(this.text);
  }

  /** Supports your own calls of `JSON.stringify`, which cannot embed the text verbatim. */
  toJSON() {
    if (foundJson === undefined) {
      return this.exact;
    }
    foundJson = true;
    return null;
  }

  toString() {
    return this.text;
  }
}

/** Serializes the document. A BigInt is written as an integer. A value that JSON cannot represent causes a TypeError. */
export function text(document) {
  if (document instanceof Json) {
    return document.text;
  }
  const json = tryStringify(document) ?? serialize(document, '', []);
  if (json === undefined) {
    throw new TypeError(`cannot write ${typeof document} as JSON`);
  }
  return json;
}

/** Serializes with JSON.stringify, which is fast. Returns undefined if JSON.stringify cannot write the document or a part of it. */
function tryStringify(document) {
  const outer = foundJson;
  foundJson = false;
  try {
    const json = JSON.stringify(document);
    return foundJson ? undefined : json;
  } catch {
    return undefined;
  } finally {
    foundJson = outer;
  }
}

/** Like JSON.stringify, but writes a Json verbatim and a BigInt as an integer. */
function serialize(value, key, ancestors) {
  const document = typeof value?.toJSON === 'function' && !(value instanceof Json) ? value.toJSON(key) : value;
  if (document instanceof Json) {
    return document.text;
  }
  if (typeof document === 'bigint' || document instanceof BigInt) {
    return String(document);
  }
  const isSimple = [Number, String, Boolean].some((type) => document instanceof type);
  if (typeof document !== 'object' || document === null || isSimple) {
    return JSON.stringify(document);
  }
  if (ancestors.includes(document)) {
    throw new TypeError('the document contains a circular reference');
  }
  const path = [...ancestors, document];
  if (Array.isArray(document)) {
    return `[${Array.from(document, (one, index) => serialize(one, String(index), path) ?? 'null').join(',')}]`;
  }
  const members = Object.entries(document).map(([name, one]) => [name, serialize(one, name, path)]);
  const present = members.filter(([, one]) => one !== undefined);
  return `{${present.map(([name, one]) => `${JSON.stringify(name)}:${one}`).join(',')}}`;
}

const STRING_OR_NUMBER = /"(?:[^"\\]|\\.)*"|-?\d+(?:\.\d+)?(?:[eE][+-]?\d+)?/g;
const PRIVATE = '\uf8ff';
const PRIVATE_RUN = /(?:\uf8ff|\\uf8ff)+/gi;

function exact(json) {
  // A prefix that no string in the document starts with: more repetitions of a private-use character than the document contains.
  const lengths = (json.match(PRIVATE_RUN) ?? []).map((run) => run.replace(/\\uf8ff/gi, PRIVATE).length);
  const mark = PRIVATE.repeat(1 + lengths.reduce((max, length) => Math.max(max, length), 0));
  const marked = json.replace(STRING_OR_NUMBER, (token) => {
    const isLarge = /^-?\d{16,}$/.test(token) && !Number.isSafeInteger(Number(token));
    return isLarge ? `"${mark}${token}"` : token;
  });
  const read = (_, value) => {
    const isMarked = typeof value === 'string' && value.startsWith(mark);
    return isMarked ? BigInt(value.slice(mark.length)) : value;
  };
  return JSON.parse(marked, read);
}
