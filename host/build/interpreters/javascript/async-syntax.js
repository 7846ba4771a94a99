// Rewrites async functions as generators, as esbuild does in a build. They then use the SDK's `Promise`, whose jobs run during a call.

import { RUNTIME } from './edits.js';
import { SourceError } from './source-error.js';

/** @import { AnyNode, ForOfStatement, Function as FunctionNode, Node } from 'acorn' */
/** @import { Edits } from './edits.js' */

/** The expressions that a generator cannot inherit from an arrow function, and the variables that replace them. */
const CAPTURES = { arguments: `${RUNTIME}Arguments`, 'new.target': `${RUNTIME}Target` };

/**
 * Returns the visitors that do the rewriting. A `path` has the ancestors of a node, and then the node.
 *
 * @param {Edits} edits
 * @returns {import('acorn-walk').AncestorVisitors<unknown>}
 */
export function asyncVisitors(edits) {
  /** The expressions that each async function must pass to its generator. @type {Map<Node, Set<string>>} */
  const uses = new Map();
  const use = (/** @type {Node[]} */ functions, /** @type {string} */ expression) => {
    functions.forEach((node) => uses.set(node, (uses.get(node) ?? new Set()).add(expression)));
  };
  const capture = (/** @type {AnyNode[]} */ path, /** @type {keyof CAPTURES} */ expression) => {
    const [parent, { start, end }] = path.slice(-2);
    const outermost = asyncScopes(path).find(({ type }) => type === 'ArrowFunctionExpression');
    if (outermost) {
      use([outermost], expression);
      edits.update(start, end, `${parent.type === 'Property' && parent.shorthand ? 'arguments: ' : ''}${CAPTURES[expression]}`);
    }
  };
  return {
    Function: (node, _, path) => node.async && rewriteFunction(node, path[path.length - 2], uses.get(node) ?? new Set(), edits),
    ForOfStatement: (node, _, path) => node.await && rewriteLoop(node, path, edits),
    AwaitExpression({ start, end }, _, path) {
      edits.update(start, start + 'await'.length, `(${awaitOperator(path)}(`).appendLeft(end, '))');
    },
    YieldExpression({ delegate, argument }, _, path) {
      if (delegate && argument && enclosingFunction(path)?.async) {
        edits.wrap(argument, ` ${RUNTIME}.yieldStar((`, '))');
      }
    },
    VariableDeclaration({ kind, loc }) {
      if (kind === 'await using') {
        throw new SourceError('source does not support `await using`; use `try` and `finally`, or `configurator build`', loc?.start);
      }
    },
    ThisExpression: (_node, _, path) => use(asyncScopes(path), 'this'),
    Super(node, _, path) {
      const scopes = asyncScopes(path);
      if (scopes.length > 0 && path[path.length - 2].type === 'CallExpression') {
        throw new SourceError('an async function cannot call `super()`; call it directly in the constructor', node.loc?.start);
      }
      use(scopes, 'this');
      use(scopes, 'super');
    },
    Identifier: ({ name }, _, path) => name === 'arguments' && capture(path, name),
    MetaProperty: ({ meta }, _, path) => meta.name === 'new' && capture(path, 'new.target'),
  };
}

/**
 * Turns `async function f(a) {…}` into `function f(_) { return async(this, arguments, function* (a) {…}); }`. The generator gets the
 * parameters, so that an error in them rejects the promise.
 *
 * @param {FunctionNode} node
 * @param {AnyNode} parent
 * @param {Set<string>} uses
 * @param {Edits} edits
 */
