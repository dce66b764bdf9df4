import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { readMapping } from '../../../src/extensions/programs/labs/api/mapping-file.ts';

const testdata = fileURLToPath(new URL('../../released/testdata', import.meta.url));

test('the mapping that 508242e wrote keeps its meaning', async () => {
  const { parts } = await readMapping(join(testdata, 'mapping', 'kvctl-mapping.yaml'));
  expect(parts).toEqual({
    leader: 'primary',
    followers: ['a', 'b'],
    quorum: 'ACKS',
    delay: { min: 'LAG_MIN', max: 'LAG_MAX', unit: 's' },
    write: { method: 'POST', path: '/set', body: { k: '{key}', v: '{value}' }, ok: { status: 201, body: { done: true } } },
    read: { method: 'GET', path: '/get/{key}', ok: { status: 200, body: { v: '{value}' } } },
  });
});
