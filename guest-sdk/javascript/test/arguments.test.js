// Calls every function that the declarations export, with right and wrong values for each argument and option.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';

import * as sdk from '../src/index.js';

// `cargo xtask` sets NODE_PATH to a version of the compiler that has an API.
const ts = createRequire(import.meta.url)('typescript');
const root = new URL('../', import.meta.url);
const entries = Object.values(JSON.parse(readFileSync(new URL('package.json', root))).exports).filter(({ types }) => types);
const pathOf = (file) => fileURLToPath(new URL(file, root));
const program = ts.createProgram(entries.map(({ types }) => pathOf(types)), { strict: true, lib: ['lib.es2022.d.ts'], types: [], module: 199 });
const checker = program.getTypeChecker();

/** These accept anything, because a log line, a sample or the text of an error must not fail a run. */
const LENIENT = /^(log\.\w+ (message|fields)|(counter|gauge|histogram|remove) |new HandlerError (message|options\.cause))/;

const operation = () => new sdk.configstore.Basic('a').get();
const result = () => sdk.Result.answered('a', [{ status: {} }]);
const read = () => ({ apiVersion: 'v1', kind: 'Secret', metadata: { name: 'a', uid: 'a' }, data: { a: '' } });
/** Values of the types that a user gets from the SDK. */
const MADE = {
  AppConf: () => new sdk.configstore.AppConf('a', 'a'),
  Basic: () => new sdk.configstore.Basic('a'),
  Cluster: () => new sdk.FakeCluster(),
  Date: () => new Date(0),
  DesiredEntry: () => sdk.desiredEntry('a', read()),
  DesiredSet: () => sdk.desiredSet([]),
  Entry: () => sdk.configstore.Entry.node('a'),
  Extension: () => new sdk.extension.Extension('a'),
  HandlerError: () => new sdk.HandlerError('a'),
  Handlers: () => sdk.handlers({ a: () => new sdk.Output() }),
  HttpResponse: () => sdk.Result.responded('a', 200).response,
  Identified: read,
  Input: () => sdk.Input.of(),
  Json: () => new sdk.Json('{}'),
  Operation: operation,
  Output: () => new sdk.Output(),
  Request: () => sdk.request('a', operation()),
  Resource: () => sdk.kubernetes.POD,
  Result: result,
  Results: () => sdk.Input.of().results,
  Secret: () => new sdk.secretstore.Secret('a'),
  State: () => sdk.State.of(),
  TwoLayers: () => new sdk.configstore.TwoLayers('a', 'a'),
  Uint8Array: () => new Uint8Array(1),
  WithConditions: read,
};
/** Values for arguments whose type is wider than what makes sense. */
const SPECIAL = { 'Cluster.patch object': read, 'decoded secret': read, 'Resource.list options.labels.matchExpressions.0': () => ({ key: 'a', operator: 'Exists' }) };
SPECIAL['Cluster.list options.labels.matchExpressions.0'] = SPECIAL['Resource.list options.labels.matchExpressions.0'];
/** The parts of these are left to other checks, or to none. */
const WHOLE = /\.(kinds\.0|responses\.a)$/;

const nameOf = (type) => type.getSymbol()?.name;
const casesOf = (type) => (type.isUnion() ? type.types : [type]).filter((one) => !(one.flags & (ts.TypeFlags.Undefined | ts.TypeFlags.Null)));
const isOpen = (type) => type.flags & (ts.TypeFlags.Any | ts.TypeFlags.Unknown | ts.TypeFlags.TypeParameter);
const isList = (type) => checker.isArrayLikeType(type) && !isOpen(type) || nameOf(type) === 'Iterable';

/** Returns the parts of a list or an object as `[key, type, isRequired]`, or `undefined` for any other type. */
function partsOf(type) {
  if (MADE[nameOf(type)] || type.getCallSignatures().length > 0 || !(type.flags & (ts.TypeFlags.Object | ts.TypeFlags.Intersection))) return undefined;
  if (isList(type)) return checker.getTypeArguments(type).slice(0, checker.isTupleType(type) ? undefined : 1).map((item, index) => [index, item, true]);
  if (type.getStringIndexType()) return [['a', type.getStringIndexType(), true]];
  return type.getProperties().map((one) => [one.name, checker.getTypeOfSymbol(one), !(one.flags & ts.SymbolFlags.Optional)]);
}

