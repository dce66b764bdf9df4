/** Breaks the containers of `docker compose up` with kvctl's own commands. The tests continue each other. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import { execa } from 'execa';
import { afterAll, beforeEach, expect, test } from 'vitest';
import { packageRoot } from '#entry';
import { Home, type Ran } from '../../cli/kvctl.ts';
import { requireTerminal, shellIn } from '../../docs/page-shell.ts';
import { exchangesOf, firstMissing } from '../../docs/transcript.ts';
import { copyClone } from '../../support/compose-clone.ts';
import { belongingsOf, composeCommand, docker } from '../../support/docker.ts';
import { requireDocker } from '../../support/require.ts';

const SLOW = { timeout: 600_000 };

/** It is also the directory of the Compose file. */
const home = new Home();
const project = `kvctl-faults-${process.pid}`;
let firstPort = 0;
let shell: ReturnType<typeof shellIn>;

const kvctl = (line: string): Promise<Ran> => home.kvctl(line.split(' '));
const containerIds = (): string[] =>
  docker('ps', '--all', '--quiet', '--filter', `label=com.docker.compose.project=${project}`).stdout.split('\n').sort();

async function succeed(line: string): Promise<string> {
  const { exitCode, stdout, stderr } = await kvctl(line);
  expect(exitCode, `${line}\n${stderr}`).toBe(0);
  return stdout;
}

function compose(line: string): Promise<unknown> {
  const [program = '', ...words] = [...(composeCommand() ?? []), ...line.split(' ')];
  return execa(program, words, { cwd: home.path });
}

beforeEach((context) => requireDocker(context));

afterAll(async () => {
  if (firstPort !== 0) {
    await compose('down --volumes --timeout 1');
    docker('rmi', '--no-prune', project);
  }
  home[Symbol.dispose]();
});

test('the guide "Start a cluster and break it" works from its first put, and down keeps the containers', SLOW, async (context) => {
  firstPort = await copyClone(home.path, project, []);
  await compose('up --build -d');
  requireTerminal(context);
  shell = shellIn(home, firstPort);
  const before = [containerIds(), belongingsOf(project).sort()];
  const exchanges = exchangesOf(readFileSync(join(packageRoot, 'docs', 'first-cluster.md'), 'utf8'));
  const indexOf = (start: string): number => exchanges.findIndex(({ command }) => command.startsWith(start));
  const steps = exchanges.slice(indexOf('kvctl put'), indexOf('kvctl down'));
  expect(steps.map(({ command }) => command)).toContain('kvctl restart n6');
  for (const { command, lines } of steps) {
    const { exitCode, stdout } = await shell(command);
    const said = `$ ${command}\n${stdout}`;
    // A container has no process id on this machine.
    const expected = lines.map((line) => line.replace('"default"', `"${project}"`).replace(/ \(pid \d+\)/, ''));
    expect(firstMissing(expected, stdout), said).toBeUndefined();
    expect(exitCode, said).toBe(lines[0]?.startsWith('kvctl:') ? 1 : 0);
  }
  expect(await kvctl('down --purge')).toMatchObject({ exitCode: 2 });
  const [, advised = ''] = /kvctl ([^`]+)` starts them again/.exec(await succeed('down')) ?? [];
  expect(docker('ps', '--quiet', '--filter', `label=com.docker.compose.project=${project}`).stdout).toBe('');
  await succeed(advised);
  expect(await succeed('get greeting')).toBe('again\n');
  expect([containerIds(), belongingsOf(project).sort()]).toEqual(before);
});

test('a promotion after kill n1 loses no write of a client that keeps writing', SLOW, async () => {
  await succeed('quorum 3');
  const acknowledged: string[] = [];
  let leaderPort = firstPort;
  let isWriting = true;
  const write = async (client: number): Promise<void> => {
    for (let count = 0; isWriting; count += 1) {
      const key = `key-${client}-${count}`;
      const response = await fetch(`http://127.0.0.1:${leaderPort}/kv/${key}`, {
        method: 'PUT',
        headers: { 'content-type': 'application/json' },
        body: JSON.stringify({ value: key }),
      }).catch(() => null);
      if (response?.ok) acknowledged.push(key);
      // While no node leads, the client looks for the next leader.
      else if ((await kvctl('status --json')).stdout.includes('"leader": "n2"')) leaderPort = firstPort + 1;
    }
  };
  const clients = [1, 2].map(write);
  try {
    await expect.poll(() => acknowledged.length).toBeGreaterThan(5);
    await succeed('kill n1');
    const beforePromotion = acknowledged.length;
    await succeed('promote n2');
    await expect.poll(() => acknowledged.length).toBeGreaterThan(beforePromotion + 5);
    await succeed('restart n1');
  } finally {
    isWriting = false;
    await Promise.all(clients);
  }
  expect(await succeed('parity --wait 60s')).toContain('5 of 5 followers are in sync');
  const { items }: { items: { key: string; value: unknown }[] } = JSON.parse(await succeed('list -o json'));
  expect(items.filter(({ key, value }) => key === value).map(({ key }) => key)).toEqual(expect.arrayContaining(acknowledged));
});

test(
  'if the containers stop during bench, it marks the row, and ends with the cause and a command that starts them',
  SLOW,
  async (context) => {
    requireTerminal(context);
    const ended = shell('ACCESSIBLE= CI= TERM=xterm kvctl bench --quorums 1,2 --writes 5000 --delay 20 --initial-warmup 0');
    const headOfLeader = async (): Promise<number> => {
      const { head } = (await (await fetch(`http://127.0.0.1:${firstPort + 1}/status`)).json()) as { head: string };
      return Number(head.split('.')[1]);
    };
    const before = await headOfLeader();
    await expect.poll(headOfLeader, { timeout: 200_000 }).toBeGreaterThan(before + 300);
    await compose('kill');
    const { exitCode, stdout } = await ended;
    const shown = stripVTControlCharacters(stdout).replace(/\s+/g, ' ');
    expect(exitCode, shown).toBe(1);
    expect(shown).toMatch(/✖ quorum 1: mean [^✔]* failed/);
    expect(shown).toMatch(/all nodes are down start the cluster again with `[^`]*kvctl restart`/);
    expect(shown).not.toMatch(/✔ quorum 1|GET |could not restore/);
    await succeed('restart');
  },
);
