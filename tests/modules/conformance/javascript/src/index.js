// The SDK conformance module. It must behave like the Rust module next to it.

import { handlers } from 'configurator-sdk';

import { batch, either } from './batch.js';
import { awkward, deep, large, nestedJson, numbers, object, unicode } from './documents.js';
import * as ecosystem from './ecosystem.js';
import { deletes, patches, reads, types, writes } from './kubernetes.js';
import { chance, clock, error, lines, outcome, panic, random, statuses } from './outcomes.js';
import { args, context, groups, read, results, state } from './reading.js';
import { endpoints, graph, options, strategy } from './requests.js';
import { desired, extension, plan, planReads } from './sets.js';
import { allOrNothing, appConf, basic, entries, secrets, twoLayers } from './stores.js';
import * as straight from './straight.js';
import { syntax } from './syntax.js';
import { workload } from './workload.js';

export default handlers({
  'kubernetes-reads': { run: reads, description: 'Gets and lists.' },
  'kubernetes-writes': { run: writes, description: 'Creates, replaces and applies.' },
  'kubernetes-patches': { run: patches, description: 'Patches of every type.' },
  'kubernetes-deletes': { run: deletes, description: 'Deletes with every policy.' },
  'kubernetes-types': { run: types, description: 'Every type that the SDK names.' },
  'config-entries': { run: entries, description: 'Entries of every type.' },
  'config-app-conf': { run: appConf, description: 'Application configuration.' },
  'config-basic': { run: basic, description: 'Plain keys.' },
  'config-two-layers': { run: twoLayers, description: 'Leaves under two levels.' },
  'config-transaction': { run: allOrNothing, description: 'All or nothing.' },
  secrets: {
    run: secrets,
    description: 'Secrets.',
    capabilities: { secretstore: [{ names: ['*'], verbs: ['get', 'create', 'update', 'delete'] }] },
  },
  http: { run: endpoints, description: 'HTTP endpoints.' },
  options: { run: options, description: 'Options of every request.' },
  strategy: { run: strategy, description: 'Execution strategies.' },
  graph: { run: graph, description: 'Requests that depend on one another.' },
  object: { run: object, description: 'Passes on the object, parsed and raw.' },
  numbers: { run: numbers, description: 'Reads numbers.' },
  unicode: { run: unicode, description: 'Unicode strings.' },
  deep: { run: deep, description: 'A deep document.' },
  large: { run: large, description: 'A large document.' },
  results: { run: results, description: 'Reads results.' },
  groups: { run: groups, description: 'Reads groups of results.' },
  reads: { run: read, accepts: 'either', description: 'Reads in one of several ways.' },
  'nested-json': { run: nestedJson, description: 'Puts a document into another.' },
  arguments: { run: args, description: 'Reads and passes on arguments.' },
  context: { run: context, description: 'Reads the call context.' },
  state: { run: state, description: 'Reads its stored state.', view: 'check-list' },
  statuses: { run: statuses, description: 'Statuses and Events.' },
  error: { run: error, description: 'Errors of all kinds.', parametersSchema: { type: 'object' } },
  panic: { run: panic, description: 'Panics on purpose.' },
  outcome: { run: outcome, description: 'Every outcome.', view: 'object-detail' },
  desired: { run: desired, description: 'Returns a desired set.' },
  plan: { run: plan, description: 'Changes the plan of a pipeline.' },
  'plan-reads': { run: planReads, description: 'Reads before it plans.' },
  extension: { run: extension, description: 'Requests to an extension.' },
  log: { run: lines, description: 'Logs at every level.' },
  clock: { run: clock, description: "The language's clock." },
  chance: { run: chance, description: 'Numbers derived from the seed.' },
  random: { run: random, description: "A number from the language's generator." },
  batch: { run: batch, accepts: 'batch', description: 'Output for each object.' },
  either: { run: either, accepts: 'either', description: 'Counts objects.' },
  'ecosystem-libraries': ecosystem.libraries,
  'ecosystem-crash': ecosystem.crash,
  'ecosystem-awkward': awkward,
  'ecosystem-syntax': syntax,
  'straight-members': straight.members,
  'straight-account': straight.account,
  'straight-cleanup': straight.cleanup,
  'straight-edges': straight.edges,
  'straight-step': straight.step,
  'straight-origin': straight.origin,
  'straight-reads': straight.reads,
  'straight-workload': workload,
});
