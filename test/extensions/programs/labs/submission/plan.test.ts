/** What Compose gets when it reads a submission. submission.integration.test.ts has what kvctl makes of the result. */
import { chmodSync, realpathSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { planSubmission } from '../../../../../src/extensions/programs/labs/submission/plan.ts';
import { directoryWith } from '../directory.ts';

test('the directory of the Compose file is its variable PWD, as for its author', async () => {
  // A shell would set the variable itself.
  const compose = `#!/usr/bin/env node
const node = (ROLE) => ({ image: 'x', expose: [8000], environment: { ROLE }, volumes: [process.env.PWD + '/data:/data'] });
console.log(JSON.stringify({ services: { a: node('leader'), b: node('follower') } }));`;
  const root = directoryWith({ 'data/': '', 'compose.yml': '', docker: '#!/bin/sh\nexit 1', 'docker-compose': compose });
  for (const name of ['docker', 'docker-compose']) chmodSync(join(root, name), 0o755);
  vi.stubEnv('PATH', `${root}:${process.env['PATH']}`).stubEnv('KVCTL_HOME', root);
  onTestFinished(() => void vi.unstubAllEnvs());
  const { sandboxed, start } = await planSubmission(root, { isTrusted: false, signal: new AbortController().signal });
  expect(sandboxed.copies).toEqual([{ source: realpathSync(join(root, 'data')), name: 'kvctl-files-1', isFile: false }]);
  expect(start.command).toBe('docker-compose');
});
