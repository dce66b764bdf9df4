import { expect, test } from 'vitest';
import { LAB_LOAD } from '../../../../../src/bench/plan/load.ts';
import { type ExternalDatabase, timed } from '../../../../../src/extensions/databases/existing/existing.ts';
import { type DatabaseStep, planDatabase } from '../../../../../src/extensions/databases/existing/testbed/plan.ts';
import { forecastRow, summarizeDatabaseRow } from '../../../../../src/extensions/databases/existing/testbed/rows.ts';

const database = { found: { engine: 'postgres', replicas: [{ id: 'n2', name: 'far' }] }, stages: new Map() } as unknown as ExternalDatabase;

test.for([
  { quorum: 0, othersBusy: 0.95, caveats: [{ code: 'machine_busy' }] },
  { quorum: 0, othersBusy: 0.5, caveats: [] },
  { quorum: 0, othersBusy: null, caveats: [] },
  { quorum: 1, othersBusy: 0.95, caveats: [] },
])('a busy machine marks only a row that it can inflate: quorum $quorum, others $othersBusy', async ({ quorum, othersBusy, caveats }) => {
  const write = { quorum: 0, index: 0, phase: 'load', op: 'put', key: 'k', version: '1.1', intendedMs: 0, startMs: 0, endMs: 18 } as const;
  const observed = [{ sample: { ...(await timed(async () => ({}))), ...write }, lags: new Map([['n2', 200]]) }];
  const { steps } = planDatabase({ found: database.found, rows: [{ quorum, method: 'single' }], levels: [], load: LAB_LOAD, seed: 1 });
  const data = forecastRow(database.found, observed, quorum);
  expect(
    summarizeDatabaseRow(steps[0] as DatabaseStep, data, { database, observed, beganMs: 0, longestStallMs: 0, othersBusy }).caveats,
  ).toEqual(caveats);
});
