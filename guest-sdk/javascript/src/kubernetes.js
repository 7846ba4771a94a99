// Requests to the Kubernetes API, and objects as entries of a set. A `Resource` selects the kind of object. Each verb accepts only the
// options that apply to it.
//
// A namespace and a name identify an object. The namespace is empty for a cluster-scoped object. `subresource` is, for example, `status` or
// `scale`.

import * as a from './checks.js';
import { check, given } from './checks.js';
import * as contract from './contract.js';
import { text } from './document.js';
import * as selector from './selectors.js';

const READ = { subresource: a.string, cached: a.boolean, follow: a.strings, metadataOnly: a.boolean };
const WRITE = { subresource: a.string, uid: a.string, resourceVersion: a.string };
const GET = a.optionsOf(READ);
const LIST = a.optionsOf({ labels: selector.labels, fields: selector.fields, ...READ });
const PATCH = a.optionsOf({ patchType: contract.patchType, ...WRITE });
const PATCH_BODY = a.is('an object, or a list of operations', (patch) => a.isRecord(patch) || Array.isArray(patch));
const DELETE = a.optionsOf({ propagation: contract.propagation, ...WRITE });
const CREATE = a.optionsOf({ mustNotExist: a.boolean, subresource: a.string });
const REPLACE = a.optionsOf(WRITE);
const APPLY = a.optionsOf({ force: a.boolean, ...WRITE });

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
    check('Resource', arguments, { group: a.string, version: a.string, plural: a.string, kind: a.string });
    Object.assign(this, { group, version, plural, kind });
    Object.freeze(this);
  }

  /** Returns the `apiVersion` of an object: `group/version`, or only the version in the core group. */
  get apiVersion() {
    return this.group ? `${this.group}/${this.version}` : this.version;
  }

  /** Identifies an object, so that `Output.wait` can wait until it changes. */
  key(namespace, name) {
    check('key', arguments, { namespace: a.namespace, name: a.string });
    const { group, version, plural } = this;
    return { group, version, plural, namespace, name };
  }

  /** Reads one object. `cached` allows or forbids a slightly stale answer. The default is `spec.cache.reads`. */
  get(namespace, name, options) {
    check('get', arguments, { namespace: a.namespace, name: a.string, options: GET });
    const { cached, subresource, follow, metadataOnly } = given(options);
    return this.#operation('get', namespace, name, { cached, subresource, ...readOptions(follow, metadataOnly) });
  }

  /** Reads the objects of a namespace, or of the whole cluster, whose labels and fields match these selectors. */
  list(namespace = '', options) {
    check('list', arguments, { namespace: a.optional(a.namespace), options: LIST });
    const { labels, fields, cached, subresource, follow, metadataOnly } = given(options);
    const selectors = { labelSelector: selector.labelText(labels), fieldSelector: selector.fieldText(fields) };
    return this.#operation('list', namespace, '', { ...selectors, cached, subresource, ...readOptions(follow, metadataOnly) });
  }

  /**
   * Patches an object. Uses a merge patch unless you set `patchType`.
   *
   * If you set `uid` or `resourceVersion`, the stored object must match, or the request fails with a conflict.
   */
  patch(namespace, name, patch, options) {
    check('patch', arguments, { namespace: a.namespace, name: a.string, patch: PATCH_BODY, options: PATCH });
    const { patchType, subresource, ...condition } = given(options);
    const fields = { resourceBody: text(patch), patchType, subresource };
    return this.#operation('patch', namespace, name, { ...fields, precondition: precondition(condition) });
  }

  /**
   * Deletes an object. The request also succeeds if it is absent. `propagation` determines what happens to its dependents.
   *
   * If you set `uid` or `resourceVersion`, the stored object must match, or the request fails with a conflict.
   */
  delete(namespace, name, options) {
    check('delete', arguments, { namespace: a.namespace, name: a.string, options: DELETE });
    const { propagation, subresource, ...condition } = given(options);
    const fields = { propagationPolicy: propagation, subresource };
    return this.#operation('delete', namespace, name, { ...fields, precondition: precondition(condition) });
  }

  /** Creates an object. If it already exists, the request succeeds and returns it. With `mustNotExist`, that is a conflict instead. */
  create(namespace, name, object, options) {
    check('create', arguments, { namespace: a.namespace, name: a.string, object: a.object, options: CREATE });
    const { mustNotExist, subresource } = given(options);
    const fields = { resourceBody: text(object), precheckExist: mustNotExist ? false : undefined, subresource };
    return this.#operation('create', namespace, name, fields);
  }

  /**
   * Replaces an entire object. A custom resource needs its resource version, either in the object or in `resourceVersion`.
   *
   * If you set `uid` or `resourceVersion`, the stored object must match, or the request fails with a conflict.
   */
  replace(namespace, name, object, options) {
    check('replace', arguments, { namespace: a.namespace, name: a.string, object: a.object, options: REPLACE });
    const { subresource, ...condition } = given(options);
    const fields = { resourceBody: text(object), subresource };
    return this.#operation('replace', namespace, name, { ...fields, precondition: precondition(condition) });
  }

  /**
   * Performs a server-side apply. Takes ownership of the fields in `object`, and removes previously applied fields that it omits.
   *
   * A field that another manager owns is a conflict, unless you set `force`. If you set `uid` or `resourceVersion`, a stored object that
   * does not match is also a conflict.
   */
  apply(namespace, name, object, options) {
    check('apply', arguments, { namespace: a.namespace, name: a.string, object: a.object, options: APPLY });
    const { force, subresource, ...condition } = given(options);
    const fields = { resourceBody: text(object), force: force || undefined, subresource };
    return this.#operation('apply', namespace, name, { ...fields, precondition: precondition(condition) });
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
  check('content', arguments, { object: a.object });
  return { tag: 'kubernetes', val: text(object) };
}

