// Translates a module into a script, because the engine loads modules only at build time.

import { parse } from 'acorn';

import { asyncVisitors } from './async-syntax.js';
import { EDITION, Edits, RUNTIME } from './edits.js';
import { rewriteModule } from './modules.js';
import { SourceError } from './source-error.js';
import { walk } from './walk.js';

/** The words for which a build adds `crypto` to a module. */
const CRYPTO = /getRandomValues|randomUUID|install-crypto/;

/**
 * Returns the code of a generator function, which takes the runtime, yields what the module awaits, and returns the default export.
 *
 * @param {string} text
 * @param {import('./modules.js').Modules} modules
 * @param {boolean} needsColumns True for a bundle, in which one line can have code from several of the author's lines.
 */
export function translate(text, modules, needsColumns) {
  const { program, omittedSemicolons, comments } = parseModule(text);
  const edits = new Edits(text);
  // A rewritten statement can start with a parenthesis, and would then continue the one before it.
  const terminate = (/** @type {import('acorn').Node} */ { type, end }) => {
    if (type !== 'BlockStatement' && omittedSemicolons.delete(end)) {
      edits.appendLeft(end, ';');
    }
  };
  walk(program, { ...asyncVisitors(edits), Statement: terminate, PropertyDefinition: terminate });
  const { imports, exported } = rewriteModule(program, edits, modules);
  for (const { start, loc } of program.body.filter(({ type }) => type !== 'FunctionDeclaration')) {
    edits.prependRight(start, `${RUNTIME}.line = ${loc?.start.line}; `);
  }
  if (text.startsWith('#!')) {
    edits.update(0, 2, '//');
  }
  edits.prepend(`(function* (${RUNTIME}) { 'use strict'; ${imports}\n`);
  edits.append(`\n${RUNTIME}.line = ${exported.line}; return ${exported.name}; })`);
  const outsideComments = [0, ...comments.map(({ end }) => end)].map((start, index) => text.slice(start, comments[index]?.start));
  return {
    code: edits.toString(),
    mappings: edits.generateMap({ hires: needsColumns && 'boundary' }).mappings,
    usesCrypto: outsideComments.some((code) => CRYPTO.test(code)),
  };
}

/** @param {string} text */
function parseModule(text) {
  const omittedSemicolons = new Set();
  /** @type {import('acorn').Comment[]} */
  const comments = [];
  try {
    const program = parse(text, {
      ecmaVersion: EDITION,
      sourceType: 'module',
      locations: true,
      onComment: comments,
      onInsertedSemicolon: (end) => omittedSemicolons.add(end),
    });
    return { program, omittedSemicolons, comments };
  } catch (error) {
    const { loc } = /** @type {{ loc?: import('acorn').Position }} */ (error);
    throw loc ? new SourceError(String(error).replace(`(${loc.line}:${loc.column})`, `at column ${loc.column + 1}`), loc) : error;
  }
}
