import assert from 'node:assert/strict';
import test from 'node:test';

import { Json } from 'configurator-sdk';

import { text } from '../src/document.js';

test('documents survive a round trip', () => {
  for (const json of ['{"b":1,"a":[true,false,null,"é","\\"",0.5]}', '[]', '{}', '""', '"\u2028"']) {
    assert.equal(text(JSON.parse(json)), json);
  }
});

test('serialized JSON is passed on verbatim', () => {
  assert.equal(text(new Json('{ "a" : 1E400 }')), '{ "a" : 1E400 }');
  assert.equal(text('{}'), '"{}"');
  const part = new Json('{ "a" : [1E400, 0.1000000000000000000001, 12345678901234567890] }');
  assert.equal(text({ part, list: [part, undefined, () => 1, 'x'] }), `{"part":${part},"list":[${part},null,null,"x"]}`);
  assert.equal(text({ n: 1n, date: new Date(0), part }), `{"n":1,"date":"1970-01-01T00:00:00.000Z","part":${part}}`);
});

test('exact parses integers beyond 2^53 as BigInts, which keep all their digits', () => {
  const json = '{"id":12345678901234567890,"n":-9007199254740993,"safe":9007199254740991,"text":"12345678901234567890","half":0.5}';
  const exact = new Json(json).exact;
  assert.deepEqual(exact, {
    id: 12345678901234567890n,
    n: -9007199254740993n,
    safe: 9007199254740991,
    text: '12345678901234567890',
    half: 0.5,
  });
  assert.equal(text(exact), json);
  assert.equal(text({ part: new Json(json) }), `{"part":${json}}`);
  assert.equal(new Json(json).value.safe, 9007199254740991);
});

test('values next to a Json or a BigInt are serialized as by JSON.stringify', () => {
  const once = { toJSON: (key) => ({ key, toJSON: () => 'again' }) };
  const values = [undefined, Symbol('s'), () => 1, null, NaN, -0, 1e21, 'é"\n\ud834', Object('s'), Object(1), Object(false), [, 1], once];
  const all = { values, ...Object.fromEntries(values.map((value, index) => [`n${index}`, value])), '': {}, empty: [], map: new Map([[1, 2]]) };
  const written = JSON.stringify(all);
  assert.equal(text({ all, big: 1n, boxed: Object(2n) }), `{"all":${written},"big":1,"boxed":2}`);
  assert.equal(text([new Json('1E400'), all]), `[1E400,${written}]`);
});

test('exact preserves strings and keys that resemble its marker', () => {
  for (const mark of ['\uf8ff', '\uf8ff\uf8ff', '\uf8ff#', '\\uf8ff', '"', '-']) {
    const odd = { [`${mark}12`]: `${mark}12`, [`${mark}zz`]: [`${mark}zz`, `${mark}${'9'.repeat(20)}`], n: 12345678901234567890n };
    assert.deepEqual(new Json(text(odd)).exact, odd);
  }
  const escaped = '{"\\uF8FF12":"\\uf8ff\uf8ff12","n":12345678901234567890}';
  assert.deepEqual(new Json(escaped).exact, { '\uf8ff12': '\uf8ff\uf8ff12', n: 12345678901234567890n });
});

test('a Json works in a direct call of JSON.stringify', () => {
  assert.equal(JSON.stringify({ part: new Json('{"a": [1]}') }), '{"part":{"a":[1]}}');
  const inner = { toJSON: () => text({ part: new Json('1') }) };
  assert.equal(text({ inner, part: new Json('[ ]') }), '{"inner":"{\\"part\\":1}","part":[ ]}');
});

test('unserializable values are refused', () => {
  assert.throws(() => text(undefined), TypeError);
  assert.throws(() => text(() => 1), TypeError);
  const circular = {};
  circular.self = circular;
  assert.throws(() => text(circular), TypeError);
  assert.throws(() => text({ circular, n: 1n, part: new Json('1') }), TypeError);
  const twice = {};
  assert.equal(text([twice, twice, 1n]), '[{},{},1]');
});

test('documents may be a hundred levels deep', () => {
  const deep = '['.repeat(100) + ']'.repeat(100);
  assert.equal(text(new Json(deep).value), deep);
  assert.equal(text(new Json(deep).exact), deep);
});

test('an unpaired surrogate stays escaped', () => {
  assert.equal(text(JSON.parse('["\\ud834"]')), '["\\ud834"]');
});
