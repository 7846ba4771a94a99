import * as a from './checks.js';
import { check, given } from './checks.js';
import * as contract from './contract.js';
import { milliseconds } from './error.js';

const OPTIONS = a.optionsOf(contract.REQUEST_OPTIONS);

/**
 * Creates a request with this name, which also names its result. The name must be unique within the output.
 *
 * - `declarative`: the phase does not wait for the request, and the host retries it until a later request for the same target replaces it.
 *   Only for requests that change something.
 * - `groupBy`: the results of all requests with this key arrive together.
 * - `bootstrapDep`: the host is not ready until this request has succeeded for every object that existed at startup.
 * - `of`: in a batch, the object that the request is for. A failure then affects only that object.
 * - `onError`: how the host handles a failure of the request. By default, the phase fails. With `groupBy`, the output's strategy applies by
 *   default. An outage of a server is neither caught nor dropped. The run waits instead.
 * - `dependsOn`, `readyWhen`: only with `Output.graph`, and in `preTerminate` of a `desiredSet`.
 * - `once`: the request is never sent twice, even if the response was lost. Refused in a chain.
 * - `timeout`: how many milliseconds one attempt may take. Default: 30 s, or 5 min for an HTTP write.
 * - `partition`: the namespace that selects the partition of the config store or the secret store. A Configurator may name only its own
 *   namespace. A ClusterConfigurator may name the namespaces that a rule of its capabilities lists. Default: the Configurator's own
 *   partition.
 */
export function request(name, operation, options) {
  check('request', arguments, { name: a.string, operation: contract.operation, options: OPTIONS });
  options = given(options);
  return {
    requestName: name,
    isDeclarative: options.declarative ?? false,
    groupBy: options.groupBy,
    bootstrapDep: options.bootstrapDep ?? false,
    of: options.of,
    onError: options.onError,
    dependsOn: options.dependsOn ?? [],
    readyWhen: readiness(options.readyWhen),
    once: options.once ?? false,
    timeout: milliseconds(options.timeout),
    partition: options.partition,
    operation,
  };
}

/** Converts to the wire format: `exists`, `observed`, `healthy`, or a CEL expression over `object`. */
export function readiness(when) {
  if (when === undefined) {
    return undefined;
  }
  return typeof when === 'string' ? { tag: when } : { tag: 'expression', val: when.expression };
}
