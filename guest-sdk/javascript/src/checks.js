// Refuses a wrong argument while the stack still has the handler's line. Source text never meets a type checker.

/** @import { Untyped } from './cluster.js' */

/**
 * Returns `undefined` for a value that fits. Otherwise, returns the rest of a sentence that starts with the value's name.
 * @typedef {(value: Untyped) => string | undefined} Check
 */
/** @typedef {Record<string, Check>} Fields */

/**
 * Throws unless the arguments fit the parameters. A further argument passes unless it looks like options, because `map` adds some.
 * @param {string} callee
 * @param {ArrayLike<unknown>} values
 * @param {Fields} parameters
 */
export function check(callee, values, parameters) {
  let index = 0;
  for (const name in parameters) {
    const mistake = parameters[name](values[index++]);
    if (mistake) throw new TypeError(`${callee}: ${name}${mistake}`);
  }
  if (index < values.length && isRecord(values[index])) {
    throw new TypeError(`${callee}: argument ${index + 1} is one too many; it takes ${Object.keys(parameters).join(', ') || 'none'}`);
  }
}

/**
 * Returns the options that have a value. `null` counts as absent.
 * @param {Untyped} options
 * @param {Fields} [only]
 * @returns {Untyped}
 */
export function given(options, only) {
  /** @type {Record<string, unknown>} */
  const found = {};
  for (const name in options) {
    if (options[name] != null && (!only || name in only)) found[name] = options[name];
  }
  return found;
}

/** @param {unknown} value */
export function isRecord(value) {
  return Object.prototype.toString.call(value) === '[object Object]' && typeof (/** @type {Untyped} */ (value).then) !== 'function';
}

/**
 * Names the type of a value. The value itself may be a secret.
 * @param {Untyped} value
 */
function typeOf(value) {
  if (value == null || Number.isNaN(value)) return String(value);
  if (Array.isArray(value)) return 'a list';
  if (typeof value !== 'object') return `a ${typeof value}`;
  if (typeof value.then === 'function') return 'a Promise';
  return isRecord(value) ? 'an object' : `a ${Object.prototype.toString.call(value).slice(8, -1)}`;
}

/** @type {(expected: string, value: unknown) => string} */
export const mustBe = (expected, value) => ` must be ${expected}, not ${typeOf(value)}`;

/** @type {(expected: string, fits: (value: Untyped) => boolean) => Check} */
export const is = (expected, fits) => (value) => (fits(value) ? undefined : mustBe(expected, value));

/** @type {(inner: Check) => Check} */
export const optional = (inner) => (value) => (value === undefined ? undefined : inner(value));

/** @type {(inner: Check) => Check} */
export const nullable = (inner) => (value) => (value == null ? undefined : inner(value));

/** @type {(...words: string[]) => Check} */
export function oneOf(...words) {
  return (value) => (words.includes(value) ? undefined : ` must be one of '${words.join("', '")}'`);
}

/** @type {(item: Check) => Check} */
export function listOf(item) {
  return (value) => {
    if (!Array.isArray(value)) return mustBe('a list', value);
    for (let index = 0; index < value.length; index++) {
      const mistake = item(value[index]);
      if (mistake) return `[${index}]${mistake}`;
    }
    return undefined;
  };
}

/** @type {(item: Check) => Check} */
export function mapOf(item) {
  return (value) => {
    if (!isRecord(value)) return mustBe('an object', value);
    for (const key of Object.keys(value)) {
      const mistake = item(value[key]);
      if (mistake) return `.${key}${mistake}`;
    }
    return undefined;
  };
}

/**
 * Accepts an object with no other fields than these.
 * @param {Fields} required
 * @param {Fields} [others] These may be `undefined` or `null`.
 * @returns {Check}
 */
export function record(required, others = {}) {
  /** @type {Fields} */
  const known = Object.assign(Object.create(null), required, others);
  const needed = Object.keys(required);
  return (value) => {
    if (!isRecord(value)) return mustBe('an object', value);
    for (const name in value) {
      if (!known[name]) return unknownField(name, Object.keys(known));
      const mistake = value[name] != null && known[name](value[name]);
      if (mistake) return `.${name}${mistake}`;
    }
    for (const name of needed) {
      const mistake = value[name] == null && known[name](value[name]);
      if (mistake) return `.${name}${mistake}`;
    }
    return undefined;
  };
}

/** @type {(name: string, known: string[]) => string} */
function unknownField(name, known) {
  const plain = (/** @type {string} */ word) => word.replace(/[-_]/g, '').toLowerCase();
  const meant = known.find((one) => plain(one) === plain(name));
  return `.${name} is unknown; ${meant ? `write ${meant}` : `the fields are ${known.join(', ')}`}`;
}

/** @type {(fields: Fields) => Check} */
export const optionsOf = (fields) => optional(record({}, fields));

/** @type {(expected: string, cases: Fields) => Check} */
export function variant(expected, cases) {
  return (value) => {
    if (!Object.hasOwn(cases, value?.tag)) return mustBe(expected, value);
    const mistake = cases[value.tag](value.val);
    return mistake && `.val${mistake}`;
  };
}

/** @type {Check} */
export const anything = () => undefined;
/** @type {Check} */
export const string = (value) => (typeof value === 'string' ? undefined : mustBe('a string', value));
/** @type {Check} */
export const boolean = (value) => (typeof value === 'boolean' ? undefined : mustBe('true or false', value));
export const strings = listOf(string);
export const callable = is('a function', (value) => typeof value === 'function');
export const object = is('an object', isRecord);
export const number = is('a finite number', Number.isFinite);
export const count = is('a whole number that is not negative', (value) => Number.isSafeInteger(value) && value >= 0);
export const duration = is('a number of milliseconds', (value) => Number.isFinite(value) && value <= Number.MAX_SAFE_INTEGER);
export const bytesOrString = is('a string or a Uint8Array', (value) => typeof value === 'string' || value instanceof Uint8Array);
export const namespace = is("a string, or '' for an object without a namespace", (value) => typeof value === 'string');
export const document = is('a value that JSON can hold', (value) => {
  if (typeof value !== 'object') return !['undefined', 'function', 'symbol'].includes(typeof value) && !Number.isNaN(value);
  return value === null || Array.isArray(value) || isRecord(value) || typeof value.toJSON === 'function';
});
