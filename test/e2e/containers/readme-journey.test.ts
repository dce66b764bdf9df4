/** Follows README.md from top to bottom, in one directory and one home. .ci/bare runs the two commands at its top. */

import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { packageRoot } from '#entry';
import { type Home, MEASURED } from '../../cli/kvctl.ts';
import { requireTerminal, shellIn } from '../../docs/page-shell.ts';
import { type Exchange, exchangesOf, firstMissing } from '../../docs/transcript.ts';
import { copyClone } from '../../support/compose-clone.ts';
import { composeCommand, docker } from '../../support/docker.ts';
import { requireDocker } from '../../support/require.ts';
import { homeOfTest } from '../home-per-test.ts';

const README = readFileSync(join(packageRoot, 'README.md'), 'utf8');
const PROJECT = `kvctl-readme-${process.pid}`;

/** The sections in their order, each with the cluster that is running at its end. The last command of some sections stops it. */
const SECTIONS = [
  { title: 'Use a cluster', cluster: 'default' },
  { title: 'Sweep the quorums', cluster: 'default' },
  { title: 'Run a scenario', cluster: null },
  { title: 'Use containers', cluster: null },
  { title: 'The lab assignment', cluster: PROJECT },
];

/** The lines on stderr that show the plan of a run, or a step while it runs. */
const PROGRESS: readonly RegExp[] = [
  /^(?:cluster|warm-up|load|expected) {2}/,
  /^(?:starting|stopping) (?:cluster "default"|\d nodes)$/,
  /^(?:reading quorum and network|restoring its settings|removing the temporary cluster|writing the report|compare the replicas)/,
  /^(?:warm-up: \d+ writes|quorum \d|(?:kill|restart) [n\d,]{2,5}|(?:crash, )?quorum \d: [\d.]+ (?:writes|m?s))(?:, then wait for followers)?(?:, about [\d.]+ m?s)?$/,
  /^(?:wait up to [\d.]+ s for the replicas|waiting until all replicas are in sync|waiting for a response from [n\d, ]+)$/,
];

/** The notes that no transcript shows, each with the words in which README.md explains it. */
const EXPLAINED: readonly (readonly [note: RegExp, explanation: string])[] = [
  [/^using the containers of Compose project "[\w-]+"$/, 'Each command says that it uses the containers'],
  [/^version \d+\.\d+$/, 'Every write gets a [*version*]'],
  [/^waiting for the (leader|followers)$/, 'waits for them if they are still starting'],
  [/^keys like kvctl_bench_\w+ stay until `kvctl bench --restore`$/, 'leaves its keys there'],
];

/** Returns the notes and warnings of a command that README.md neither shows in its transcript nor explains. */
function surprisesIn(stderr: string, shown: readonly string[]): string[] {
  const known = [...PROGRESS, ...EXPLAINED.filter(([, words]) => README.includes(words)).map(([note]) => note)];
  const isShown = (line: string): boolean => firstMissing([line], shown.join('\n')) === undefined;
  return stderr.split('\n').filter((line) => line !== '' && !known.some((pattern) => pattern.test(line)) && !isShown(line));
}

/** Returns the commands of the blocks, those of a table, and the run of a file that the reader is told to save. */
function commandsIn(section: string): Exchange[] {
  const ofBlocks = [...section.matchAll(/^```sh\n(.*?)\n```/gms)].flatMap(([, block = '']) => block.split('\n'));
  const ofTable = [...section.matchAll(/\| `([^`]+)` \|$/gm)].map(([, command = '']) => command);
  const ofFile = section.match(/(?<=and run `)kvctl run \S+\.yaml/) ?? [];
  // Without a transcript, fewer writes show the same.
  const shortened = [...ofBlocks, ...ofTable, ...ofFile].map((command) => command.replace(/^kvctl bench/, '$& --writes 20'));
  return [...exchangesOf(section), ...shortened.map((command) => ({ command, lines: [] }))];
}

/** Writes a new value, and checks that the other commands see the cluster that has it. For null, all must see the stopped one. */
async function expectOneCluster(home: Home, name: string | null, value: string): Promise<void> {
  const kvctl = (line: string) => home.kvctl(line.split(' '));
  const put = await kvctl(`put greeting ${value}`);
  const get = await kvctl('get greeting');
  const parity = await kvctl('parity --wait 30s --json');
  const status = JSON.parse((await kvctl('status --json')).stdout);
  if (name === null) {
    for (const { stderr } of [put, get, parity]) expect(stderr).toContain('cluster "default" is stopped');
    expect(status).toMatchObject({ name: 'default', leader: null });
    return;
  }
  expect([put.exitCode, get.stdout, parity.exitCode], put.stderr + parity.stderr).toEqual([0, `${value}\n`, 0]);
  expect(status).toMatchObject({ name, leader: 'n1' });
  for (const { stderr } of [put, get, parity])
    expect(stderr.includes(`using the containers of Compose project "${name}"`)).toBe(name === PROJECT);
}

test('the commands of README.md work in their order, and all mean the same cluster', { timeout: 1_200_000 }, async (context) => {
  requireTerminal(context);
  requireDocker(context);
  const home = homeOfTest();
  const shell = shellIn(home, await copyClone(home.path, PROJECT, ['MAX_DELAY_MS=100']));
  const type = (command: string) => shell(command.replace('docker compose', `${composeCommand()?.join(' ')}`));
  onTestFinished(async () => {
    await type('docker compose down --volumes --timeout 1');
    docker('rmi', '--no-prune', PROJECT);
  });
  const [, scenario = ''] = /^```yaml\n(.*?)^```/ms.exec(README) ?? [];
  writeFileSync(join(home.path, 'down.yaml'), scenario);

  const stderrFile = 'stderr.txt';
  const sections = README.split(/^## /m).slice(1, SECTIONS.length + 1);
  expect(sections.map((text) => text.split('\n')[0])).toEqual(SECTIONS.map(({ title }) => title));
  for (const [index, { title, cluster }] of SECTIONS.entries()) {
    const commands = commandsIn(sections[index] ?? '');
    expect(commands.length, title).toBeGreaterThan(1);
    for (const { command, lines } of commands) {
      if (command === 'docker compose down') await expectOneCluster(home, PROJECT, 'containers');
      const { exitCode, stdout } = await type(`${command} 2>${stderrFile}`);
      const stderr = readFileSync(join(home.path, stderrFile), 'utf8');
      const said = `$ ${command}\n${stderr}${stdout}`;
      expect(MEASURED, said).toContain(exitCode);
      expect(firstMissing(lines, stdout + stderr), said).toBeUndefined();
      if (command.startsWith('kvctl ')) expect.soft(surprisesIn(stderr, lines), said).toEqual([]);
    }
    await expectOneCluster(home, cluster, `section-${index}`);
  }

  const { stdout: refusal } = await type('kvctl up');
  expect(refusal.replace(/\s+/g, ' ')).toContain(`the containers of Compose project "${PROJECT}" have it`);
  const [, advised = ''] = /`(kvctl\s+down)`/.exec(refusal) ?? [];
  expect(await shell(advised.replace(/\s+/g, ' '))).toMatchObject({ exitCode: 0 });
  expect(await type('kvctl up')).toMatchObject({ exitCode: 0 });
});
