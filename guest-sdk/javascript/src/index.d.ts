/**
 * Write configurator handlers in JavaScript and TypeScript.
 *
 * A handler is a plain function. It reads an `Input` and returns an `Output`, which contains requests for the host to execute and arguments
 * for the next phase. It calls no server, reads no clock and keeps no state.
 */
export { Cluster, member, reconciler } from './cluster.js';
export * as configstore from './configstore.js';
export { type Cause, Context, Signal } from './context.js';
export {
  type ConfigAppConfKey,
  type ConfigContent,
  type ConfigKey,
  type ConfigResourceKey,
  type ConfigTwoLayersKey,
  type Content,
  type DesiredEntry,
  desiredEntry,
  type DesiredEntryOptions,
  type DesiredSet,
  desiredSet,
  type DesiredSetOptions,
  type OnConflict,
  type OnDelete,
  type OnExisting,
  type OnImmutable,
  type SecretContent,
  type TerminationPolicy,
} from './desired.js';
export * as discovery from './discovery.js';
export { Json } from './document.js';
export { HandlerError, type HandlerErrorOptions } from './error.js';
export * as extension from './extension.js';
export { FakeCluster, type FakeContent, type FakeExec, type FakeReview, type SentCommand } from './fake-cluster.js';
export { type HandlerDeclaration, Handlers, handlers, type Run } from './handlers.js';
export * as http from './http.js';
export { Input, type InputFacts, type Plan, type Trigger, WatchedObject, type WatchEvent } from './input.js';
export * as kubernetes from './kubernetes.js';
export type { ObjectKey, ObjectRef } from './kubernetes.js';
export { type Fields, type Level, log } from './log.js';
export * as metrics from './metrics.js';
export { type BatchErrorStrategy, type EventType, Output } from './output.js';
export * as pods from './pods.js';
export {
  type OnError,
  type Operation,
  type Readiness,
  request,
  type Request,
  type RequestOptions,
  type Requests,
  type WireReadiness,
} from './request.js';
export { type ErrorKind, HttpResponse, type RequestError, type RequestSink, Result } from './result.js';
export { Results } from './results.js';
export * as reviews from './reviews.js';
export * as secretstore from './secretstore.js';
export { again, decoded, desired, entry, status } from './shortcuts.js';
export { State } from './state.js';
