// Straight-line handlers.

import { desired, http, log, Output, reconciler, request } from 'configurator-sdk';
import { Basic, Entry, TwoLayers } from 'configurator-sdk/configstore';
import { CONFIG_MAP, DEPLOYMENT, SECRET } from 'configurator-sdk/kubernetes';

const USER = 'https://api.example/users/ada';

export const members = reconciler((app, cluster) => {
  const settings = cluster.get(CONFIG_MAP, 'default', 'settings');
  const web = cluster.member('web');
  return desired({ web: app.spec.web }).status({ level: settings?.data.level ?? '', ready: web?.status?.readyReplicas ?? 0 });
});

export const account = reconciler(async (_, cluster) => {
  // Both reads start before the first is awaited.
  const pending = [() => cluster.config('zone'), () => cluster.secret('token')].map(async (read) => (await read)());
  const zone = await pending[0];
  const token = await pending[1];
  let user = cluster.fetch(USER);
  if (user.status === 404) {
    user = cluster.send('create', http.post(USER)).response;
  }
  return new Output().status({ id: user.json().id, token: token.length, zone }).again(3_600_000);
});

export const cleanup = reconciler((_, cluster) => {
  cluster.send('delete', http.send('DELETE', USER));
});

export const edges = reconciler((_, cluster) => {
  log.info('before the reads');
  let login;
  try {
    login = cluster.get(SECRET, 'default', 'login');
  } catch {
    log.warn('swallowed');
    try {
      cluster.send('wrong', http.post(USER));
    } catch {
      return new Output().status({ wrong: true });
    }
  }
  const reads = [
    SECRET.get('default', 'login'),
    new Basic(login.data.key).get(),
    new Basic('é'.repeat(101)).get(),
    new TwoLayers('a', 'b').get(),
    Entry.workload('default', 'Deployment', 'web').get(),
    DEPLOYMENT.get('default', 'absent'),
  ];
  const found = cluster.readAll(reads).filter((result) => !result.error).length;
  const listed = cluster.list(SECRET, 'default', { labels: 'app=web' });
  log.info('after the reads');
  return new Output().status({ found, listed: listed.length });
});

export const step = reconciler((_, cluster) => {
  const { last } = cluster.input;
  if (!last) {
    cluster.send('start', http.post(USER));
    return new Output(request('note', new Basic('zone').get())).again(60_000);
  }
  return new Output().status({ earlier: last.results.all().length, polled: cluster.fetch(USER).status });
});

export const origin = reconciler((_, cluster) => {
  cluster.get(CONFIG_MAP, 'default', 'settings', { follow: ['.data.level'] });
  const listed = cluster.list(SECRET, 'default', { metadataOnly: true, follow: [] });
  const { kind, time, object } = cluster.trigger;
  let detail = object ? `${object.plural} ${object.name}` : '';
  if (time) {
    detail = `${time} ${Array.from(crypto.getRandomValues(new Uint8Array(8)), (byte) => byte.toString(16).padStart(2, '0')).join('')}`;
  }
  return new Output().status({ args: cluster.input.args.length, detail, hasData: 'data' in listed[0], kind });
});

export const reads = reconciler((app, cluster) => {
  let seen = '';
  for (const name of app.spec.reads.split(' ')) {
    if (name === '-') {
      cluster.config('zone');
    } else {
      seen += cluster.get(CONFIG_MAP, 'default', name)?.data.text ?? '';
    }
    log.info(`has read ${name}`);
  }
  return new Output().status({ number: `${Math.random()} ${crypto.randomUUID()}`, seen });
});
