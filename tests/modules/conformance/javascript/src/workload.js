// Commands, logs, reviews, discovery and links.

import { http, Output, reconciler } from 'configurator-sdk';
import { LOCAL_SUBJECT_ACCESS_REVIEW } from 'configurator-sdk/kubernetes';

export const workload = reconciler((_, cluster) => {
  const dump = cluster.exec('default', 'db-0', ['dump', 'a b', 'é'], { stdin: Uint8Array.of(255, 0), binary: true, timeout: 5000 });
  const load = cluster.exec('default', 'db-0', ['load'], { container: 'main', stdin: dump.stdoutBytes, check: false, limitBytes: 2 });
  const log = cluster.logs('default', 'db-0');
  const tail = cluster.logs('default', 'db-0', { container: 'main', tailLines: 2, limitBytes: 3, sinceSeconds: 60, previous: true });
  const spec = { resourceAttributes: { namespace: 'default', verb: 'get' }, user: 'ada' };
  const review = cluster.review(LOCAL_SUBJECT_ACCESS_REVIEW, spec, { namespace: 'default' });
  const next = cluster.fetch(http.follow('api', cluster.fetch('endpoint://api/1').link('next') ?? ''));
  return new Output().status({
    allowed: review.allowed,
    dump: dump.stdout,
    load: [load.exitCode, load.stderr, load.truncated],
    logs: [log?.text, tail?.text, tail?.truncated],
    major: cluster.serverVersion().major,
    next: next.status,
    plurals: cluster.kinds().filter((kind) => kind.group === 'test.example').map((kind) => kind.plural),
  });
});
