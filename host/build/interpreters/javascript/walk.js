import { base } from 'acorn-walk';

/** @import { AnyNode } from 'acorn' */

/**
 * Calls the visitors for inner nodes before outer ones, like `ancestor` of acorn-walk. That function recurses, and overflows a module's
 * stack in a sum of 200 strings.
 *
 * @param {AnyNode} root
 * @param {import('acorn-walk').AncestorVisitors<unknown>} visitors
 */
export function walk(root, visitors) {
  /** @type {AnyNode[]} */
  const path = [];
  // A node has one step for its type, and one for each category such as `Statement`.
  /** @type {{ node: AnyNode, type: string, depth: number, isEntered: boolean }[]} */
  const steps = [{ node: root, type: root.type, depth: 0, isEntered: false }];
  for (let step = steps.pop(); step; step = steps.pop()) {
    const { node, type, depth, isEntered } = step;
    path[depth] = node;
    if (isEntered) {
      path.length = depth + 1;
      Reflect.get(visitors, type)(node, undefined, path);
      continue;
    }
    if (type in visitors) {
      steps.push({ ...step, isEntered: true });
    }
    /** @type {typeof steps} */
    const children = [];
    Reflect.get(base, type)(node, undefined, (/** @type {AnyNode} */ child, /** @type {unknown} */ _, category = child.type) => {
      children.push({ node: child, type: category || child.type, depth: child === node ? depth : depth + 1, isEntered: false });
    });
    children.reverse().forEach((child) => steps.push(child));
  }
}
