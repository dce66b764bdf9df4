import { execFile } from 'node:child_process';
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';

const CLAIM = `
  import { claimPorts } from ${JSON.stringify(new URL('./port-claims.ts', import.meta.url).href)};
  const ports = [];
  for (let count = 1; count <= 30; count++) {
    const first = claimPorts(count);
    for (let port = first; port < first + count; port++) ports.push(port);
  }
  console.log(JSON.stringify(ports));`;

test('workers that claim ports at the same time get different ones, within the range', async () => {
  const env = { ...process.env, TMPDIR: mkdtempSync(join(tmpdir(), 'claims-')), KVCTL_TEST_PORTS: '11000-18999' };
  const claim = () => promisify(execFile)(process.execPath, ['--input-type=module', '--eval', CLAIM], { env });
  const workers = await Promise.all([claim(), claim(), claim()]);
  const ports = workers.flatMap(({ stdout }): number[] => JSON.parse(stdout));
  expect(new Set(ports).size).toBe(3 * 465);
  expect(ports.filter((port) => port < 11_000 || port > 18_999)).toEqual([]);
});
