/**
 * Migrates a run of format 3 to today's format, in memory. Its folder is never changed.
 *
 * Older releases kept some facts only within names and sentences, or in their plan. The patterns here describe those files, so they do not
 * change with the wording of this version. What a release did not measure stays absent.
 */
import { z } from 'zod';
import type { Sample } from '../../../store/client/sample.ts';
import { withLoads } from '../../analysis/loads.ts';
import { withQuorumsInForce } from '../../analysis/quorums/quorum-in-force.ts';
import type { Caveat } from '../../analysis/rows/caveats.ts';
import { judgeRow } from '../../analysis/rows/row-reliability.ts';
import { followersOf, toleratedOutagesIn } from '../../analysis/rows/row-values.ts';
import type { BenchResult, LoadFacts, RunEvent, RunResult } from '../../analysis/schemas/result-schema.ts';
import { migrateDatabase, migrateTradeoffs } from './advice.ts';
import { inferConditions } from './conditions.ts';
import type { StoredRow, StoredRun, StoredSweep } from './format-3.ts';

const timedAction = z.object({ atMs: z.number(), action: z.object({ kind: z.string(), nodes: z.string().default('') }) });
const planSchema = z.object({ steps: z.array(z.object({ step: z.string(), during: z.array(timedAction).default([]) })) });
const clusterWithoutFsync = z.object({ spec: z.object({ fsync: z.literal(false) }) });
/** The oldest plans call their testbed `target`. */
const planWithoutFsync = z.union([z.object({ testbed: clusterWithoutFsync }), z.object({ target: clusterWithoutFsync })]);
/** The actions of `during`, by the name of their load. */
type PlannedActions = ReadonlyMap<string, readonly z.infer<typeof timedAction>[]>;

const ENGINE_TITLE = /^(?:kvctl|PostgreSQL|MariaDB|Redis)$/;

/** Keeps what the run has recorded itself. `spec` is the content of its `spec.json`, which may be missing or damaged. */
export function migrateSummary(summary: StoredRun, spec: unknown = null): RunResult {
  const stored = { ...summary, ...(summary.database && { database: migrateDatabase(summary.database, summary.sweeps[0]) }) };
  const plannedSteps = planSchema.safeParse(spec).data?.steps ?? [];
  const actions = new Map(plannedSteps.map(({ step, during }) => [step, during]));
  const sweeps = stored.sweeps.map((sweep) => migrateSweep(sweep, stored, actions));
  const staleReads = stored.stale_reads.map((reads) => ({ ...reads, step: reads.step ?? reads.name.replace(/ quorum=\d+$/, '') }));
  // `bench` with several engines is stored like a scenario, with one sweep for each engine. Older runs show that only in these names.
  const comparesEngines = stored.kind === 'run' && sweeps.length > 1 && sweeps.every(({ name }) => ENGINE_TITLE.test(name));
  const durability = migrateDurability(stored.durability, spec);
  const migrated = { ...stored, ...(comparesEngines && { compares_engines: true }), durability, sweeps, stale_reads: staleReads };
  const datedEvents = eventsWithBeginnings(migrated, actions);
  return { ...migrated, marks: datedEvents.map(withOperands) };
}

/** Older releases stored the first quorum of a load in all its requests, even if the scenario changed it meanwhile. */
export function migrateSamples<Each extends Sample>(
  samples: ReadonlyMap<string, readonly Each[]>,
  result: RunResult,
): ReadonlyMap<string, readonly Each[]> {
  const migrated = new Map(samples);
  for (const { rows } of withLoads(result).loads) {
    const eventsOfLoad = result.marks.filter((event) => event.at_ms >= rows[0].began_ms);
    for (const { row, began_ms: beganMs } of rows) {
      // A change in an earlier segment of a split load is in force from the beginning of this row.
      const events = eventsOfLoad.map((event) => ({ ...event, at_ms: Math.max(event.at_ms, beganMs) }));
      const ofRow = samples.get(row);
      if (ofRow !== undefined) migrated.set(row, withQuorumsInForce(ofRow, beganMs, events));
    }
  }
  return migrated;
}

/** Older releases recorded only in the plan that the nodes skipped fsync. */
function migrateDurability(stored: StoredRun['durability'], spec: unknown): RunResult['durability'] {
  if (stored === null || !planWithoutFsync.safeParse(spec).success) return stored;
  return { ...stored, cluster: { ...stored.cluster, fsync: false } };
}

function migrateSweep(stored: StoredSweep, run: StoredRun, actions: PlannedActions): BenchResult {
  const { answer, ...fields } = stored;
  const { name, sweep } = stored;
  // The rows of a split load are its segments, which are swept by the time `from` which they begin.
  const isSplit = sweep.parameter === 'from';
  // The fixed values follow the name of the step, as in `crash delay=50`.
  const step = sweep.fixed === undefined ? name : name.replace(/ .*/, '');
  const valued = stored.results.map((row, index) => ({ ...row, value: row.value ?? sweptValue(row, index, sweep) }));
  const results = valued.map((row) => ({
    ...row,
    conditions: row.conditions ?? inferConditions(row, stored, run),
    load: row.load ?? inferLoad(isSplit ? name : row.row, row, run, actions),
    may_be_away: row.may_be_away ?? toleratedOutagesIn(row),
    caveats: row.caveats.length === row.reasons.length ? row.caveats : inferCaveats(row),
  }));
  const migrated = { ...fields, step: stored.step ?? step, is_split: stored.is_split ?? isSplit, results };
  return answer === undefined ? migrated : { ...migrated, answer: migrateTradeoffs(answer, migrated, run.database) };
}

