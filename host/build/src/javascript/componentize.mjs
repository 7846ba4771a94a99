// Bundles a package's handlers with the module's entry point, and builds the component. That is the goal `module`. For `interpreter`,
// the package is the interpreter. For `sources`, the output is JSON with a bundle that the interpreter runs.

import { mkdir, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { createRequire, SourceMap } from 'node:module';
import path from 'node:path';
import { fileURLToPath } from 'node:url';

import esbuild from 'esbuild';

const [folder, main, witPath, work, output, goal] = process.argv.slice(2);
const isInterpreter = goal === 'interpreter';

/** The globals that the engine lacks, and the entry points of core-js that add them. */
const POLYFILLS = {
  URL: 'core-js/stable/url/index.js',
  URLSearchParams: 'core-js/stable/url-search-params/index.js',
  structuredClone: 'core-js/stable/structured-clone.js',
};
/** The file of the SDK that adds the global `crypto`. */
const CRYPTO = 'configurator-sdk/install-crypto';
/** The global through which the SDK's straight-line handlers ask the host for cached reads. */
const TRY_READ = '__configuratorTryRead';
const CACHED_READS = `import { tryRead } from 'configurator:handler/cached-reads@0.1.0'; globalThis.${TRY_READ} = __adapter.tryRead(tryRead);`;
const LOG = '(level, message, fields) => host.log(level, __locate(message), fields)';
/** Finds the innermost frame outside the SDK, which is the folder `sdk` of a project or a package. */
const PLACE_OF = String.raw`(stack) => __locate(stack).match(/[^\s()]+\.[cm]?[jt]sx?:\d+/g)?.find((place) => !/(sdk|javascript)\/src\//.test(place))`;
const SDK = 'configurator-sdk';
const HOST_MODULES = ['configurator:*', 'wasi:*'];
const RANDOM = 'wasi:random/random@0.2.0';
const HOST_IMPORT = /^import [^;]*"(?:configurator|wasi):[^"]*";$/gm;

const nodePaths = [await linked(), ...(process.env.NODE_PATH ?? '').split(path.delimiter).filter(Boolean)];
let preloaded, hasReads, script;
try {
  if (goal === 'sources') {
    await writeFile(output, JSON.stringify(await sources()));
    process.exit(0);
  }
  const code = isInterpreter ? '' : await reachableCode();
  preloaded = isInterpreter ? [CRYPTO, ...Object.keys(POLYFILLS).map(polyfillFile)] : polyfills(code);
  hasReads = isInterpreter || code.includes(TRY_READ);
  script = await lower(await bundle(preloaded, { sourcemap: 'inline', logLevel: 'warning' }, hasReads ? CACHED_READS : ''));
} catch (error) {
  // esbuild has already printed its own errors.
  if (!error.errors) {
    console.error(error);
  }
  process.exit(1);
}
const positions = positionsOf(script);
const jsSource = `${script.code}
var __handler;
export { __handler as handler };${isInterpreter ? await interpreterEpilogue() : ''}
function __locate(text) { return locate(text, ${JSON.stringify(positions)}); ${locate} }
var __adapter = (${adapter})(${await passesBigInts()});
await __load();
__handler = __adapter.handler(__handler);
(${makeRoom})();
`;
try {
  await writeFile(path.join(work, 'bundle.js'), jsSource);
  await writeFile(path.join(witPath, 'script.wit'), world());
  const { componentize } = await import('componentize-qjs');
  const { component } = await componentize({ jsSource, witPath, world: 'script', sync: true });
  await writeFile(output, component);
} catch (error) {
  // The message has the module's stack trace. That of this script would not help.
  console.error(locate(error.message, positions));
  process.exit(1);
}

/**
 * Runs in the module, just before the snapshot. A call can then allocate this much without growing the memory or starting the collector.
 * The engine collects when it creates an object above a threshold, and then raises the threshold above the size of the heap.
 */