function sample(union, place) {
  const [type] = casesOf(union);
  const make = SPECIAL[place] ?? MADE[nameOf(type)];
  if (make) return make();
  if (type.isStringLiteral()) return type.value;
  if (type.flags & ts.TypeFlags.String) return 'a';
  if (type.flags & ts.TypeFlags.Number) return 1;
  if (type.flags & ts.TypeFlags.BooleanLike) return true;
  if (type.getCallSignatures().length > 0) return () => new sdk.Output();
  const parts = (partsOf(type) ?? []).filter(([, , isRequired]) => isRequired).map(([key, part]) => [key, sample(part, `${place}.${key}`)]);
  return Object.assign(isList(type) ? [] : {}, Object.fromEntries(parts));
}

/** Returns values that no case of the type allows. */
function strangers(union) {
  const cases = casesOf(union);
  const always = [Symbol('wrong'), Promise.resolve(), NaN];
  if (cases.some(isOpen)) return always;
  const lacks = (flags) => !cases.some((type) => type.flags & flags);
  const hasRecord = cases.some((type) => type.flags & ts.TypeFlags.NonPrimitive || (!isList(type) && partsOf(type)) || /Identified|WithConditions/.test(nameOf(type)));
  return [
    ...always,
    ...(lacks(ts.TypeFlags.String) ? ['wrong'] : []),
    ...(lacks(ts.TypeFlags.Number) ? [42] : []),
    ...(lacks(ts.TypeFlags.BooleanLike) ? [true] : []),
    ...(cases.some(isList) ? [] : [['a']]),
    ...(hasRecord ? [] : [{ wrong: 1 }]),
  ];
}

/** Yields `{ place, value, isRight }` for variants of a value, in which one part is changed. */
function* variants(union, place) {
  for (const value of strangers(union)) yield { place, value, isRight: false };
  for (const type of casesOf(union)) {
    const base = () => sample(type, place);
    yield { place, value: base(), isRight: true };
    const parts = !SPECIAL[place] && !WHOLE.test(place) && partsOf(type);
    if (!parts) continue;
    const changed = (key, value) => Object.assign(base(), { [key]: value });
    // The metadata of an object may stand for its reference.
    if (!isList(type) && !type.getStringIndexType() && nameOf(type) !== 'ObjectRef') {
      yield { place: `${place}.misspelled`, value: changed('misspelled', 1), isRight: false };
    }
    for (const [key, part, isRequired] of parts) {
      if (!isRequired) yield { place, value: changed(key, null), isRight: true, same: base() };
      for (const inner of casesOf(part).length > 0 ? variants(part, `${place}.${key}`) : []) {
        yield { place: inner.place, value: changed(key, inner.value), isRight: inner.isRight };
      }
    }
  }
}

/** Yields `[name, signature, call]` for an exported value and its members. */
function* functionsOf(name, symbol, value) {
  const target = symbol.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol;
  const type = checker.getTypeOfSymbol(target);
  const isOwn = (one) => one.declaration && !(ts.getCombinedModifierFlags(one.declaration) & ts.ModifierFlags.NonPublicAccessibilityModifier)
    && !program.isSourceFileDefaultLibrary(one.declaration.getSourceFile());
  function* methods(owner, receiver) {
    for (const member of owner.getProperties().filter((one) => !ts.isClassDeclaration(one.valueDeclaration?.parent ?? {}) || one.valueDeclaration.parent.name.text === name)) {
      for (const signature of checker.getTypeOfSymbol(member).getCallSignatures().filter(isOwn)) {
        yield [`${name}.${member.name}`, signature, (values) => receiver()[member.name](...values)];
      }
    }
  }
  if (target.flags & ts.SymbolFlags.Module) {
    for (const one of checker.getExportsOfModule(target)) {
      if (one.name in value) yield* functionsOf(one.name, one, value[one.name]);
    }
  } else if (target.flags & ts.SymbolFlags.Class) {
    for (const signature of type.getConstructSignatures().filter(isOwn)) yield [`new ${name}`, signature, (values) => new value(...values)];
    yield* methods(type, () => value);
    yield* methods(checker.getDeclaredTypeOfSymbol(target), MADE[name]);
  } else if (typeof value === 'function') {
    for (const signature of type.getCallSignatures()) yield [name, signature, (values) => value(...values)];
  } else if (!(value instanceof sdk.kubernetes.Resource)) {
    yield* methods(type, () => value);
  }
}

