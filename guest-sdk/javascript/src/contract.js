// The values that cross to the host, as checks. A handler may change a copy of one, and the bindings would crash on a wrong field.

/** @import { Check, Fields } from './checks.js' */

import {
  anything, boolean, bytesOrString, count, duration, is, isRecord, listOf, mustBe, namespace, oneOf, record, string, strings, variant,
} from './checks.js';

/** @type {Check} */
const u64 = (value) => (typeof value === 'bigint' && value >= 0n ? undefined : count(value));
const groups = listOf(strings);

export const patchType = oneOf('merge', 'json-patch', 'strategic');
export const propagation = oneOf('background', 'foreground', 'orphan');
export const onError = oneOf('fail', 'catch-error', 'drop-error');
export const terminationPolicy = oneOf('do-not-terminate', 'keep-volumes', 'delete', 'wipe-out');
export const pair = is('a name and a value, both strings', (value) => Array.isArray(value) && value.length === 2 && !strings(value));

/**
 * Accepts further fields, so that the `metadata` of an object or a key can stand for it.
 * @type {Check}
 */
export function objectRef(value) {
  const fits = isRecord(value) && typeof value.namespace === 'string' && typeof value.name === 'string';
  return fits ? undefined : ' must be an object with the strings namespace and name';
}

export const objectKey = record({ group: string, version: string, plural: string, namespace, name: string });

export const trigger = record(
  { kind: oneOf('change', 'tick', 'dependency', 'requeue', 'resync') },
  { time: string, lastTick: string, object: objectKey },
);

const stages = oneOf('exists', 'observed', 'healthy');
const expression = record({ expression: string });
/** @type {Check} */
const readiness = (value) => (isRecord(value) ? expression(value) : stages(value)?.concat(', or { expression }'));
const wireReadiness = variant('a readiness in wire format', { exists: anything, observed: anything, healthy: anything, expression: string });

const configVerb = oneOf('get', 'create', 'update', 'delete');
const resourceKey = { configType: oneOf('pod', 'node', 'namespace', 'workload'), resourceName: string };
const resourceDetails = { resourceUid: string, namespace: string, workloadKind: string };
const appConfKey = { podName: string, key: string };
const twoLayersKey = { secondPath: string, thirdPath: string };
const CONFIG = {
  resource: record({ ...resourceKey, configVerb }, { ...resourceDetails, value: string }),
  'app-conf': record({ ...appConfKey, verb: oneOf('create', 'update', 'delete') }, { namespace: string, value: string }),
  basic: record({ key: string, verb: oneOf('get', 'put', 'delete') }, { value: string }),
  'two-layers': record({ ...twoLayersKey, verb: configVerb }, { value: string }),
};

export const operation = variant('an operation, such as the result of kubernetes.POD.get(…)', {
  kubernetes: record(
    {
      ...{ group: string, version: string, plural: string, kind: string, namespace, name: string },
      verb: oneOf('get', 'list', 'patch', 'delete', 'create', 'replace', 'apply'),
    },
    {
      ...{ subresource: string, fieldSelector: string, labelSelector: string, resourceBody: string, patchType },
      ...{ precheckExist: boolean, force: boolean, cached: boolean, propagationPolicy: propagation },
      precondition: record({}, { uid: string, resourceVersion: string }),
    },
  ),
  ...Object.fromEntries(Object.entries(CONFIG).map(([name, one]) => [`config-${name}`, one])),
  'config-transaction': record({ operations: listOf(variant('an operation of the config store', CONFIG)) }),
  secret: record({ secretName: string, verb: configVerb }, { value: string, version: u64 }),
  http: record(
    { method: string, url: string, headers: listOf(pair) },
    { body: is('a Uint8Array', (value) => value instanceof Uint8Array || Array.isArray(value)) },
  ),
  extension: record({ extension: string, verb: string, target: string }, { body: string }),
});

/** The options of `request`. */
export const REQUEST_OPTIONS = {
  ...{ declarative: boolean, groupBy: string, bootstrapDep: boolean, of: objectRef, onError },
  ...{ dependsOn: strings, readyWhen: readiness, once: boolean, timeout: duration, partition: string },
};

/** The options of `pods.exec`. */
export const EXEC_OPTIONS = { container: string, stdin: bytesOrString, check: boolean, limitBytes: count, binary: boolean, repeatable: boolean, writes: boolean };

/**
 * Names the function that creates a value, unless the value has its telling field.
 * @type {(maker: string, field: string, required: Fields, others: Fields) => Check}
 */
function madeBy(maker, field, required, others) {
  const fields = record(required, others);
  return (value) => (value?.[field] === undefined ? mustBe(`the result of ${maker}`, value) : fields(value));
}

export const request = madeBy(
  'request(name, operation)',
  'requestName',
  { requestName: string, isDeclarative: boolean, bootstrapDep: boolean, dependsOn: strings, once: boolean, operation },
  { groupBy: string, of: objectRef, onError, readyWhen: wireReadiness, timeout: u64, partition: string },
);

const configKey = variant('a key of the config store', {
  resource: record(resourceKey, resourceDetails),
  'app-conf': record(appConfKey, { namespace: string }),
  basic: string,
  'two-layers': record(twoLayersKey),
});
const content = variant('the result of content(…)', {
  kubernetes: string,
  config: record({ key: configKey, value: string }, { partition: string }),
  secret: record({ secretName: string }, { value: string, partition: string }),
});

const POLICIES = {
  failedWhen: string,
  onExisting: oneOf('refuse', 'adopt', 'create-only'),
  onConflict: oneOf('fail', 'force'),
  onImmutable: oneOf('fail', 'recreate'),
  onDelete: oneOf('with-owner', 'retain', 'only-under-wipe-out'),
};

/** The options of `desiredEntry`. */
export const ENTRY_OPTIONS = { dependsOn: strings, readyWhen: readiness, timeout: duration, ignoredPaths: strings, ...POLICIES };

export const entry = madeBy(
  'desiredEntry(name, content)',
  'content',
  { name: string, content, dependsOn: strings, ignoredPaths: strings },
  { readyWhen: wireReadiness, timeout: u64, ...POLICIES },
);

const ORDERS = { provision: groups, update: groups, terminate: groups };

/** The options of `desiredSet`. */
export const SET_OPTIONS = { allowEmpty: boolean, terminationPolicy, terminationPolicyAt: string, ...ORDERS, preTerminate: listOf(request) };

export const set = madeBy(
  'desiredSet(entries)',
  'entries',
  { entries: listOf(entry), allowEmpty: boolean, preTerminate: listOf(request) },
  { terminationPolicy: variant('a policy in wire format', { policy: terminationPolicy, path: string }), orders: record(ORDERS) },
);

const headersByName = (/** @type {object} */ value) => Object.entries(value).find(([, one]) => typeof one !== 'string');

/**
 * Accepts values by name, or pairs. An iterator cannot be read twice, so the check of the operation finds its mistakes.
 * @type {Check}
 */
export function headers(value) {
  if (Array.isArray(value)) return listOf(pair)(value);
  if (value instanceof Object && Symbol.iterator in value) return undefined;
  if (!isRecord(value)) return mustBe('an object, or a list of pairs', value);
  const wrong = headersByName(value);
  return wrong && `.${wrong[0]}${string(wrong[1])}`;
}
