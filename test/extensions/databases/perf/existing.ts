/**
 * `npm run bench existing [-- --first SEED --count 40 --verbose]`: holds the table of `kvctl bench --database` against reality. For each
 * seed it builds an installation, runs kvctl, applies the printed statements of each row, and measures with another client.
 *
 * A figure is `right` within 15 % or 5 ms. It is `noisy` if it is right only after allowing for the 95 % interval of the difference of two
 * such means, and otherwise `wrong`. That interval comes from the other client alone.
 *
 * Other programs only add time. So after a miss, both sides are measured twice more in turns, and the lowest mean of each side counts.
 * `repeated` is the number of such rows.
 */

import { loadavg } from 'node:os';
import { setTimeout as pause } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { Prng } from '../../../../src/lib/prng.ts';
import { Home } from '../../../cli/kvctl.ts';
import { MISSED_TARGET } from '../../../perf/targets.ts';
import { printedRows } from '../printed-settings.ts';
import { twoWayLink } from '../two-way-link.ts';
import { type Load, timeWrites } from './existing-client.ts';
import {
  type Installation,
  PASSWORDS,
  pick,
  postgresInstallation,
  redisInstallation,
  semiSyncInstallation,
} from './existing-installations.ts';

const { values: options } = parseArgs({
  options: { first: { type: 'string', default: '0' }, count: { type: 'string', default: '40' }, verbose: { type: 'boolean' } },
});

const ENGINES = {
  postgres: postgresInstallation,
  mariadb: semiSyncInstallation.bind(null, 'mariadb'),
  mysql: semiSyncInstallation.bind(null, 'mysql'),
  redis: redisInstallation,
};
const TURNS = ['postgres', 'mariadb', 'redis', 'mysql', 'postgres', 'mariadb', 'postgres'] as const;
const WRITES = 100;
const ROUNDS = 3;
/** Consecutive writes are correlated, so the interval comes from the means of batches, with Student's t for their number. */
const BATCHES = { count: 10, t: 2.26 };

const average = (values: readonly number[]): number => values.reduce((a, b) => a + b) / values.length;

function noiseOf(times: readonly number[]): number {
  const means = [...Map.groupBy(times, (_, index) => Math.floor((index * BATCHES.count) / times.length)).values()].map(average);
  const variance = average(means.map((each) => (each - average(means)) ** 2)) / (means.length - 1);
  return BATCHES.t * Math.sqrt(2 * variance);
}

function randomLoad(prng: Prng, canOverlap: boolean, needsSeparateLoads: boolean): { readonly load: Load; readonly words: string[] } {
  const shape = canOverlap ? pick(prng, ['single', 'single', 'single', 'separate', 'clients', 'rate', 'reads']) : 'single';
  const load: Load = {
    clients: shape === 'clients' ? 4 : 1,
    rate: shape === 'rate' ? 20 : null,
    readShare: shape === 'reads' ? 0.5 : 0,
    keys: pick(prng, [10, 1_000]),
    valueBytes: pick(prng, [16, 16, 4_000]),
  };
  const words = [
    pick(prng, [`--writes ${WRITES}`, `--writes ${WRITES} --warmup 5`, `--writes ${WRITES} --initial-warmup 0`, '--duration 8s']),
    load.rate === null ? `--concurrency ${load.clients}` : `--rate ${load.rate}`,
    `--read-share ${load.readShare} --keys ${load.keys} --value-bytes ${load.valueBytes}`,
    ...(shape !== 'single' && needsSeparateLoads ? ['--separate-loads'] : []),
  ];
  return { load, words: words.join(' ').split(' ') };
}

/** Each writer rests up to 100 ms after a commit. */
function otherWriters(installation: Installation, count: number, prng: Prng): AsyncDisposable {
  let isOver = false;
  const writers = Array.from({ length: count }, async (_, index) => {
    const session = installation.open(installation.port);
    while (!isOver) await session.write(`other-${index}`, `${prng.next()}`).then(() => pause(prng.int(100)));
    session.close();
  });
  return {
    [Symbol.asyncDispose]: async () => {
      isOver = true;
      await Promise.all(writers);
    },
  };
}

/** `missing` is a dash of an installation that is quiet, steady and near. */
const totals = { right: 0, noisy: 0, wrong: 0, dash: 0, missing: 0, repeated: 0 };

interface Round {
  readonly printed: number;
  readonly real: number;
  readonly noise: number;
}

