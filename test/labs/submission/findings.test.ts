import { expect, test } from 'vitest';
import { findComposeNodes } from '../../../src/labs/compose/services.ts';
import { findingsOf } from '../../../src/labs/submission/findings.ts';

test.for<readonly [environment: object, program: string, quorum: string | undefined]>([
  [{ KV_W: 1 }, "env = (name) => process.env['KV_' + name]; env('W')", 'KV_W'],
  [{ CONFIRMATIONS: 2, FOLLOWER_COUNT: 2 }, 'env.CONFIRMATIONS, env.FOLLOWER_COUNT', 'CONFIRMATIONS'],
  [{ ACKS: 2, WORKERS: 1 }, 'env.ACKS, env.WORKERS', undefined],
  [{ W: 1 }, 'await write()', undefined],
])('the assumed quorum of a leader with %j and two followers', ([environment, text, quorum]) => {
  const services = { leader: { environment, expose: [80] }, f1: {}, f2: {} };
  const { settings } = findingsOf({ directory: '.', mapping: null, nodes: findComposeNodes(services) }, services, [
    { name: 'app.js', text },
  ]);
  expect(settings.quorum?.name).toBe(quorum);
  expect(settings.guessed).toEqual(quorum === undefined ? [] : [quorum]);
});
