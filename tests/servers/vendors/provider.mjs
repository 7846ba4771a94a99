// An OpenID provider on loopback with a client for each algorithm, and an API that names the client of a token. It prints its address.
import { createPublicKey } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { createRequire } from 'node:module';
import process from 'node:process';

// Unlike an import, this honors NODE_PATH.
const { Provider } = createRequire(import.meta.url)('oidc-provider');

const server = createServer().listen(0, '127.0.0.1');
await once(server, 'listening');
const address = `127.0.0.1:${server.address().port}`;

const clients = Object.entries({ RS256: 'tls.key', PS256: 'tls.key', ES256: 'ec.key' }).map(([algorithm, file]) => ({
  client_id: algorithm,
  grant_types: ['client_credentials'],
  redirect_uris: [],
  response_types: [],
  token_endpoint_auth_method: 'private_key_jwt',
  token_endpoint_auth_signing_alg: algorithm,
  jwks: { keys: [{ ...createPublicKey(readFileSync(file)).export({ format: 'jwk' }), kid: 'first' }] },
}));
const provider = new Provider(`http://${address}`, { clients, features: { clientCredentials: { enabled: true } } });
const serve = provider.callback();
server.on('request', async (request, response) => {
  if (!request.url.startsWith('/api')) return serve(request, response);
  const token = await provider.ClientCredentials.find(request.headers.authorization.replace('Bearer ', ''));
  return response.writeHead(token ? 200 : 401).end(token?.clientId);
});
process.stdout.write(`ready ${address}\n`);
