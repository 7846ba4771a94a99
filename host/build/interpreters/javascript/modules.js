// Checks and rewrites imports and exports.

import { RUNTIME } from './edits.js';
import { EXPORT_HANDLERS, SourceError } from './source-error.js';
import { walk } from './walk.js';

/** @import { Expression, Identifier, Literal, Program } from 'acorn' */
/** @import { Edits } from './edits.js' */
/** @typedef {Record<string, object>} Modules The entry points of the SDK, by the name under which code imports them. */

const USE_BUILD = 'source can import only yaml, configurator-sdk and its subpaths; use `configurator build` for other packages and files';

/**
 * Removes the syntax that only a module may have. Returns the declarations of the imports, and the variable with the default export.
 *
 * @param {Program} program
 * @param {Edits} edits
 * @param {Modules} modules
 */
export function rewriteModule(program, edits, modules) {
  rewriteExpressions(program, edits, modules);
  let imports = '';
  let exported;
  for (const node of program.body) {
    if (node.type === 'ExportDefaultDeclaration') {
      if (node.declaration.type.endsWith('Declaration')) {
        throw new SourceError(EXPORT_HANDLERS, node.loc?.start);
      }
      exported = { name: `${RUNTIME}Default`, line: node.loc?.start.line };
      edits.replaceToken('export', node.start, node.declaration.start, 'const');
      edits.replaceToken('default', node.start, node.declaration.start, `${exported.name} =`);
    } else if (node.type === 'ExportNamedDeclaration' && node.declaration) {
      edits.update(node.start, node.declaration.start, '');
    } else if (node.type === 'ImportDeclaration' || node.type === 'ExportNamedDeclaration' || node.type === 'ExportAllDeclaration') {
      const from = node.source && resolve(node.source, modules);
      for (const specifier of 'specifiers' in node ? node.specifiers : []) {
        if (from) {
          const value = importedValue(specifier, from, modules);
          imports += specifier.type === 'ExportSpecifier' ? '' : `const ${specifier.local.name} = ${value}; `;
        } else if (specifier.type === 'ExportSpecifier' && nameOf(specifier.exported) === 'default') {
          exported = { name: nameOf(specifier.local), line: specifier.loc?.start.line };
        }
      }
      edits.update(node.start, node.end, '');
    }
  }
  if (!exported) {
    throw new SourceError(EXPORT_HANDLERS, program.body.at(-1)?.loc?.end);
  }
  return { imports, exported };
}

/**
 * Rewrites `import()` and `import.meta`, and refuses `require()`.
 *
 * @param {Program} program
 * @param {Edits} edits
 * @param {Modules} modules
 */
function rewriteExpressions(program, edits, modules) {
  /** @type {Identifier[]} */
  const requires = [];
  let declaresRequire = false;
  walk(program, {
    ImportExpression({ start, source }) {
      resolve(source, modules);
      edits.update(start, start + 'import'.length, `${RUNTIME}.load`);
    },
    MetaProperty({ start, end, meta }) {
      if (meta.name === 'import') {
        edits.update(start, end, `${RUNTIME}.meta`);
      }
    },
    CallExpression({ callee }) {
      if (callee.type === 'Identifier' && callee.name === 'require') {
        requires.push(callee);
      }
    },
    Pattern(node) {
      declaresRequire ||= node.type === 'Identifier' && node.name === 'require';
    },
  });
  if (requires.length > 0 && !declaresRequire) {
    throw new SourceError(`write \`import\` instead of \`require\`: ${USE_BUILD}`, requires[0].loc?.start);
  }
}

/**
 * Returns the name of an entry point of the SDK.
 *
 * @param {Expression} source
 * @param {Modules} modules
 */
function resolve(source, modules) {
  const isPlainTemplate = source.type === 'TemplateLiteral' && source.expressions.length === 0;
  const name = source.type === 'Literal' ? source.value : isPlainTemplate && source.quasis[0].value.cooked;
  if (typeof name !== 'string') {
    throw new SourceError(`cannot import a computed name: ${USE_BUILD}`, source.loc?.start);
  }
  if (!Object.hasOwn(modules, name)) {
    const advice = name.startsWith('configurator-sdk/') ? 'the SDK has no such subpath' : USE_BUILD;
    throw new SourceError(`cannot import ${JSON.stringify(name)}: ${advice}`, source.loc?.start);
  }
  return name;
}

/**
 * Returns an expression for the value that a specifier takes from a module.
 *
 * @param {import('acorn').ImportDeclaration['specifiers'][number] | import('acorn').ExportSpecifier} specifier
 * @param {string} from
 * @param {Modules} modules
 */
function importedValue(specifier, from, modules) {
  const namespace = `${RUNTIME}.modules['${from}']`;
  if (specifier.type === 'ImportNamespaceSpecifier') {
    return namespace;
  }
  const name = specifier.type === 'ImportDefaultSpecifier' ? 'default' : nameOf('imported' in specifier ? specifier.imported : specifier.local);
  if (!Object.hasOwn(modules[from], name)) {
    const known = Object.keys(modules[from]).join(', ');
    throw new SourceError(`${from} has no export ${JSON.stringify(name)}; it has: ${known}`, specifier.loc?.start);
  }
  return `${namespace}.${name}`;
}

/** @param {Identifier | Literal} node */
function nameOf(node) {
  return node.type === 'Identifier' ? node.name : String(node.value);
}