function sweptValue({ row, quorum }: StoredRow, index: number, { parameter, values }: StoredSweep['sweep']): string {
  if (parameter === 'quorum') return `${quorum}`;
  return values.find((value) => row.endsWith(`${parameter}=${value}`)) ?? values[index] ?? row;
}

function inferLoad(name: string, row: StoredRow, { parity }: StoredRun, actions: PlannedActions): LoadFacts {
  // Without the plan, the row must show whether the load had actions. A row lists its leaders only after actions or after an unplanned
  // change of the leader, and the unplanned change has a caveat.
  const suggestsActions = row.leaders !== undefined && !row.caveats.some(({ code }) => code === 'leader_changed');
  const planned = actions.get(name);
  const compared = parity.find(({ step, moment }) => step === name && moment === 'last ack')?.rows ?? [];
  return {
    name,
    has_actions: planned === undefined ? suggestsActions : planned.length > 0,
    has_new_leader: (row.leaders?.length ?? 0) > 1,
    // If the leader did not respond, the comparison has a single row, which is about the leader. A cluster with one follower also has a
    // single row, so there the node of the row decides.
    ended_without_leader: compared.length === 1 && (followersOf(row) > 1 || compared[0]?.node === row.leaders?.at(-1)),
  };
}

/** Older releases recorded only when an action had finished. Their plan says when it began. */
function eventsWithBeginnings(result: RunResult, actions: PlannedActions): RunEvent[] {
  // Maps the time at which an action finished to the time at which it began. All events of one action have that end as their `at_ms`.
  const beginnings = new Map<number, number>();
  for (const { name, rows } of withLoads(result).loads) {
    const endedMs = result.steps.find(({ step }) => step === name)?.ended_ms ?? 0;
    for (const { atMs, action } of actions.get(name) ?? []) {
      const beganMs = rows[0].began_ms + atMs;
      // The event of an action is the first one of its kind and nodes that lies between its planned beginning and the end of the step.
      // An event that already belongs to another action is skipped.
      const undated = result.marks.filter((event) => event.at_ms >= beganMs && event.at_ms <= endedMs && !beginnings.has(event.at_ms));
      const eventOfAction = undated.find(({ kind, text }) => kind === action.kind && text.includes(action.nodes));
      if (eventOfAction !== undefined) beginnings.set(eventOfAction.at_ms, beganMs);
    }
  }
  return result.marks.map((event) => {
    const beganMs = event.began_ms ?? beginnings.get(event.at_ms);
    return beganMs === undefined ? event : { ...event, began_ms: beganMs };
  });
}

/**
 * Returns a code for each of the `reasons` why a mean is not reliable, of which older releases stored only the sentences. Judging the row
 * again finds the codes that follow from its values. If it finds another number of them, the sentences keep the code `recorded`.
 */
function inferCaveats(row: StoredRow): Caveat[] {
  const parsed = row.reasons.map(parseCaveat);
  const uncoded = parsed.filter(({ code }) => code === 'recorded');
  const { caveats } = judgeRow(row);
  // These releases named a busy machine in fewer cases.
  const found = caveats.length > uncoded.length ? caveats.filter(({ code }) => code !== 'machine_busy') : caveats;
  return found.length === uncoded.length ? parsed.map((caveat) => found[uncoded.indexOf(caveat)] ?? caveat) : parsed;
}

function parseCaveat(text: string): Caveat {
  if (text.startsWith('the mean is far above the curve that fits')) return { code: 'above_curve' };
  const [, time, unit, action] = /^the load had ended ([\d.]+) (ms|s) before "([^"]*)"/.exec(text) ?? [];
  if (action === undefined) return { code: 'recorded', text };
  return { code: 'late_fault', action, late_ms: Number(time) * (unit === 's' ? 1000 : 1) };
}

/** Older releases stored only the text of an action, such as `quorum 3 → 1`. Fields that the event has already are kept. */
function withOperands(event: RunEvent): RunEvent {
  const { kind, text } = event;
  const [, quorum] = /^quorum (?:\d+ → )?(\d+)/.exec(text) ?? [];
  if (quorum !== undefined) return { quorum: Number(quorum), ...event };
  if (kind === 'partition') return { groups: text.replace(/^partition /, '').split(' | '), ...event };
  if (kind !== 'slow-disk') return event;

  const slowdown = text.split(' by ').at(-1) ?? '';
  return { by: slowdown.replace(/ ms$/, ''), ...event };
}
