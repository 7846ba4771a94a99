// The package `yaml`, with kubectl's dialect as the default. With the option `version` or `schema`, a function is that of the package.

import * as yaml from 'yaml';

export * from 'yaml';

/** @import { ScalarTag, Tags } from 'yaml' */

const TRUE = /^(?:true|True|TRUE|yes|Yes|YES|y|Y|on|On|ON)$/;
const FALSE = /^(?:false|False|FALSE|no|No|NO|n|N|off|Off|OFF)$/;
const INTEGER = /^[-+]?(?:0[xX][\da-fA-F]+|0[oO]?[0-7]+|0[bB][01]+|0|[1-9]\d*)$/;
const FLOAT = /^[-+]?(?:\.\d+|\d+(?:\.\d*)?)(?:[eE][-+]?\d+)?$/;

/**
 * Returns the number that a plain scalar stands for, or `undefined`. An underscore can stand anywhere after a digit or a sign.
 * @param {string} text
 */
function numberOf(text) {
  if (!/^(?:[-+\d]|\.\d+(?:_\d+)*(?:[eE][-+]?\d+)?$)/.test(text)) return undefined;
  const plain = text.replaceAll('_', '');
  if (INTEGER.test(plain)) {
    const magnitude = Number(plain.replace(/^[-+]/, '').replace(/^0(?=\d)/, '0o'));
    return plain[0] === '-' ? 0 - magnitude : magnitude;
  }
  // A number that overflows is a string, such as the commit `12e4567`.
  return FLOAT.test(plain) && Number.isFinite(Number(plain)) ? Number(plain) : undefined;
}

/**
 * Returns a tag that only reads. The package's own tags write the values.
 * @type {(name: string, test: (text: string) => boolean, resolve: ScalarTag['resolve']) => ScalarTag}
 */
const reader = (name, test, resolve) => ({ tag: `tag:yaml.org,2002:${name}`, default: true, test: Object.assign(/(?:)/, { test }), resolve });

const isInteger = (/** @type {string} */ text) => Number.isSafeInteger(numberOf(text)) && INTEGER.test(text.replaceAll('_', ''));
const READERS = [
  reader('bool', (text) => TRUE.test(text) || FALSE.test(text), (text) => TRUE.test(text)),
  reader('int', isInteger, (text, _, { intAsBigInt }) => (intAsBigInt ? BigInt(Number(numberOf(text))) : numberOf(text))),
  reader('int', (text) => /^[-+]?[1-9]\d*$/.test(text), (text, _, { intAsBigInt }) => (intAsBigInt ? BigInt(text) : Number(text))),
  reader('float', (text) => numberOf(text) !== undefined, numberOf),
  reader('str', (text) => FLOAT.test(text), (text) => text),
];

/** kubectl lets a merge replace the keys above it. @type {ScalarTag} */
const MERGE = {
  tag: 'tag:yaml.org,2002:merge',
  default: 'key',
  identify: (value) => typeof value === 'symbol' && value.description === '<<',
  test: /^<<$/,
  resolve: () => Object.assign(new yaml.Scalar(Symbol('<<')), { addToJSMap: merge }),
  stringify: () => '<<',
};

/** @type {NonNullable<yaml.Scalar['addToJSMap']>} */
function merge(context, map, value) {
  const merged = yaml.isNode(value) ? value.toJSON(null, /** @type {never} */ (context)) : value;
  for (const source of Array.isArray(merged) ? [...merged].reverse() : [merged]) {
    if (!(source instanceof Object) || Array.isArray(source)) throw new Error('`<<` merges a map or a list of maps');
    for (const [key, one] of source instanceof Map ? source : Object.entries(source)) {
      if (map instanceof Map) map.set(key, one);
      else Object.defineProperty(map, key, { value: one, writable: true, enumerable: true, configurable: true });
    }
  }
}

/** @param {unknown} given */
function withDialect(given) {
  /** @type {yaml.DocumentOptions & yaml.SchemaOptions} */
  const options = Object(given ?? {});
  if (options.version || options.schema) return options;
  const own = options.customTags ?? [];
  /** @type {(tags: Tags) => Tags} */
  const customTags = (tags) => {
    const all = [...READERS, MERGE, ...tags];
    return typeof own === 'function' ? own(all) : [...all, ...own];
  };
  // Other readers of YAML 1.1 also take `12:30` for a number, so `compat` has it quoted.
  return { compat: 'yaml-1.1', logLevel: /** @type {const} */ ('error'), ...options, customTags };
}

/**
 * Returns the arguments of a function whose options may follow a reviver or a replacer.
 * @type {(second: unknown, third: unknown) => [never, ReturnType<typeof withDialect>]}
 */
function rest(second, third) {
  const isFunction = typeof second === 'function' || Array.isArray(second);
  const options = third ?? (isFunction ? undefined : second);
  const indent = typeof options === 'string' ? options.length : options;
  const normal = typeof indent === 'number' ? { indent: indent < 1 ? 2 : Math.min(8, Math.round(indent)) } : options;
  return [/** @type {never} */ (isFunction ? second : undefined), withDialect(normal)];
}

/** @type {(text: string, reviver?: unknown, options?: unknown) => unknown} */
export const parse = (text, reviver, options) => yaml.parse(text, ...rest(reviver, options));

/** @type {(text: string, options?: unknown) => unknown} */
export const parseDocument = (text, options) => yaml.parseDocument(text, withDialect(options));

/** @type {(text: string, options?: unknown) => unknown} */
export const parseAllDocuments = (text, options) => yaml.parseAllDocuments(text, withDialect(options));

/** @type {(value: unknown, replacer?: unknown, options?: unknown) => string} */
export const stringify = (value, replacer, options) => yaml.stringify(value, ...rest(replacer, options));

export const Document = new Proxy(yaml.Document, {
  construct: (target, [value, replacer, options], derived) => Reflect.construct(target, [value, ...rest(replacer, options)], derived),
});

export default { ...yaml, parse, parseDocument, parseAllDocuments, stringify, Document };
