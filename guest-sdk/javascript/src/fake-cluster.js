// The cluster of a unit test.

/** @import { Untyped } from './cluster.js' */
/** @import { FakeContent, Request, Trigger } from './index.js' */

import * as a from './checks.js';
import { check, given } from './checks.js';
import { Cluster } from './cluster.js';
import { trigger } from './contract.js';
import { Json } from './document.js';
import { HandlerError } from './error.js';
import { Input } from './input.js';
import { KIND } from './instances.js';
import { target } from './read-name.js';
import { Result } from './result.js';
import { judged, Script } from './script.js';

const EXEC = a.record(
  { command: a.strings },
  { pod: a.string, stdin: a.string, once: a.boolean, exitCode: a.number, stdout: a.bytesOrString, stderr: a.string, lost: a.boolean },
);
const CONTENT = a.optionsOf({
  ...{ objects: a.listOf(a.object), members: a.mapOf(a.object), config: a.mapOf(a.string), secrets: a.mapOf(a.document) },
  responses: a.mapOf(a.is('a list of a status, a body and headers', (one) => Array.isArray(one) && !a.count(one[0]))),
  input: a.is('an Input', (one) => one instanceof Input),
  ...{ trigger, writeOnly: a.boolean, execs: a.listOf(EXEC), logs: a.mapOf(a.string), kinds: a.listOf(a.object) },
  reviews: a.listOf(a.record({ kind: KIND, status: a.object }, { spec: a.object })),
  serverVersion: a.string,
});

export class FakeCluster extends Cluster {
  /** @param {FakeContent} content */
  constructor(content = {}) {
    check('FakeCluster', arguments, { content: CONTENT });
    content = given(content);
    const input = /** @type {Input & { withTrigger(trigger: Trigger): Input }} */ (content.input ?? Input.of());
    const script = new Script(content);
    super(content.trigger ? input.withTrigger(content.trigger) : input, (request) => script.answer(request, () => answer(content, request)));
    this.commands = script.commands;
  }
}

/**
 * @param {FakeContent} content
 * @param {Request} request
 */
function answer({ objects = [], members = {}, config = {}, secrets = {}, responses = {}, writeOnly }, request) {
  const { requestName, operation } = request;
  const fields = /** @type {Record<string, string>} */ (operation.val);
  const key = target(operation)[0].replace(/^\w+ /, '');
  const valuesIn = (/** @type {Record<string, unknown>} */ values) => (Object.hasOwn(values, key) ? [values[key]] : []);
  if (writeOnly && requestName.startsWith('send#') && !['http', 'extension'].includes(operation.tag)) {
    return withoutContent(requestName, operation.tag, key, fields);
  }
  switch (operation.tag) {
    case 'http': {
      const line = `${fields.method} ${fields.url}`;
      if (!responses[line]) {
        throw new HandlerError(`the fake cluster has no response to \`${line}\``, { fatal: true });
      }
      return judged(request, Result.responded(requestName, ...responses[line]));
    }
    case 'kubernetes':
      return ['get', 'list'].includes(fields.verb)
        ? Result.answered(requestName, objects.filter((object) => matches(fields, object)).map((object) => reduced(fields, object)))
        : Result.answered(requestName, fields.resourceBody ? [new Json(fields.resourceBody)] : []);
    case 'extension':
      return Result.answered(requestName, valuesIn(members));
    case 'secret':
      return Result.answered(requestName, valuesIn(secrets).map((value) => ({ name: key, version: 1, value })), { sink: 'secretstore' });
    default:
      return Result.answered(requestName, valuesIn(config).map((value) => ({ key, value })), { sink: 'configstore' });
  }
}

/**
 * Returns the result of a write without its content.
 * @param {string} requestName
 * @param {string} tag
 * @param {string} key
 * @param {Record<string, string>} fields
 */
function withoutContent(requestName, tag, key, { group, version, kind, namespace, name }) {
  if (tag === 'kubernetes') {
    const metadata = { name, namespace, uid: 'uid', resourceVersion: '1' };
    return Result.answered(requestName, [{ apiVersion: group ? `${group}/${version}` : version, kind, metadata }]);
  }
  return tag === 'secret'
    ? Result.answered(requestName, [{ name: key, version: 1 }], { sink: 'secretstore' })
    : Result.answered(requestName, [{ key }], { sink: 'configstore' });
}

/**
 * Returns the part of an object that a read asks for.
 * @param {Record<string, string>} read
 * @param {Untyped} object
 */
function reduced(read, object) {
  const { apiVersion, kind, metadata } = object;
  return JSON.parse(read.resourceBody ?? '{}').metadataOnly ? { apiVersion, kind, metadata } : object;
}

/**
 * @param {Record<string, string>} read
 * @param {Untyped} object
 */
function matches(read, object) {
  const field = (/** @type {string} */ path) => String(path.split('.').reduce((value, name) => value?.[name], object) ?? '');
  const isList = read.verb === 'list';
  return (
    object.kind === read.kind &&
    (field('metadata.namespace') === read.namespace || (isList && !read.namespace)) &&
    (isList || field('metadata.name') === read.name) &&
    selects(read.labelSelector, (key) => object.metadata?.labels?.[key]) &&
    selects(read.fieldSelector, field)
  );
}

/**
 * Evaluates a label selector or a field selector.
 * @param {string | undefined} selector
 * @param {(key: string) => string | undefined} valueOf
 */
function selects(selector, valueOf) {
  return (selector?.match(/[^,(]+(\([^)]*\))?/g) ?? []).every((term) => {
    const [key, ...words] = term.match(/[^ !=(),]+/g) ?? [];
    if (key === undefined) {
      return true;
    }
    const value = valueOf(key);
    if (term.includes('(')) {
      return words.slice(1).some((word) => word === value) === (words[0] === 'in');
    }
    return (term.includes('=') ? value === words.join('') : value !== undefined) !== term.includes('!');
  });
}