const DASH: Round = { printed: Number.POSITIVE_INFINITY, real: Number.POSITIVE_INFINITY, noise: 0 };

function verdictOf(rounds: readonly Round[], isPlain: boolean): keyof typeof totals {
  const printed = Math.min(...rounds.map((round) => round.printed));
  if (!Number.isFinite(printed)) return isPlain ? 'missing' : 'dash';
  const { real, noise } = rounds.reduce((a, b) => (b.real < a.real ? b : a));
  const excess = Math.abs(printed - real) - Math.max(5, 0.15 * real);
  if (excess <= 0) return 'right';
  return excess > noise ? 'wrong' : 'noisy';
}

async function examine(seed: number): Promise<void> {
  await using cleanup = new AsyncDisposableStack();
  const prng = new Prng(seed).fork('installation');
  const engine = TURNS[seed % TURNS.length] ?? 'postgres';
  const isPlain = seed % 4 === 0;
  const hard = <T>(values: readonly [T, ...T[]]): T => (isPlain ? values[0] : pick(prng, values));
  const delays = Array.from({ length: pick(prng, [2, 2, 3]) }, () => pick(prng, [0, 4, 20, 40, 80]));
  const [stalling, distanceMs, others] = [hard([-1, -1, -1, 0, 1]), hard([0, 0, 0, 0, 30]), hard([0, 4])];
  const installation = await ENGINES[engine]({ prng, cleanup, delays, stalling, distanceMs, isPlain });
  const { load, words } = randomLoad(prng, !isPlain && !installation.isSemiSync, engine !== 'redis');
  if (prng.int(2) === 0) words.push('--zones', ['n1=a', 'n2=a', 'n3=b', 'n4=b'].slice(0, delays.length + 1).join(','));
  const { port } = distanceMs === 0 ? installation : cleanup.use(await twoWayLink(installation.port, distanceMs));
  const links = delays.map((ms, index) => `${ms}${index === stalling ? ' stalling' : ''}`).join(', ');
  console.log(`${seed}: ${engine}, ${installation.description}; links ${links}; kvctl at ${distanceMs} ms; ${others} other writers`);
  console.log(`  ${words.join(' ')}; load average ${loadavg()[0]?.toFixed(1)}`);

  const amongOthers = async <T>(work: () => Promise<T>): Promise<T> => {
    await using _writers = otherWriters(installation, others, prng);
    return await work();
  };
  const home = cleanup.use(new Home());
  const command = ['bench', '--database', installation.urlOf(port), '--wide', ...words];
  const results = new Map<string, Round[]>();
  const isMissed = (rounds: readonly Round[]): boolean => ['wrong', 'missing'].includes(verdictOf(rounds.slice(0, 1), isPlain));
  for (let round = 0; round === 0 || (round < ROUNDS && results.values().some(isMissed)); round++) {
    await installation.apply([]);
    const { stdout, stderr } = await amongOthers(() => home.kvctl(command, { env: PASSWORDS }));
    if (printedRows(stdout).length === 0) throw new Error(`kvctl printed no table:\n${stdout}${stderr}`);
    for (const line of stdout.split('\n')) if (options.verbose || line.startsWith('No latency')) console.log(`  ${line}`);
    for (const { name, mean, instructions } of printedRows(stdout)) {
      const rounds = results.get(name) ?? [];
      if (rounds.length > 0 && !isMissed(rounds)) continue;
      if (mean === '-') {
        results.set(name, [...rounds, DASH]);
        continue;
      }
      await installation.apply(instructions);
      const times = await amongOthers(() => timeWrites(() => installation.open(port), load, WRITES));
      const printed = Number(mean.replace('~', ''));
      results.set(name, [...rounds, { printed, real: average(times), noise: noiseOf(times) }]);
    }
  }
  for (const [name, rounds] of results) {
    const verdict = verdictOf(rounds, isPlain);
    totals[verdict] += 1;
    if (rounds.length > 1) totals.repeated += 1;
    const pairs = rounds.map(({ printed, real, noise }) =>
      Number.isFinite(printed) ? `kvctl ${printed}, real ${real.toFixed(1)} ± ${noise.toFixed(1)}` : '-',
    );
    console.log(`  ${verdict.padEnd(8)}${name.padEnd(18)}${pairs.join('; ')}`);
  }
}

for (let index = 0; index < Number(options.count); index++) await examine(Number(options.first) + index);
console.log(totals);
if (totals.wrong + totals.missing > 0) process.exitCode = MISSED_TARGET;
