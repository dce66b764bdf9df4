/** Random scenarios that lose writes, on each database. With KVCTL_TEST_ALL_SEEDS=1, each has 30 promotions under load instead of 5. */
import { expect, test } from 'vitest';
import { checkLosses } from '../../../../e2e/processes/random-scenarios/check-losses.ts';
import { runWatched } from '../../../../e2e/processes/random-scenarios/run-watched.ts';
import { requireEngine } from '../../../../support/require.ts';
import { FIRST_SEED, fewOrAll, selectedSeeds } from '../../../../support/seeds.ts';
import { drawPromotions } from './random-promotions.ts';
import { primaryOf, WRITE_HISTORIES } from './write-history.ts';

const ENGINES = ['postgres', 'mariadb', 'redis', 'etcd'] as const;
const CASES = ENGINES.flatMap((engine) => selectedSeeds([2, 1]).map((seed) => ({ engine, seed })));

test.for(CASES)(
  'random scenario $seed on $engine names the writes that it has lost',
  { timeout: 300_000 },
  async ({ engine, seed }, context) => {
    requireEngine(context, engine);
    await context.annotate(await checkLosses(seed, engine));
  },
);

const PROMOTIONS = fewOrAll(5, 30);

test.for(['postgres', 'mariadb', 'redis'] as const)(
  'each random promotion of %s under load has the count of lost writes that the history of the database shows',
  { timeout: PROMOTIONS * 60_000 },
  async (engine, context) => {
    requireEngine(context, engine);
    const history = WRITE_HISTORIES[engine];
    /** For each load, how many of its writes the history lacks. */
    const lostByLoad: number[] = [];
    let overwrittenLosses = 0;
    let hasHistoryBegun = false;

    const scenario = await drawPromotions(FIRST_SEED, engine, PROMOTIONS);
    const { steps, result, text } = await runWatched(scenario, FIRST_SEED, async ({ step, cluster }) => {
      // The first step only sets the quorum.
      if (!hasHistoryBegun) await history.begin(primaryOf(cluster));
      hasHistoryBegun = true;
      return step.kind === 'measure' ? history.read(primaryOf(cluster)) : null;
    });
    for (const { writes, seen: applied } of steps) {
      if (applied === null) continue;
      const lost = writes.filter(({ key, version }) => !applied.has(`${key} ${version}`));
      lostByLoad.push(lost.length);
      const lastEpochByKey = new Map(writes.map(({ key, version }) => [key, Number.parseInt(version, 10)]));
      overwrittenLosses += lost.filter(({ key, version }) => lastEpochByKey.get(key) !== Number.parseInt(version, 10)).length;
    }

    const counts = result.sweeps.flatMap(({ results }) => results.flatMap((row) => row.lost_writes ?? []));
    const expected = lostByLoad.map((lost) => ({ own: { lost, is_exact: true }, later: { lost: 0, is_exact: true } }));
    expect(lostByLoad).toHaveLength(PROMOTIONS);
    expect(counts, text).toMatchObject(expected);
    expect(result.lost_writes).toMatchObject({ lost: lostByLoad.reduce((sum, lost) => sum + lost), is_exact: true });
    expect(overwrittenLosses, 'only a snapshot shows these').toBeGreaterThan(0);
    await context.annotate(`lost ${lostByLoad.join(', ')} of ${result.lost_writes?.acknowledged}; ${overwrittenLosses} were overwritten`);
  },
);
