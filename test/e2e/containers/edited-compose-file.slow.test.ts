/** Edits the Compose file of a cluster that has data, and follows the advice of kvctl. The tests continue each other. */

import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeEach, expect, test } from 'vitest';
import { imageName } from '../../../src/cluster/drivers/compose/image.ts';
import { runHere, succeed } from '../../cli/here.ts';
import { Home, type Ran } from '../../cli/kvctl.ts';
import { composeCommand, docker } from '../../support/docker.ts';
import { claimPorts } from '../../support/port-claims.ts';
import { requireDocker } from '../../support/require.ts';

const MOST_NODES = 4;
const SLOW = { timeout: 400_000 };
const VALUES = { a: 1, text: '12', 'ä,b': { list: [null] } };

/** It is also the directory of the Compose file. */
const home = new Home();
const project = `kvctl-edited-${process.pid}`;
let firstPort = 0;

const kvctl = (line: string): Promise<Ran> => runHere(home, line.split(' '));

/** Runs a command as kvctl advises it, and expects that it succeeds. */
async function type(line: string): Promise<string> {
  const [command = '', file] = line.replace(/^docker compose/, `${composeCommand()?.join(' ')}`).split(' > ');
  const [program = '', ...words] = command.replace(/^npx /, '').split(' ');
  // docker-compose 1.29 cannot replace a container on a current engine (docs/troubleshooting.md).
  if (program === 'docker-compose' && words.includes('up')) {
    const services = words.filter((word) => /^n\d$/.test(word));
    await execa(program, ['rm', '--stop', '--force', ...services], { cwd: home.path });
  }
  if (program !== 'kvctl') return (await execa(program, words, { cwd: home.path })).stdout;
  const { exitCode, stdout, stderr } = await home.kvctl(words);
  expect(exitCode, `${line}\n${stderr}`).toBe(0);
  if (file !== undefined) writeFileSync(join(home.path, file), stdout);
  return stdout;
}