function makeRoom() {
  return [new ArrayBuffer(512 << 10), {}];
}

/** Returns whether the engine represents 64-bit integers as BigInts, as it does since 0.5. */
async function passesBigInts() {
  const { version } = JSON.parse(await readFile(new URL('package.json', import.meta.resolve('componentize-qjs')), 'utf8'));
  return !version.startsWith('0.4.');
}

/** Runs in the module. The SDK has numbers where the contract has 64-bit integers, so this converts them for an engine with BigInts. */
function adapter(hasBigInts) {
  const edit = (value, field, change) => (value?.[field] == null ? value : { ...value, [field]: change(value[field]) });
  const each = (change) => (list) => list.map(change);
  const converters = (integer) => {
    const operation = (one) => (one.tag === 'secret' ? edit(one, 'val', (secret) => edit(secret, 'version', integer)) : one);
    const requests = each((request) => edit(edit(request, 'timeout', integer), 'operation', operation));
    const entries = each((entry) => edit(entry, 'timeout', integer));
    const set = (one) => edit(edit(one, 'entries', entries), 'preTerminate', requests);
    return { requests, plan: (one) => edit(edit(one, 'requests', (all) => edit(all, 'resourceRequests', requests)), 'desired', set) };
  };
  const big = (value) => (typeof value === 'number' ? BigInt(Math.trunc(value)) : value);
  const [inward, outward] = [converters(Number), converters(big)];
  const error = (one) => edit(one, 'retryAfter', big);
  const outcomes = { again: big, wait: (wake) => edit(wake, 'after', big), failed: error };
  const handle = (handler, name, input) => {
    input.context.seed = Number(input.context.seed);
    let output;
    try {
      output = handler.handle(name, edit(input, 'plan', inward.plan));
    } catch (thrown) {
      throw error(thrown);
    }
    return edit(edit(outward.plan(output), 'reads', outward.requests), 'outcome', (one) => edit(one, 'val', outcomes[one.tag]));
  };
  return {
    integer: hasBigInts ? big : Number,
    tryRead: (tryRead) => (hasBigInts ? (reads) => tryRead(outward.requests(reads)) : tryRead),
    handler: (handler) => (hasBigInts ? { describe: () => handler.describe(), handle: (name, input) => handle(handler, name, input) } : handler),
  };
}

/** Returns a world with only the imports that the code uses, because the component imports all of them. */
function world() {
  const imports = ['log', hasReads && 'cached-reads', preloaded.includes(CRYPTO) && RANDOM].filter(Boolean);
  const program = isInterpreter ? 'export configurator:interpreter/program@0.1.0;' : '';
  return `world script { ${imports.map((name) => `import ${name};`).join(' ')} export handler; ${program} }`;
}

/** Returns the code of the handlers and their packages, between these files and the epilogue. */
async function bundle(preloaded, options, epilogue = '') {
  const contents = `
import * as host from 'configurator:handler/log@0.1.0';
import { component, connect } from 'configurator-sdk/component';
${preloaded.map((file) => `import ${JSON.stringify(file)};`).join('')}
${isInterpreter ? await interpreterEntry() : moduleEntry()}
${epilogue}
`;
  const { outputFiles } = await build(contents, { ...options, plugins: [{ name: 'random', setup: adaptRandom }] });
  return outputFiles[0].text;
}