/** Encodes the options that the contract has no fields for. The body holds them, and a precondition marks the body. */
function readOptions(follow, metadataOnly) {
  if (follow == null && !metadataOnly) {
    return undefined;
  }
  const resourceBody = JSON.stringify({ follow: follow ?? undefined, metadataOnly: metadataOnly || undefined });
  return { resourceBody, precondition: precondition({ uid: 'configurator.dev/read-options' }) };
}

function precondition({ uid, resourceVersion }) {
  return uid === undefined && resourceVersion === undefined ? undefined : { uid, resourceVersion };
}

// Built-in kinds: begin. A test generates this list from the discovery of Kubernetes.

export const API_SERVICE = /* @__PURE__ */ new Resource('apiregistration.k8s.io', 'v1', 'apiservices', 'APIService');
export const BINDING = /* @__PURE__ */ new Resource('', 'v1', 'bindings', 'Binding');
export const CSI_DRIVER = /* @__PURE__ */ new Resource('storage.k8s.io', 'v1', 'csidrivers', 'CSIDriver');
export const CSI_NODE = /* @__PURE__ */ new Resource('storage.k8s.io', 'v1', 'csinodes', 'CSINode');
export const CSI_STORAGE_CAPACITY = /* @__PURE__ */ new Resource('storage.k8s.io', 'v1', 'csistoragecapacities', 'CSIStorageCapacity');
export const CERTIFICATE_SIGNING_REQUEST = /* @__PURE__ */ new Resource('certificates.k8s.io', 'v1', 'certificatesigningrequests', 'CertificateSigningRequest');
export const CLUSTER_ROLE = /* @__PURE__ */ new Resource('rbac.authorization.k8s.io', 'v1', 'clusterroles', 'ClusterRole');
export const CLUSTER_ROLE_BINDING = /* @__PURE__ */ new Resource('rbac.authorization.k8s.io', 'v1', 'clusterrolebindings', 'ClusterRoleBinding');
export const COMPONENT_STATUS = /* @__PURE__ */ new Resource('', 'v1', 'componentstatuses', 'ComponentStatus');
export const CONFIG_MAP = /* @__PURE__ */ new Resource('', 'v1', 'configmaps', 'ConfigMap');
export const CONTROLLER_REVISION = /* @__PURE__ */ new Resource('apps', 'v1', 'controllerrevisions', 'ControllerRevision');
export const CRON_JOB = /* @__PURE__ */ new Resource('batch', 'v1', 'cronjobs', 'CronJob');
export const CUSTOM_RESOURCE_DEFINITION = /* @__PURE__ */ new Resource('apiextensions.k8s.io', 'v1', 'customresourcedefinitions', 'CustomResourceDefinition');
export const DAEMON_SET = /* @__PURE__ */ new Resource('apps', 'v1', 'daemonsets', 'DaemonSet');
export const DEPLOYMENT = /* @__PURE__ */ new Resource('apps', 'v1', 'deployments', 'Deployment');
export const DEVICE_CLASS = /* @__PURE__ */ new Resource('resource.k8s.io', 'v1', 'deviceclasses', 'DeviceClass');
export const ENDPOINT_SLICE = /* @__PURE__ */ new Resource('discovery.k8s.io', 'v1', 'endpointslices', 'EndpointSlice');
export const ENDPOINTS = /* @__PURE__ */ new Resource('', 'v1', 'endpoints', 'Endpoints');
export const EVENT = /* @__PURE__ */ new Resource('', 'v1', 'events', 'Event');
export const FLOW_SCHEMA = /* @__PURE__ */ new Resource('flowcontrol.apiserver.k8s.io', 'v1', 'flowschemas', 'FlowSchema');
export const HORIZONTAL_POD_AUTOSCALER = /* @__PURE__ */ new Resource('autoscaling', 'v2', 'horizontalpodautoscalers', 'HorizontalPodAutoscaler');
export const IP_ADDRESS = /* @__PURE__ */ new Resource('networking.k8s.io', 'v1', 'ipaddresses', 'IPAddress');
export const INGRESS = /* @__PURE__ */ new Resource('networking.k8s.io', 'v1', 'ingresses', 'Ingress');
export const INGRESS_CLASS = /* @__PURE__ */ new Resource('networking.k8s.io', 'v1', 'ingressclasses', 'IngressClass');
export const JOB = /* @__PURE__ */ new Resource('batch', 'v1', 'jobs', 'Job');
export const LEASE = /* @__PURE__ */ new Resource('coordination.k8s.io', 'v1', 'leases', 'Lease');
export const LIMIT_RANGE = /* @__PURE__ */ new Resource('', 'v1', 'limitranges', 'LimitRange');
export const LOCAL_SUBJECT_ACCESS_REVIEW = /* @__PURE__ */ new Resource('authorization.k8s.io', 'v1', 'localsubjectaccessreviews', 'LocalSubjectAccessReview');
export const MUTATING_ADMISSION_POLICY = /* @__PURE__ */ new Resource('admissionregistration.k8s.io', 'v1', 'mutatingadmissionpolicies', 'MutatingAdmissionPolicy');
export const MUTATING_ADMISSION_POLICY_BINDING = /* @__PURE__ */ new Resource('admissionregistration.k8s.io', 'v1', 'mutatingadmissionpolicybindings', 'MutatingAdmissionPolicyBinding');
export const MUTATING_WEBHOOK_CONFIGURATION = /* @__PURE__ */ new Resource('admissionregistration.k8s.io', 'v1', 'mutatingwebhookconfigurations', 'MutatingWebhookConfiguration');
export const NAMESPACE = /* @__PURE__ */ new Resource('', 'v1', 'namespaces', 'Namespace');
export const NETWORK_POLICY = /* @__PURE__ */ new Resource('networking.k8s.io', 'v1', 'networkpolicies', 'NetworkPolicy');
export const NODE = /* @__PURE__ */ new Resource('', 'v1', 'nodes', 'Node');
export const PERSISTENT_VOLUME = /* @__PURE__ */ new Resource('', 'v1', 'persistentvolumes', 'PersistentVolume');
export const PERSISTENT_VOLUME_CLAIM = /* @__PURE__ */ new Resource('', 'v1', 'persistentvolumeclaims', 'PersistentVolumeClaim');
export const POD = /* @__PURE__ */ new Resource('', 'v1', 'pods', 'Pod');
export const POD_DISRUPTION_BUDGET = /* @__PURE__ */ new Resource('policy', 'v1', 'poddisruptionbudgets', 'PodDisruptionBudget');
export const POD_TEMPLATE = /* @__PURE__ */ new Resource('', 'v1', 'podtemplates', 'PodTemplate');
export const PRIORITY_CLASS = /* @__PURE__ */ new Resource('scheduling.k8s.io', 'v1', 'priorityclasses', 'PriorityClass');
export const PRIORITY_LEVEL_CONFIGURATION = /* @__PURE__ */ new Resource('flowcontrol.apiserver.k8s.io', 'v1', 'prioritylevelconfigurations', 'PriorityLevelConfiguration');
export const REPLICA_SET = /* @__PURE__ */ new Resource('apps', 'v1', 'replicasets', 'ReplicaSet');
export const REPLICATION_CONTROLLER = /* @__PURE__ */ new Resource('', 'v1', 'replicationcontrollers', 'ReplicationController');
export const RESOURCE_CLAIM = /* @__PURE__ */ new Resource('resource.k8s.io', 'v1', 'resourceclaims', 'ResourceClaim');
export const RESOURCE_CLAIM_TEMPLATE = /* @__PURE__ */ new Resource('resource.k8s.io', 'v1', 'resourceclaimtemplates', 'ResourceClaimTemplate');
export const RESOURCE_QUOTA = /* @__PURE__ */ new Resource('', 'v1', 'resourcequotas', 'ResourceQuota');
export const RESOURCE_SLICE = /* @__PURE__ */ new Resource('resource.k8s.io', 'v1', 'resourceslices', 'ResourceSlice');
export const ROLE = /* @__PURE__ */ new Resource('rbac.authorization.k8s.io', 'v1', 'roles', 'Role');
export const ROLE_BINDING = /* @__PURE__ */ new Resource('rbac.authorization.k8s.io', 'v1', 'rolebindings', 'RoleBinding');
export const RUNTIME_CLASS = /* @__PURE__ */ new Resource('node.k8s.io', 'v1', 'runtimeclasses', 'RuntimeClass');
export const SECRET = /* @__PURE__ */ new Resource('', 'v1', 'secrets', 'Secret');
export const SELF_SUBJECT_ACCESS_REVIEW = /* @__PURE__ */ new Resource('authorization.k8s.io', 'v1', 'selfsubjectaccessreviews', 'SelfSubjectAccessReview');
export const SELF_SUBJECT_REVIEW = /* @__PURE__ */ new Resource('authentication.k8s.io', 'v1', 'selfsubjectreviews', 'SelfSubjectReview');
export const SELF_SUBJECT_RULES_REVIEW = /* @__PURE__ */ new Resource('authorization.k8s.io', 'v1', 'selfsubjectrulesreviews', 'SelfSubjectRulesReview');
export const SERVICE = /* @__PURE__ */ new Resource('', 'v1', 'services', 'Service');
export const SERVICE_ACCOUNT = /* @__PURE__ */ new Resource('', 'v1', 'serviceaccounts', 'ServiceAccount');
export const SERVICE_CIDR = /* @__PURE__ */ new Resource('networking.k8s.io', 'v1', 'servicecidrs', 'ServiceCIDR');
export const STATEFUL_SET = /* @__PURE__ */ new Resource('apps', 'v1', 'statefulsets', 'StatefulSet');
export const STORAGE_CLASS = /* @__PURE__ */ new Resource('storage.k8s.io', 'v1', 'storageclasses', 'StorageClass');
export const SUBJECT_ACCESS_REVIEW = /* @__PURE__ */ new Resource('authorization.k8s.io', 'v1', 'subjectaccessreviews', 'SubjectAccessReview');
export const TOKEN_REVIEW = /* @__PURE__ */ new Resource('authentication.k8s.io', 'v1', 'tokenreviews', 'TokenReview');
export const VALIDATING_ADMISSION_POLICY = /* @__PURE__ */ new Resource('admissionregistration.k8s.io', 'v1', 'validatingadmissionpolicies', 'ValidatingAdmissionPolicy');
export const VALIDATING_ADMISSION_POLICY_BINDING = /* @__PURE__ */ new Resource('admissionregistration.k8s.io', 'v1', 'validatingadmissionpolicybindings', 'ValidatingAdmissionPolicyBinding');
export const VALIDATING_WEBHOOK_CONFIGURATION = /* @__PURE__ */ new Resource('admissionregistration.k8s.io', 'v1', 'validatingwebhookconfigurations', 'ValidatingWebhookConfiguration');
export const VOLUME_ATTACHMENT = /* @__PURE__ */ new Resource('storage.k8s.io', 'v1', 'volumeattachments', 'VolumeAttachment');
export const VOLUME_ATTRIBUTES_CLASS = /* @__PURE__ */ new Resource('storage.k8s.io', 'v1', 'volumeattributesclasses', 'VolumeAttributesClass');

// Built-in kinds: end.