function writeComposeFile(nodes: number, quorum = 1): void {
  const ids = Array.from({ length: nodes }, (_, index) => `n${index + 1}`);
  const services = ids.map(
    (id, index) => `
  ${id}:
    image: ${imageName()}
    ports: ["127.0.0.1:${firstPort + index}:8000"]
    volumes: ["${id}:/data"]
    environment:
      NODE_ID: ${id}
      ROLE: ${index === 0 ? 'leader' : 'follower'}
      PORT: "8000"
      NODES: "${ids.map((each) => `${each}=http://${each}:8000`)}"
      PUBLIC_URLS: "${ids.map((each, offset) => `${each}=http://127.0.0.1:${firstPort + offset}`)}"
      WRITE_QUORUM: "${quorum}"
      DELAY: "0"
      LOG_LEVEL: debug`,
  );
  const volumes = ids.map((id) => `${id}: {}`).join(', ');
  writeFileSync(join(home.path, 'docker-compose.yml'), `volumes: { ${volumes} }\nservices:${services.join('')}\n`);
}

async function expectAllKeysOn(nodes: number): Promise<void> {
  const { parity, warnings } = JSON.parse(await succeed(home, 'parity', '--wait', '60s', '-o', 'json'));
  expect([parity.length, warnings]).toEqual([nodes - 1, undefined]);
  const { items }: { items: { key: string; value: unknown }[] } = JSON.parse(await succeed(home, 'list', '-o', 'json'));
  expect(Object.fromEntries(items.map(({ key, value }) => [key, value]))).toEqual(VALUES);
}

beforeEach((context) => requireDocker(context));

afterAll(async () => {
  if (firstPort !== 0) {
    writeComposeFile(MOST_NODES);
    await type('docker compose down --volumes --timeout 1');
    await kvctl('down --purge');
  }
  home[Symbol.dispose]();
});

test('logs shows a write in the containers, also beside a stopped cluster', SLOW, async () => {
  firstPort = claimPorts(MOST_NODES);
  writeFileSync(join(home.path, '.env'), `COMPOSE_PROJECT_NAME=${project}\n`);
  // This also builds the image.
  await succeed(home, 'up', '--target', 'compose', '--followers', '0', '--port', `${firstPort}`, '--wait-timeout', '100s');
  await succeed(home, 'down');
  writeComposeFile(3);
  await type('docker compose up -d');
  for (const [key, value] of Object.entries(VALUES))
    await succeed(home, 'put', key, JSON.stringify(value), '--quorum', '2', '--timeout', '100s');
  const steps = /n1 debug accepted key=a .*n1 debug sent key=a .*n3 debug stored key=a .*n1 debug acknowledged key=a /s;
  expect(await succeed(home, 'logs', '--lines', '100')).toMatch(steps);
  const { lines } = JSON.parse(await succeed(home, 'logs', 'followers', '--lines', '1', '-o', 'json'));
  expect(lines.map(({ node }: { node: string }) => node).sort()).toEqual(['n2', 'n3']);
  await succeed(home, 'down');
  expect(await succeed(home, 'logs', '--lines', '100')).toMatch(steps);
  await succeed(home, 'down', '-n', 'default', '--purge');
});

test('a leader with an empty volume does not count as starting, and the advised promotion keeps all keys', SLOW, async () => {
  expect(await succeed(home, 'logs', 'n1', '--lines', '1')).toContain('stopped');
  await type('docker compose rm -f n1');
  expect(docker('volume', 'rm', `${project}_n1`).exitCode).toBe(0);
  await type('docker compose up -d');
  // A command that still waited for the start at its timeout would say so instead.
  const { stderr } = await kvctl('put a 2 --timeout 100s');
  await type(/`([^`]*kvctl promote n\d)`/.exec(stderr)?.[1] ?? expect.fail(stderr));
  await expectAllKeysOn(3);
});

test('status shows why one container has failed, and the advised command starts it with the corrected setting', SLOW, async () => {
  const file = join(home.path, 'docker-compose.yml');
  writeFileSync(file, readFileSync(file, 'utf8').replace(/debug\n$/, 'loud\n'));
  await type('docker compose up -d');
  const status = async (): Promise<string> => (await kvctl('status')).stdout;
  await expect.poll(status).toMatch(/n3 could not start: .*LOG_LEVEL.*start n3 again with `[^`]+ up -d n3`/s);
  const [, command = ''] = /start n3 again with `([^`]+)`/.exec(await status()) ?? [];
  writeComposeFile(3);
  await type(command);
  await expectAllKeysOn(3);
});

test.for([
  { before: 3, after: 4, finding: 'the added n4 gets no data' },
  { before: 4, after: 2, finding: 'the removed n3, n4 still count as members' },
])('commands say that $finding, and both ways out keep all keys', SLOW, async ({ before, after, finding }) => {
  // After the removal, this quorum fits only the stored followers.
  writeComposeFile(after, 2);
  await type('docker compose up -d --remove-orphans');
  for (const line of ['status', 'parity', 'put a 2 --quorum 3', 'get a', 'get a --node all', 'list', 'quorum', 'logs n1']) {
    const { stdout, stderr } = await kvctl(line);
    expect(stdout + stderr, line).toContain(finding);
    expect(stdout + stderr, line).not.toMatch(/restart n|--force/);
  }
  const { warnings } = JSON.parse(await succeed(home, 'status', '-o', 'json'));
  const commands = [...warnings[0].matchAll(/`([^`]+)`/g)].map(([, command]) => command);
  const [restore, exportKeys, deleteVolumes, start, importKeys] = commands;

  writeComposeFile(before);
  await type(restore);
  await expectAllKeysOn(before);

  await type(exportKeys);
  await type(deleteVolumes);
  writeComposeFile(after);
  await type(start);
  await type(importKeys);
  await expectAllKeysOn(after);
});
