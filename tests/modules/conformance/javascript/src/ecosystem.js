// The features that JavaScript authors expect.

import { Output } from 'configurator-sdk';

const loaded = await (async () => new URL('https://Bücher.example:443/a/b'))();

async function* numbers() {
  yield* await Promise.all([1, Promise.resolve(2)]);
}

export async function libraries() {
  const url = new URL('../c d', loaded);
  url.search = new URLSearchParams({ q: 'é&' });
  const original = { dates: new Map([['start', new Date(0)]]) };
  original.self = original;
  const copy = structuredClone(original);
  original.dates.clear();
  const awaited = [];
  for await (const number of numbers()) {
    awaited.push(number);
  }
  return new Output().output([url.href, copy.self === copy, copy.dates.get('start'), awaited]);
}

export async function crash(input) {
  await loaded;
  return input.object.missing.field; // The stack trace names this line.
}