/** Puts the adapter between the SDK and the host's random numbers, whose length is a 64-bit integer. */
function adaptRandom(plugin) {
  const contents = `import { getRandomBytes as draw } from '${RANDOM}'; export const getRandomBytes = (length) => draw(__adapter.integer(length));`;
  plugin.onResolve({ filter: /^wasi:random\//, namespace: 'file' }, () => ({ path: 'random', namespace: 'adapter' }));
  plugin.onLoad({ filter: /./, namespace: 'adapter' }, () => ({ contents }));
}

function moduleEntry() {
  return `import handlers from ${JSON.stringify(main)};
connect(${LOG});
__handler = component(handlers, ${PLACE_OF});`;
}

/** Returns code that starts the interpreter with every entry point of the SDK, and with the package `yaml`. */
async function interpreterEntry() {
  const { exports } = JSON.parse(await readFile(path.join(folder, 'sdk/package.json'), 'utf8'));
  const names = [...Object.keys(exports).map((subpath) => path.posix.join(SDK, subpath)), 'yaml'].map((name) => JSON.stringify(name));
  const files = names.with(-1, JSON.stringify('./kubectl-yaml.js'));
  return `${files.map((file, index) => `import * as sdk${index} from ${file};`).join('')}
import interpreter from ${JSON.stringify(main)};
const modules = { ${names.map((name, index) => `${name}: sdk${index}`)} };
({ handler: __handler, program: __program } = interpreter(modules, __asyncHelpers(), ${LOG}));`;
}

/** Returns the interpreter's second export, and the helpers with which esbuild runs each form of async code. */
async function interpreterEpilogue() {
  const forms = 'async function a() {} async function* b(c) { for await (const d of c) yield* d; }';
  const { code } = await esbuild.transform(forms, { supported: { 'async-await': false } });
  return `
var __program;
export { __program as program };
function __asyncHelpers() {
  ${code}
  return { async: __async, asyncGenerator: __asyncGenerator, Await: __await, yieldStar: __yieldStar, forAwait: __forAwait };
}`;
}

/** Returns the handlers and their packages as one module without the SDK. See `Bundle` in sources.rs for the fields. */
async function sources() {
  const { outputFiles, metafile } = await build(`export { default } from ${JSON.stringify(main)};`, {
    external: [...HOST_MODULES, SDK],
    outfile: 'bundle.js',
    sourcemap: 'external',
    metafile: true,
    logLevel: 'warning',
  });
  const [code, map] = ['.js', '.map'].map((end) => outputFiles.find((file) => file.path.endsWith(end)).text);
  const { sources, mappings } = JSON.parse(map);
  const probe = await build(`import '${SDK}/component';`, { metafile: true, ignoreAnnotations: true, logLevel: 'error' });
  const isServed = (imported) => imported.path.startsWith(SDK) && imported.kind !== 'require-call';
  return {
    code,
    sourceMap: JSON.stringify({ sources: sources.map(shortName), mappings }),
    inputs: Object.keys(metafile.inputs).map((file) => path.resolve(folder, file)),
    sdk: path.resolve(folder, probe.metafile.inputs['entry.js'].imports[0].path, '..'),
    foreignImport: metafile.outputs['bundle.js'].imports.find((imported) => !isServed(imported))?.path,
    missingGlobal: hasCoreJs() ? undefined : usedGlobals(await reachableCode())[0],
  };
}

function build(contents, options) {
  return esbuild.build({
    stdin: { contents, resolveDir: folder, sourcefile: 'entry.js' },
    absWorkingDir: folder,
    bundle: true,
    external: HOST_MODULES,
    format: 'esm',
    platform: 'neutral',
    mainFields: ['module', 'main'],
    target: 'es2023',
    nodePaths,
    sourcesContent: false,
    write: false,
    ...options,
  });
}

/** Returns the code that the handlers use, with a marker in place of each global that has a polyfill. */
function reachableCode() {
  const names = Object.keys(POLYFILLS);
  const markers = names.flatMap((name) => [name, `globalThis.${name}`].map((global) => [global, `__uses_${name}__`]));
  return bundle([], { define: Object.fromEntries(markers), logLevel: 'error' });
}

/** Returns the files of the polyfills for the globals that the code names. Other modules do not pay for them. */
function polyfills(code) {
  const used = usedGlobals(code);
  const crypto = /getRandomValues|randomUUID/.test(code) ? [CRYPTO] : [];
  try {
    return crypto.concat(used.map(polyfillFile));
  } catch {
    // The code may only test whether the global exists.
    console.error(`warning: the module will lack ${used.join(' and ')}: run \`npm install --save-dev core-js@3\``);
    return crypto;
  }
}

function usedGlobals(code) {
  return Object.keys(POLYFILLS).filter((name) => code.includes(`__uses_${name}__`));
}

function polyfillFile(name) {
  return createRequire(import.meta.url).resolve(POLYFILLS[name], { paths: [folder, path.dirname(fileURLToPath(import.meta.url))] });
}

function hasCoreJs() {
  try {
    return Object.keys(POLYFILLS).every(polyfillFile);
  } catch {
    return false;
  }
}

/**
 * Rewrites async functions as generators. They then use the SDK's `Promise`, because the engine runs no promise jobs during a call.
 *
 * esbuild cannot rewrite a top-level `await`, so the code becomes the body of `__load`. Its lines keep their numbers.
 */
function lower(code) {
  const imports = code.match(HOST_IMPORT).join('\n');
  const body = code.replace(HOST_IMPORT, (statement) => statement.replace(/./g, '')).replace(/^#!.*/, '');
  return esbuild.transform(`async function __load() {${body}\n}\n${imports}`, {
    supported: { 'async-await': false },
    sourcemap: true,
    sourcesContent: false,
    logLevel: 'error',
  });
}

/** Returns the source files, and a table with a row for each line of the script. A row has `COLUMN,FILE,LINE` for each part of its line. */
function positionsOf({ code, map }) {
  const payload = JSON.parse(map);
  const sourceMap = new SourceMap(payload);
  const files = new Map(payload.sources.map((file, index) => [file, index]));
  const rows = code.split('\n').map((text, line) => {
    const parts = [];
    let previous;
    for (const { index } of text.matchAll(/[\w$]+/g)) {
      const { generatedLine, originalSource, originalLine } = sourceMap.findEntry(line, index);
      const origin = `${files.get(originalSource)},${originalLine + 1}`;
      // The interpreter's own files are the only ones at the top of its folder. Their frames would not help an author.
      const isShown = files.has(originalSource) && (!isInterpreter || originalSource.includes('/'));
      if (generatedLine === line && isShown && origin !== previous) {
        parts.push(`${previous ? index + 1 : 0},${origin}`);
        previous = origin;
      }
    }
    return parts.join(' ');
  });
  return { files: payload.sources.map(shortName), table: rows.join(';') };
}

/** Returns the name of a file in stack traces. The module's digest must not depend on where packages are installed. */
function shortName(file) {
  return file.replace(/^.*node_modules\//, '');
}

/** Replaces the positions of a stack trace with those in the sources, and drops the frames of generated code. Also runs in the module. */
function locate(text, { files, table }) {
  if (!text.includes('componentize-qjs:')) {
    return text;
  }
  const rows = table.split(';');
  return text.replace(/(\n? +at [^\n]*?)componentize-qjs:user\.js:(\d+):(\d+)(\)?)/g, (_, start, line, column, end) => {
    const parts = (rows[line - 1] ?? '').split(' ').map((part) => part.split(','));
    const [, file, original] = parts.findLast(([from]) => Number(from) <= Number(column));
    return original ? `${start}${files[file]}:${original}${end}` : '';
  });
}

/** Returns a folder of links to the `file:` dependencies, so that they need not be installed. */
async function linked() {
  const links = path.join(work, 'linked');
  await rm(links, { recursive: true, force: true });
  const { dependencies = {} } = JSON.parse(new TextDecoder().decode(await readFile(path.join(folder, 'package.json'))));
  for (const [name, where] of Object.entries(dependencies)) {
    if (where.startsWith('file:')) {
      const link = path.join(links, name);
      await mkdir(path.dirname(link), { recursive: true });
      await symlink(path.resolve(folder, where.slice('file:'.length)), link, 'junction');
    }
  }
  return links;
}
