/**
 * What `bench`, `parity` and `compare` say about programs with known faults. Their containers are processes (docker-stand-in.ts). The
 * explanation must be true on any machine. It may leave the cause of the latency open, or doubt it, only if the run recorded a busy
 * machine.
 */
import { copyFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, type ExpectStatic, test } from 'vitest';
import { packageRoot } from '#entry';
import type { Row } from '../../../src/bench/analysis/schemas/result-schema.ts';
import { finished, Home, type Ran } from '../../cli/kvctl.ts';
import { DockerStandIn } from '../../support/docker-stand-in.ts';

const TIMEOUT_MS = 400_000;

interface Program {
  /** The values of ODD in server.mjs. */
  readonly leader?: string;
  readonly follower?: string;
  readonly quorum?: number;
  readonly followers?: number;
  readonly longestMs?: number;
}

/** Hands a program in as `labs/mine`, and runs kvctl. */
async function runOn(home: Home, program: Program, words: readonly string[]): Promise<Ran> {
  const { leader = 'nothing', follower = 'nothing', quorum = 3, followers = 5, longestMs = 300 } = program;
  const names = Array.from({ length: followers }, (_, index) => `f${index + 1}`);
  const service = (environment: string): string =>
    `{ image: node, volumes: ["./server.mjs:/server.mjs:ro"], expose: [8000], command: [node, /server.mjs], environment: { ${environment} } }`;
  const urls = names.map((name) => `http://${name}:8000`).join(',');
  const services = [
    `leader: ${service(`ROLE: leader, ODD: ${leader}, WRITE_QUORUM: ${quorum}, MIN_DELAY: 0, MAX_DELAY: ${longestMs}, FOLLOWERS: "${urls}"`)}`,
    ...names.map((name) => `${name}: ${service(`ROLE: follower, ODD: ${follower}`)}`),
  ];
  const root = join(home.path, 'labs/mine');
  mkdirSync(root, { recursive: true });
  copyFileSync(join(packageRoot, 'test/extensions/programs/labs/testdata/server.mjs'), join(root, 'server.mjs'));
  writeFileSync(join(root, 'compose.yaml'), `services:\n${services.map((line) => `  ${line}\n`).join('')}`);
  await using docker = await DockerStandIn.start();
  return await finished(home.start(words, { env: { PATH: docker.path } }));
}

const STOPS = /followers miss acknowledged writes: .*stops sending a write when its quorum is reached/;
const LEADERS = [
  { odd: 'nothing', fits: 'waits for as many followers as its quorum says', possible: '' },
  { odd: 'stops-at-quorum', fits: 'waits for as many followers as its quorum says', possible: '' },
  { odd: 'one-first', fits: 'waits for one follower before it sends the write to the others', possible: 'does not send to all followers' },
] as const;

async function expectTrueExplanation({ odd, fits, possible }: (typeof LEADERS)[number], expect: ExpectStatic): Promise<void> {
  using home = new Home();
  const words = 'bench labs/mine --quorums 1,3,5 --writes 40 --delay 0-600 --out run'.split(' ');
  const { exitCode, stdout, stderr } = await runOn(home, { leader: odd }, words);
  const { answer, lab, sweeps } = JSON.parse(readFileSync(join(home.path, 'run/summary.json'), 'utf8'));
  const rows: readonly Row[] = sweeps[0].results;
  const [, named = null] = /this fits a leader that (.*)\.$/.exec(answer.sentence) ?? [];
  const wasBusy = rows.some(({ others_busy: share, reasons }) => (share ?? 1) > 0.2 || reasons.length > 0);
  // A correct leader must not be given a fault, not even with a caveat.
  const isDoubted = possible !== '' && answer.reason.includes('can make a leader look slower');
  expect(wasBusy ? [fits, isDoubted ? named : null] : [fits], stdout).toContain(named);
  if (named === null && rows.every(({ verdict }) => verdict === 'ok')) expect(answer.reason).toContain(possible);
  expect(stdout).not.toMatch(/their doing|another order/);

  const losesWrites = odd === 'stops-at-quorum';
  expect(STOPS.test(answer.reason), answer.reason).toBe(losesWrites);
  expect(rows.map(({ settle_ms: ms }) => ms !== null)).toEqual([!losesWrites, !losesWrites, true]);
  expect(losesWrites ? [3] : [0, 5], stderr).toContain(exitCode);

  expect(lab.single_writes.writes).toHaveLength(12);
  expect(rows.map(({ requests }) => requests)).toEqual([40, 40, 40]);
  expect(stdout).toContain('quorums 1, 3 and 5 (set with WRITE_QUORUM) and delays of 0-600 ms (set with MIN_DELAY and MAX_DELAY)');
  expect(stdout).toMatch(losesWrites ? /60 for the warm-up, 12 single ones .* and 65 to find/ : /60 for the warm-up and 12 single ones/);
  expect(stdout).toContain('`kvctl check labs/mine`');
}

