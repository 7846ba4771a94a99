// Logs in at a recorder with GitHub's client. The working folder has the key.
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import process from 'node:process';

// Unlike an import, this honors NODE_PATH.
const require = createRequire(import.meta.url);
const { createAppAuth } = require('@octokit/auth-app');
const request = require('@octokit/request').request.defaults({ baseUrl: `${process.argv[2]}/github` });

const auth = createAppAuth({ appId: '7', installationId: 8, privateKey: readFileSync('private-key.pem', 'utf8'), request });
await auth({ type: 'installation', repositoryNames: ['shop'], permissions: { contents: 'read' } });