function rewriteFunction(node, parent, uses, edits) {
  const { start, end, params, body } = node;
  const headEnd = (params[0] ?? body).start;
  // The placeholders keep the function's `length`.
  const optional = params.findIndex(({ type }) => type === 'AssignmentPattern' || type === 'RestElement');
  const placeholders = Array.from({ length: optional < 0 ? params.length : optional }, (_, index) => RUNTIME + index);
  // Only a method may name `super`.
  const [open, close] = uses.has('super')
    ? [`{ __proto__: ${RUNTIME}.forward((key) => super[key], (key, value) => super[key] = value), *''`, "}[''])}"]
    : ['function*', ')}'];
  const run = `return ${RUNTIME}.${node.generator ? 'asyncGenerator' : 'async'}`;

  if (node.type !== 'ArrowFunctionExpression') {
    const isMethod = (parent.type === 'MethodDefinition' || (parent.type === 'Property' && parent.method)) && parent.value === node;
    const [from, to] = isMethod ? [parent.start, parent.key.start] : [start, headEnd];
    edits.replaceToken('async', from, to, '');
    edits.replaceToken('*', from, to, ' ');
    edits.replaceToken('(', start, headEnd, `(${placeholders}) { ${run}(this, arguments, ${open}(`);
    edits.appendLeft(end, close);
    return;
  }
  const all = [...placeholders, `...${RUNTIME}Rest`];
  const captures = Object.entries(CAPTURES).map(([expression, name]) => (uses.has(expression) ? `const ${name} = ${expression}; ` : ''));
  // In a constructor, `this` throws until `super()` has returned.
  edits.update(start, start + 'async'.length, `(${all}) => { ${captures.join('')}${run}(${uses.has('this') ? 'this' : 'null'}, [${all}], ${open}`);
  if (!edits.findToken('(', start, headEnd)) {
    edits.wrap(params[0], '(', ')');
  }
  edits.replaceToken('=>', params.at(-1)?.end ?? start, body.start, node.expression ? '{ return (' : '');
  edits.appendLeft(end, node.expression ? `)}${close}` : close);
}

/**
 * Turns `for await (LEFT of RIGHT) BODY` into a plain loop over an `AsyncLoop`.
 *
 * @param {ForOfStatement} node
 * @param {AnyNode[]} path
 * @param {Edits} edits
 */
function rewriteLoop({ start, end, left, right, body }, path, edits) {
  const [loop, wait] = [`${RUNTIME}Loop`, awaitOperator(path)];
  const [open, close] = left.type === 'VariableDeclaration' ? ['', ''] : ['(', ')'];
  edits.update(start, left.start, 'for (');
  edits.update(left.end, right.start, `${loop}.open((`);
  edits.update(right.end, body.start, `)); ${loop}.accept(${wait}(${loop}.next())); ) {`);
  edits.wrap(left, open, ` = ${loop}.value${close}; `);
  edits.move(left.start, left.end, body.start);
  // Labels must stay directly before the loop.
  let first = path.length - 1;
  while (path[first - 1].type === 'LabeledStatement') {
    first--;
  }
  const finish = `try { ${loop}.mustClose && (${wait}(${loop}.close())); } finally { ${loop}.rethrow(); }`;
  edits.wrap(
    { start: path[first].start, end },
    `{ const ${loop} = new ${RUNTIME}.AsyncLoop(); try { `,
    `} } catch (error) { ${loop}.fail(error); } finally { ${finish} } }`,
  );
}

/**
 * Returns the replacement of `await`, which takes an operand in parentheses.
 *
 * @param {AnyNode[]} path
 */
function awaitOperator(path) {
  return enclosingFunction(path)?.generator ? `yield new ${RUNTIME}.Await` : 'yield ';
}

/** @param {AnyNode[]} path */
function enclosingFunction(path) {
  return path.filter((node) => 'params' in node).pop();
}

/**
 * Returns the async functions around a node that share its `this`, the outermost first.
 *
 * @param {AnyNode[]} path
 */
function asyncScopes(path) {
  const bindsThis = path.map(
    (node, index) =>
      ['FunctionDeclaration', 'FunctionExpression', 'StaticBlock'].includes(node.type) ||
      (node.type === 'PropertyDefinition' && node.value === path[index + 1]),
  );
  return path.slice(Math.max(0, bindsThis.lastIndexOf(true))).filter((node) => 'async' in node && node.async);
}