describe('bench gives a true explanation', () => {
  test.for(LEADERS)('of a leader with the fault $odd', { timeout: TIMEOUT_MS }, (leader, { expect }) =>
    expectTrueExplanation(leader, expect),
  );
});

describe.concurrent('the replicas of a program', () => {
  test('parity keeps the quorum and the delays of the Compose file, and prints them', { timeout: TIMEOUT_MS }, async ({ expect }) => {
    using home = new Home();
    const { exitCode, stdout } = await runOn(home, { leader: 'stops-at-quorum', quorum: 3, followers: 3 }, ['parity', 'labs/mine']);
    expect(stdout).toContain('quorum  3 followers (WRITE_QUORUM=3 in the Compose file)');
    expect(stdout).toContain('delays  0-300 ms (MIN_DELAY=0 and MAX_DELAY=300 in the Compose file)');
    expect(stdout).toContain('writes  200 of 200 acknowledged');
    expect(stdout).toContain('3 of 3 followers are in sync with the leader (10 keys compared)');
    expect(exitCode).toBe(0);
  });

  test('parity names the order if followers keep the write that arrives last', { timeout: TIMEOUT_MS }, async ({ expect }) => {
    using home = new Home();
    const { exitCode, stdout } = await runOn(home, { follower: 'keeps-last', quorum: 1, longestMs: 1_000 }, ['parity', 'labs/mine']);
    expect(stdout).toContain('At quorum 1, followers apply writes in another order than the leader');
    expect(stdout).not.toContain('miss acknowledged writes');
    expect(exitCode).toBe(3);
  });

  test('parity lists discarding as a cause if followers discard a write that arrives after a later one', { timeout: TIMEOUT_MS }, async ({
    expect,
  }) => {
    using home = new Home();
    const { stdout } = await runOn(home, { follower: 'discards-late', quorum: 1, followers: 3 }, ['parity', 'labs/mine']);
    expect(stdout).toMatch(/followers miss acknowledged writes: .* Possible causes: .*a follower discards/);
    expect(stdout).not.toMatch(/This fits|another order/);
  });

  test('compare says that a program loses writes, and that kvctl does not', { timeout: TIMEOUT_MS }, async ({ expect }) => {
    using home = new Home();
    const { stdout, stderr } = await runOn(home, { leader: 'stops-at-quorum', quorum: 2, followers: 2 }, ['compare', 'labs/mine', 'kvctl']);
    expect(stdout, stderr).toMatch(/quorum=1 +0 of 2 +2 of 2\nquorum=2 +2 of 2 +2 of 2/);
    expect(stdout).toContain('Followers were not in sync with the leader after the load in run a at quorum=1.');
    expect(stdout).toContain('The runs differ in program: mine in a, kvctl in b.');
    expect(stdout).toMatch(STOPS);
    expect(stdout).not.toMatch(/\blab\b/);
  });
});

test('followers that apply a numbered log in order are in sync at each quorum', { timeout: 300_000 }, async ({ expect }) => {
  using home = new Home();
  const words = 'bench labs/mine --quorums 1,2 --writes 20 --delay 0-20 -o json'.split(' ');
  const { stdout } = await runOn(home, { follower: 'in-order', followers: 2, quorum: 2 }, words);
  const rows: readonly Row[] = JSON.parse(stdout).results;
  expect(rows.map(({ successes, settle_ms: ms }) => [successes, ms !== null])).toEqual([
    [20, true],
    [20, true],
  ]);
});
