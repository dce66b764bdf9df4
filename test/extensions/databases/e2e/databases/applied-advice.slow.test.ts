/**
 * Applies a row of `kvctl bench --database` on random topologies of real servers, and checks where acknowledged writes then are.
 * The failover at the end follows the conditions of the manual.
 * Everything that the test knows of the row is read from the printed text.
 *
 * A replica counts as down while its link is cut. Before a failover, the links of the survivors are cut, too, and are restored one by
 * one until the write is acknowledged, so that as few of them as possible have it.
 */

import { readFileSync, rmSync } from 'node:fs';
import { setTimeout as pause } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { Prng } from '../../../../../src/lib/prng.ts';
import { runHere } from '../../../../cli/here.ts';
import { MEASURED } from '../../../../cli/kvctl.ts';
import { home, homePerTest } from '../../../../e2e/home-per-test.ts';
import { requireEngine, requireOrSkip } from '../../../../support/require.ts';
import { selectedSeeds } from '../../../../support/seeds.ts';
import { hasMysql } from '../../existing-mariadb.ts';
import { type Fleet, type Kind, pick, postgresFleet, redisFleet, semiSyncFleet } from '../../fleets.ts';
import { type PrintedRow, printedRows } from '../../printed-settings.ts';

homePerTest();

/** How long a write is watched that must not be acknowledged, and how long one may take that must. */
const HANGING_MS = 400;
const WRITE_MS = 60_000;

const ALL_KINDS: readonly Kind[] = ['ordinary', 'ordinary', 'ordinary', 'asynchronous', 'down', 'delayed', 'cascading', 'not applying'];
const DATABASES = {
  postgres: { kinds: ALL_KINDS, start: postgresFleet },
  redis: { kinds: ['ordinary', 'ordinary', 'ordinary', 'down', 'cascading'], start: redisFleet },
  mariadb: { kinds: ALL_KINDS, start: semiSyncFleet.bind(null, 'mariadb') },
  mysql: { kinds: ALL_KINDS, start: semiSyncFleet.bind(null, 'mysql') },
} as const;

/** The seed decides the database. Those that start faster get more cases. */
const TURNS = ['postgres', 'redis', 'mariadb', 'mysql', 'postgres', 'redis', 'mariadb', 'postgres', 'redis', 'postgres'] as const;
/** One for each database, in which a replica in the zone of the primary must not complete the quorum. */
const SEEDS = selectedSeeds([20, 21, 52, 73]);
const CASES = SEEDS.map((seed) => [TURNS[seed % TURNS.length] ?? 'postgres', seed] as const);

function subsetsOf(values: readonly number[], size: number): number[][] {
  if (size === 0) return [[]];
  return values.flatMap((value, index) => subsetsOf(values.slice(index + 1), size - 1).map((others) => [value, ...others]));
}

async function isAcknowledged(write: Promise<unknown>, withinMs: number): Promise<boolean> {
  return Promise.race([write.then(() => true), pause(withinMs, false, { ref: false })]);
}

function cutOnly({ links }: Fleet, replicas: readonly number[]): void {
  for (const [index, link] of links.entries()) link.isCut = replicas.includes(index);
}

