// Requests to the Kubernetes API, and objects as entries of a set. A `Resource` selects the kind of object. Each verb accepts only the
// options that apply to it.
//
// A namespace and a name identify an object. The namespace is empty for a cluster-scoped object. `subresource` is, for example, `status` or
// `scale`.

import { text } from './document.js';

/**
 * A kind of object and its location in the API.
 *
 * - `group`: empty for the core group.
 * - `version`: such as `v1`.
 * - `plural`: the name in the path, such as `configmaps`.
 * - `kind`: the name in the object, such as `ConfigMap`.
 */
export class Resource {
  constructor(group, version, plural, kind) {
    Object.assign(this, { group, version, plural, kind });
    Object.freeze(this);
  }

  /** Returns the `apiVersion` of an object: `group/version`, or only the version in the core group. */
  get apiVersion() {
    return this.group ? `${this.group}/${this.version}` : this.version;
  }

  /** Identifies an object, so that `Output.wait` can wait until it changes. */
  key(namespace, name) {
    const { group, version, plural } = this;
    return { group, version, plural, namespace, name };
  }

  /** Reads one object. With `cached` the host may answer from its watch cache, which can be slightly stale. */
  get(namespace, name, { cached, subresource } = {}) {
    return this.#operation('get', namespace, name, { cached: cached || undefined, subresource });
  }

  /** Reads the objects of a namespace, or of the whole cluster, whose labels and fields match these selectors. */
  list(namespace = '', { labels, fields, cached, subresource } = {}) {
    const selectors = { labelSelector: labels, fieldSelector: fields };
    return this.#operation('list', namespace, '', { ...selectors, cached: cached || undefined, subresource });
  }

  /**
   * Patches an object. Uses a merge patch unless you set `patchType`.
   *
   * If you set `uid` or `resourceVersion`, the stored object must match, or the request fails with a conflict.
   */
  patch(namespace, name, patch, { patchType, subresource, ...condition } = {}) {
    const options = { resourceBody: text(patch), patchType, subresource };
    return this.#operation('patch', namespace, name, { ...options, precondition: precondition(condition) });
  }

  /**
   * Deletes an object. The request also succeeds if it is absent. `propagation` determines what happens to its dependents.
   *
   * If you set `uid` or `resourceVersion`, the stored object must match, or the request fails with a conflict.
   */
  delete(namespace, name, { propagation, subresource, ...condition } = {}) {
    const options = { propagationPolicy: propagation, subresource };
    return this.#operation('delete', namespace, name, { ...options, precondition: precondition(condition) });
  }

  /** Creates an object. If it already exists, the request succeeds and returns it. With `mustNotExist`, that is a conflict instead. */
  create(namespace, name, object, { mustNotExist, subresource } = {}) {
    const options = { resourceBody: text(object), precheckExist: mustNotExist ? false : undefined, subresource };
    return this.#operation('create', namespace, name, options);
  }

  /**
   * Replaces an entire object. A custom resource needs its resource version, either in the object or in `resourceVersion`.
   *
   * If you set `uid` or `resourceVersion`, the stored object must match, or the request fails with a conflict.
   */
  replace(namespace, name, object, { subresource, ...condition } = {}) {
    const options = { resourceBody: text(object), subresource };
    return this.#operation('replace', namespace, name, { ...options, precondition: precondition(condition) });
  }

  /**
   * Performs a server-side apply. Takes ownership of the fields in `object`, and removes previously applied fields that it omits.
   *
   * A field that another manager owns is a conflict, unless you set `force`. If you set `uid` or `resourceVersion`, a stored object that
   * does not match is also a conflict.
   */
  apply(namespace, name, object, { force, subresource, ...condition } = {}) {
    const options = { resourceBody: text(object), force: force || undefined, subresource };
    return this.#operation('apply', namespace, name, { ...options, precondition: precondition(condition) });
  }

  #operation(verb, namespace, name, options) {
    const { group, version, plural, kind } = this;
    const val = {
      group,
      version,
      plural,
      kind,
      namespace,
      name,
      verb,
      subresource: options.subresource,
      fieldSelector: options.fieldSelector,
      labelSelector: options.labelSelector,
      resourceBody: options.resourceBody,
      patchType: options.patchType,
      precheckExist: options.precheckExist,
      force: options.force,
      cached: options.cached,
      propagationPolicy: options.propagationPolicy,
      precondition: options.precondition,
    };
    return { tag: 'kubernetes', val };
  }
}

/** Returns the content for an entry of a desired set: this object, with `apiVersion`, `kind` and `metadata.name`. */
export function content(object) {
  return { tag: 'kubernetes', val: text(object) };
}

function precondition({ uid, resourceVersion }) {
  return uid === undefined && resourceVersion === undefined ? undefined : { uid, resourceVersion };
}

export const POD = new Resource('', 'v1', 'pods', 'Pod');
export const NODE = new Resource('', 'v1', 'nodes', 'Node');
export const NAMESPACE = new Resource('', 'v1', 'namespaces', 'Namespace');
export const CONFIG_MAP = new Resource('', 'v1', 'configmaps', 'ConfigMap');
export const SECRET = new Resource('', 'v1', 'secrets', 'Secret');
export const SERVICE = new Resource('', 'v1', 'services', 'Service');
export const DEPLOYMENT = new Resource('apps', 'v1', 'deployments', 'Deployment');
export const REPLICA_SET = new Resource('apps', 'v1', 'replicasets', 'ReplicaSet');
export const STATEFUL_SET = new Resource('apps', 'v1', 'statefulsets', 'StatefulSet');
export const DAEMON_SET = new Resource('apps', 'v1', 'daemonsets', 'DaemonSet');
export const JOB = new Resource('batch', 'v1', 'jobs', 'Job');
export const CRON_JOB = new Resource('batch', 'v1', 'cronjobs', 'CronJob');