function outcome(call, values) {
  try {
    return { value: call(values) };
  } catch (error) {
    return { error };
  }
}

function* mistakesOf(name, signature, call) {
  const parameters = signature.parameters.map((one) => ({ name: one.name, type: checker.getTypeOfSymbol(one), isRest: one.valueDeclaration.dotDotDotToken }));
  for (const parameter of parameters) {
    const callWith = (value) => outcome(call, parameters.flatMap((one) => {
      const given = one === parameter ? value : sample(one.type, `${name} ${one.name}`);
      return one.isRest && Array.isArray(given) ? given : [given];
    }));
    for (const { place, value, isRight, same } of variants(parameter.type, `${name} ${parameter.name}`)) {
      if (parameter.isRest && Array.isArray(value) === false) continue;
      const found = callWith(value);
      const message = found.error?.message ?? '';
      const word = place.split(/[ .]/).findLast((part) => !/^(\d|a)$/.test(part));
      if (isRight && / (must|is unknown|is one too many)/.test(message)) yield `${place} refuses a right value: ${message}`;
      if (same && JSON.stringify(found.value?.toWire?.() ?? found.value) !== JSON.stringify(callWith(same).value?.toWire?.() ?? callWith(same).value)) {
        yield `${place} does not treat null as absent in ${JSON.stringify(value)}`;
      }
      const isNamed = [word, parameter.name].some((one) => message.includes(one)) && /must|unknown/.test(message);
      if (!isRight && !isNamed && !LENIENT.test(place)) yield `${place} accepts the wrong ${typeof value}: ${message}`;
    }
  }
}

test('every function accepts what its declaration allows, and names any other argument', async (context) => {
  context.mock.method(console, 'error', () => {});
  const mistakes = new Set();
  const names = new Set();
  for (const { types, default: code } of entries) {
    const module = checker.getSymbolAtLocation(program.getSourceFile(pathOf(types)));
    for (const [name, signature, call] of functionsOf('', module, await import(new URL(code, root)))) {
      names.add(name);
      for (const mistake of mistakesOf(name, signature, call)) mistakes.add(mistake);
    }
  }
  assert.deepEqual([...mistakes], []);
  for (const name of ['desiredEntry', 'Cluster.list', 'new Basic', 'Input.of', 'log.line', 'validator']) assert.ok(names.has(name), name);
});

test('a message names the function, the argument and what it takes', () => {
  const cluster = new sdk.FakeCluster();
  for (const [call, message] of [
    [() => sdk.entry(read(), { on_delete: 'retain' }), 'entry: options.on_delete is unknown; write onDelete'],
    [() => sdk.entry(read(), { onDelete: 'Retain' }), "entry: options.onDelete must be one of 'with-owner', 'retain', 'only-under-wipe-out'"],
    [() => cluster.list(sdk.kubernetes.POD, '', { labelSelector: 'a' }), /^list: options.labelSelector is unknown; the fields are labels, /],
    [() => sdk.again('30s'), 'again: after must be a number of milliseconds, not a string'],
    [() => new sdk.configstore.Basic('a').get({ partition: 'a' }), 'get: argument 1 is one too many; it takes none'],
    [() => new sdk.Output(operation()), 'Output: requests[0] must be the result of request(name, operation), not an object'],
    [() => sdk.desiredSet([{ ...MADE.DesiredEntry(), onDelete: true }]), /^desiredSet: entries\[0\].onDelete must be one of/],
  ]) {
    assert.throws(call, { name: 'TypeError', message });
  }
});
