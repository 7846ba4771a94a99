// Configures Deployments in batches, like the Rust module in the parent folder. See its README.

import { handlers } from 'configurator-sdk';

import { cleanup } from './cleanup.js';
import { root } from './root.js';
import { write } from './write.js';

export default handlers({
  root: {
    run: root,
    accepts: 'batch',
    description: 'Requests the Namespaces and stored configuration of Deployments.',
  },
  write: {
    run: write,
    accepts: 'batch',
    description: 'Writes the changed configuration of Deployments.',
  },
  cleanup: {
    run: cleanup,
    accepts: 'batch',
    description: 'Deletes the configuration of deleted Deployments.',
  },
});