test.for(CASES)('the printed setting of %s waits as printed: seed %d', { timeout: 600_000 }, async ([database, seed], ctx) => {
  if (database === 'mysql') requireOrSkip(ctx, database, hasMysql(), 'no mysqld of MySQL in PATH');
  else requireEngine(ctx, database);
  const prng = new Prng(seed);
  const others = Array.from({ length: pick(prng, [0, 1, 2, 2, 3, 3]) }, () => pick<Kind>(prng, DATABASES[database].kinds));
  const kinds: readonly Kind[] = ['ordinary', ...others];
  const zones = prng.int(4) === 0 ? null : kinds.map(() => pick(prng, ['a', 'a', 'b', 'b', 'c']));
  const fleet = await DATABASES[database].start(prng, kinds);
  const connected = kinds.flatMap((kind, index) => (kind === 'down' || kind === 'cascading' ? [] : [index]));
  const promotable = connected.filter((index) => kinds[index] === 'ordinary' || kinds[index] === 'asynchronous');
  const inZone = (zone: string): number[] => connected.filter((index) => zones?.[index] === zone);
  const bench = async (): Promise<string> => {
    const out = `${home.path}/run`;
    rmSync(out, { recursive: true, force: true });
    const placed =
      zones === null ? [] : ['--zones', ['n1=a', ...connected.map((index) => `${fleet.names[index]}=${zones[index]}`)].join(',')];
    const words = ['bench', '--database', fleet.url, '--writes', '3', '--wide', '--out', out, ...placed];
    const { exitCode, stdout, marked } = await runHere(home, words, { env: fleet.env });
    expect(MEASURED, marked).toContain(exitCode);
    return stdout;
  };

  const output = await bench();
  const story = `${kinds} in ${zones}, with ${fleet.description}\n${output}`;
  const rows = printedRows(output).filter(({ copies }) => copies > 1);
  const canLeaveZone = zones !== null && promotable.some((index) => zones[index] !== 'a');
  const row: PrintedRow | undefined = rows.find(({ leavesZone, label }) => leavesZone === canLeaveZone && label !== 'present') ?? rows[0];
  if (row === undefined) throw new Error(`no row waits for a replica: ${story}`);
  if (canLeaveZone) expect(row.leavesZone, story).toBe(true);
  const { mayBeDown, copies, leavesZone } = row;
  const quorum = copies - 1;
  const names = (row.name.match(/n\d+/g) ?? []).map((id) => new RegExp(`^${id} +(\\S.*?)  `, 'm').exec(output)?.[1]);
  const members = connected.filter((index) => names.includes(fleet.names[index]));
  const leftZones = leavesZone ? ['a'] : [];

  const persistence = { place: 'redis-cli on each server', lines: output.match(/(?<=`)CONFIG [^`]*/g) ?? [] };
  await fleet.apply([...(database === 'redis' ? [persistence] : []), ...row.instructions]);
  if (database !== 'redis') {
    const after = await bench();
    expect(printedRows(after)[0], `${story}\n${after}`).toMatchObject({ label: 'present', mayBeDown, copies, leavesZone });
  }

  // An ordered list waits for a standby whose link is cut until the server closes its connection.
  const outages = row.name.startsWith('first') ? [[]] : subsetsOf(members, mayBeDown);
  for (const down of outages) {
    cutOnly(fleet, down);
    expect(await isAcknowledged(fleet.write(`without ${down}`), WRITE_MS), `a write without ${down}: ${story}`).toBe(true);
  }

  const losses = [...subsetsOf(members, quorum - 1), ...leftZones.map(inZone)];
  const survivorsOf = (lost: readonly number[]): number[] => members.filter((index) => !lost.includes(index));
  for (const lost of losses) {
    cutOnly(fleet, survivorsOf(lost));
    const write = fleet.write(`only on ${lost}`);
    expect(await isAcknowledged(write, HANGING_MS), `a write that the loss of ${lost} would delete: ${story}`).toBe(false);
    cutOnly(fleet, []);
    await write;
  }

  const lost = pick(prng, losses);
  const waiting = survivorsOf(lost);
  cutOnly(fleet, waiting);
  const last = fleet.write('last');
  while (waiting.length > 0 && !(await isAcknowledged(last, HANGING_MS))) {
    waiting.splice(prng.int(waiting.length), 1);
    cutOnly(fleet, waiting);
  }
  await last;
  for (const replica of lost) await fleet.kill(replica);
  const holders: boolean[] = [];
  for (const replica of survivorsOf(lost).filter((index) => promotable.includes(index)))
    holders.push(await fleet.hasAfterFailover(replica, 'last'));
  expect(holders, `after the loss of ${lost}: ${story}`).toContain(true);
});

test('a standby that replays with a delay is named, and gets no replay time', { timeout: 300_000 }, async (ctx) => {
  requireEngine(ctx, 'postgres');
  const fleet = await postgresFleet(new Prng(1), ['ordinary', 'delayed']);
  const words = ['bench', '--database', fleet.url, '--writes', '20', '--out', `${home.path}/run`];
  const { exitCode, stdout, marked } = await runHere(home, words, { env: fleet.env });
  expect(MEASURED, marked).toContain(exitCode);
  const replayTimes = new Map<unknown, unknown>();
  JSON.parse(readFileSync(`${home.path}/run/summary.json`, 'utf8'), (_, value) => {
    if (value?.lag_ms !== undefined && fleet.names.includes(value.name)) replayTimes.set(value.name, value.replayed_ms);
    return value;
  });
  expect(fleet.names.map((name) => replayTimes.has(name))).toEqual([true, true]);
  expect(replayTimes.get(fleet.names[1])).toBeUndefined();
  expect(stdout.replaceAll(/\s+/g, ' ')).toContain(`or with a delay: ${fleet.names[1]}`);
});
