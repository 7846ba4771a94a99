#!/usr/bin/env node
// The syntax that the interpreter rewrites. A test also loads this file alone, as source. The odd layout is deliberate.
/* eslint-disable no-empty */

const early = typeof Result
import { handlers, Output, 'Results' as Result } from 'configurator-sdk'
import * as owners from 'configurator-sdk/owners'
import 'configurator-sdk/install-crypto'
export * as quantities from 'configurator-sdk/quantities'
export { log } from 'configurator-sdk'

export const top = []
await top.push(await Promise.resolve(1))
for await (const n of [2]) top.push(n)
Promise.reject(new Error('only a handler must handle its rejections'))

async function*count(log = []) { try { yield 1; yield await 2; yield*[3] } finally { log.push('closed') } }

async function collect(iterable) {
  const all = []
  for await (all[all.length] of iterable);
  return all
}

class Base {
  name() { return this.own }
  get upper() { return this.own.toUpperCase() }
  set upper(value) { this.own = value }
  static kind() { return 'base' }
}

class Derived extends Base {
  own = 'own'
  field = async () => super.name() + this.own
  async *['computed']() { yield super.upper }
  constructor() {
    const before = (async () => 'before')()
    super()
    this.made = Promise.all([before, (async () => this instanceof Derived)()])
  }
  async #hidden() { return 'hidden' }
  async async() { return this.#hidden() }
  // In a build, esbuild loses the receiver of an async arrow function that names `super` without `this`.
  async name() { super.upper += await '!'; return (async () => this && super['name']())() }
  static async*kind() { yield super.kind() }
}

/** Each form, and its result according to the language. */
const FORMS = {
  modules: [
    async () => [early, typeof owners.reference, (await import('configurator-sdk')).Output === Output, typeof import.meta, top],
    ['function', 'function', true, 'object', [1, 2]],
  ],
  arrows: [
    () => Promise.all([async x=>x, async(x,)=>({ x }), async /* ( => */ (x = () => 0) /* => */ =>
      (0, x), async (...[x]) => { return x }, async x => (async y => await x + await y)(1)].map((f) => f(1))),
    [1, { x: 1 }, 1, 1, 2],
  ],
  operators: [
    async () => [-await 1, (await 2) ** 2, await await 3, typeof await(4), `${await
      5}`, await 0 ? 0 : 6, await/7/.source, { [await 'a']: 8 }.a],
    [-1, 4, 3, 'number', '5', 6, '7', 8],
  ],
  text: [async () => ['await async', `import a from 'b'`, /async (await)/.source, '𝒳é'], ['await async', "import a from 'b'", 'async (await)', '𝒳é']],
  signatures: [
    () => { const arrow = async (a, { b }, c = 1) => a + b + c; return [arrow.name, arrow.length, collect.length, count.length] },
    ['arrow', 2, 1, 0],
  ],
  parameters: [
    () => Promise.all([async ({ a }) => a, async function (a = null.b) { return a }].map((f) => f().catch(({ name }) => name))),
    ['TypeError', 'TypeError'],
  ],
  receivers: [
    () => ({ a: 1, async m() { return [arguments.length, await (async (x) => (async () => [this.a, arguments[0], x])())(3)] } }).m(2),
    [1, [1, 2, 3]],
  ],
  classes: [
    async () => {
      const it = new Derived()
      return [await it.made, await it.field(), await collect(it.computed()), await it.async(), await it.name(), await collect(Derived.kind())]
    },
    [['before', true], 'ownown', ['OWN'], 'hidden', 'OWN!', ['base']],
  ],
  generators: [() => collect((async function* () { yield* count(); yield Promise.resolve(4) })()), [1, 2, 3, 4]],
  loops: [
    async () => {
      const log = []
      let n
      outer: for await (const { a = await 'a' } of [{}, { a: 'b' }]) for await ((n) of (0, count(log))) { log.push(a + n); continue outer }
      if (n) for await ({ length: n } of ['abc']) log.push(n)
      else log.push('never')
      try { for await (n of count(log)) throw n } catch (error) { log.push(error) }
      const closures = []
      for await(const each of[4, 5])await closures.push(async () => each)
      return [...log, await closures[0]()]
    },
    ['a1', 'closed', 'b1', 'closed', 3, 'closed', 1, 4],
  ],
  resources: [
    async () => { const log = []; { using it = { [Symbol.dispose]: () => log.push('end') }; log.push(await typeof it) } return log },
    ['object', 'end'],
  ],
  strictness: [function () { try { Object.freeze([]).a = 1 } catch ({ name }) { return [typeof this, name] } }, ['undefined', 'TypeError']],
}

/** Returns the order of concurrent jobs, which decides the order of a handler's requests. */
async function order() {
  const log = []
  const tick = async () => { for (let n = 0; n < 25; n++) log.push(await n) }
  const loop = async (items) => { for await (const n of items) { log.push(`item ${n}`); if (n === 3) break } log.push('end') }
  const fail = async () => { try { await (async () => Promise.reject())() } catch {} log.push('caught') }
  await Promise.all([tick(), loop(count(log)), loop([4, 5]), fail(), import('configurator-sdk').then(() => log.push('imported'))])
  return log
}

export async function syntax() {
  for (const [name, [form, expected]] of Object.entries(FORMS)) {
    const actual = JSON.stringify(await form())
    if (actual !== JSON.stringify(expected)) throw new Error(`${name}: ${actual}`)
  }
  return new Output().output([await order(), Math.random(), crypto.randomUUID()])
}

const declared = handlers({ 'ecosystem-syntax': syntax })
export { declared as default }
