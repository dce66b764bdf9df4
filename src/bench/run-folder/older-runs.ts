/**
 * Upgrades the `summary.json` of any release to today's, when it is read. Older releases kept some facts only within names and sentences,
 * or in their plan. The patterns here describe those files, so they do not change with the wording of this version.
 */
import { z } from 'zod';
import { descriptorOf, traitsOf } from '../../databases/traits.ts';
import type { Document } from '../../lib/document.ts';
import { survivedFailures } from '../../lib/majority.ts';
import { withLoads } from '../analysis/loads.ts';
import { placementOf } from '../analysis/quorums/add-tradeoffs.ts';
import type { Placement } from '../analysis/quorums/advice.ts';
import { withRecommendation } from '../analysis/quorums/quorum-tradeoffs.ts';
import type { Caveat } from '../analysis/rows/caveats.ts';
import { followersOf } from '../analysis/rows/row-values.ts';
import { staleReadsSchema } from '../analysis/schemas/kind-schemas.ts';
import {
  type BenchResult,
  type LoadFacts,
  type Mark,
  type QuorumTradeoffs,
  type RunResult,
  runSchema,
} from '../analysis/schemas/result-schema.ts';
import { sweepSchema } from '../analysis/schemas/sweep-schema.ts';
import { inferConditions } from './older-conditions.ts';

const storedRow = sweepSchema.shape.results.element.partial({ value: true, load: true, conditions: true });
const storedSweep = sweepSchema.partial({ step: true, is_split: true }).extend({ results: z.array(storedRow) });
const storedReads = staleReadsSchema.partial({ step: true });
/** Today's schema, in which the fields that `upgradeRun` adds may be absent. */
export const storedRunSchema = runSchema.extend({ sweeps: z.array(storedSweep), stale_reads: z.array(storedReads) });

type StoredRun = Document<z.infer<typeof storedRunSchema>>;
type StoredSweep = StoredRun['sweeps'][number];
type StoredSweepRow = StoredSweep['results'][number];

const timedAction = z.object({ atMs: z.number(), action: z.object({ kind: z.string(), nodes: z.string().default('') }) });
const planSchema = z.object({ steps: z.array(z.object({ step: z.string(), during: z.array(timedAction).default([]) })) });
const clusterWithoutFsync = z.object({ spec: z.object({ fsync: z.literal(false) }) });
/** The oldest plans call their testbed `target`. */
const planWithoutFsync = z.union([z.object({ testbed: clusterWithoutFsync }), z.object({ target: clusterWithoutFsync })]);
/** The actions of `during`, by the name of their load. */
type PlannedActions = ReadonlyMap<string, readonly z.infer<typeof timedAction>[]>;

const ENGINE_TITLE = /^(?:kvctl|PostgreSQL|MariaDB|Redis)$/;

/** Keeps what the run has recorded itself. `spec` is the content of its `spec.json`, which may be missing or damaged. */
export function upgradeRun(stored: StoredRun, spec: unknown = null): RunResult {
  const plannedSteps = planSchema.safeParse(spec).data?.steps ?? [];
  const actions = new Map(plannedSteps.map(({ step, during }) => [step, during]));
  const sweeps = stored.sweeps.map((sweep) => upgradeSweep(sweep, stored, actions));
  const staleReads = stored.stale_reads.map((reads) => ({ ...reads, step: reads.step ?? reads.name.replace(/ quorum=\d+$/, '') }));
  // `bench` with several engines is stored like a scenario, with one sweep for each engine. Older runs show that only in these names.
  const comparesEngines = stored.kind === 'run' && sweeps.length > 1 && sweeps.every(({ name }) => ENGINE_TITLE.test(name));
  const durability = upgradeDurability(stored.durability, spec);
  const upgraded = { ...stored, ...(comparesEngines && { compares_engines: true }), durability, sweeps, stale_reads: staleReads };
  const datedMarks = marksWithBeginnings(upgraded, actions);
  return { ...upgraded, marks: datedMarks.map(withOperands) };
}

/** Older releases recorded only in the plan that the nodes skipped fsync. */
function upgradeDurability(stored: StoredRun['durability'], spec: unknown): RunResult['durability'] {
  if (stored === null || !planWithoutFsync.safeParse(spec).success) return stored;
  return { ...stored, cluster: { ...stored.cluster, fsync: false } };
}

function upgradeSweep(stored: StoredSweep, run: StoredRun, actions: PlannedActions): BenchResult {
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
    // Today, `caveats` has a code for each sentence of `reasons`. An older row lacks codes, so they are parsed from its sentences.
    caveats: row.caveats.length === row.reasons.length ? row.caveats : row.reasons.map(parseCaveat),
  }));
  const upgraded = { ...stored, step: stored.step ?? step, is_split: stored.is_split ?? isSplit, results };
  // A user's own program gets no advice, because its rules are not known.
  if (stored.answer === undefined || run.lab !== undefined) return upgraded;
  return { ...upgraded, answer: upgradeAnswer(stored.answer, upgraded, placementOf(upgraded, run.database)) };
}

/** `answer` is what each quorum of a sweep costs and protects. Adds the rules of the store, the recommendation, and a database's advice. */
function upgradeAnswer(stored: QuorumTradeoffs, { results, cluster }: BenchResult, placement: Placement): QuorumTradeoffs {
  const store = stored.store ?? cluster.store;
  // `successor` is `any` if the store can promote a follower without a majority.
  const { successor, withoutQuorum } = traitsOf(store);
  // `without_quorum` says what happens to a write that misses its quorum. It is absent if such a write simply fails.
  const rules = withoutQuorum === 'fails' ? {} : { without_quorum: withoutQuorum };
  const answer = { ...stored, store, elects_by_majority: successor !== 'any', ...rules };
  const isDatabase = descriptorOf(store) !== null;
  const lacksAdvice = isDatabase && answer.advice === undefined;
  // `recommended` is null if a run has found nothing to recommend. It is absent only in older runs, whose quorums are completed below.
  if (answer.recommended !== undefined) return lacksAdvice ? withRecommendation(answer, placement) : answer;

  const quorums = answer.quorums.map((tradeoff) => {
    const row = results.find(({ quorum }) => quorum === tradeoff.quorum);
    const survives = survivedFailures(tradeoff.quorum, answer.followers, answer.elects_by_majority);
    return { ...tradeoff, ms: row?.avg_latency_ms ?? null, is_doubted: row?.verdict !== 'ok', survives };
  });
  return withRecommendation({ ...answer, quorums }, placement);
}

function sweptValue({ row, quorum }: StoredSweepRow, index: number, { parameter, values }: StoredSweep['sweep']): string {
  if (parameter === 'quorum') return `${quorum}`;
  return values.find((value) => row.endsWith(`${parameter}=${value}`)) ?? values[index] ?? row;
}

function inferLoad(name: string, row: StoredSweepRow, { parity }: StoredRun, actions: PlannedActions): LoadFacts {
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
function marksWithBeginnings(result: RunResult, actions: PlannedActions): Mark[] {
  // Maps the time at which an action finished to the time at which it began. All marks of one action have that end as their `at_ms`.
  const beginnings = new Map<number, number>();
  for (const { name, rows } of withLoads(result).loads) {
    const endedMs = result.steps.find(({ step }) => step === name)?.ended_ms ?? 0;
    for (const { atMs, action } of actions.get(name) ?? []) {
      const beganMs = rows[0].began_ms + atMs;
      // The mark of an action is the first one of its kind and nodes that lies between its planned beginning and the end of the step.
      // A mark that already belongs to another action is skipped.
      const undated = result.marks.filter((mark) => mark.at_ms >= beganMs && mark.at_ms <= endedMs && !beginnings.has(mark.at_ms));
      const markOfAction = undated.find(({ kind, text }) => kind === action.kind && text.includes(action.nodes));
      if (markOfAction !== undefined) beginnings.set(markOfAction.at_ms, beganMs);
    }
  }
  return result.marks.map((mark) => {
    const beganMs = mark.began_ms ?? beginnings.get(mark.at_ms);
    return beganMs === undefined ? mark : { ...mark, began_ms: beganMs };
  });
}

/** Older releases stored only the sentence that says why a mean is not reliable. */
function parseCaveat(text: string): Caveat {
  if (text.startsWith('the mean is far above the curve that fits')) return { code: 'above_curve' };
  const [, time, unit, action] = /^the load had ended ([\d.]+) (ms|s) before "([^"]*)"/.exec(text) ?? [];
  if (action === undefined) return { code: 'recorded', text };
  return { code: 'late_fault', action, late_ms: Number(time) * (unit === 's' ? 1000 : 1) };
}

/** Older releases stored only the text of an action, such as `quorum 3 → 1`. Fields that the mark has already are kept. */
function withOperands(mark: Mark): Mark {
  const { kind, text } = mark;
  const [, quorum] = /^quorum (?:\d+ → )?(\d+)/.exec(text) ?? [];
  if (quorum !== undefined) return { quorum: Number(quorum), ...mark };
  if (kind === 'partition') return { groups: text.replace(/^partition /, '').split(' | '), ...mark };
  if (kind !== 'slow-disk') return mark;

  const slowdown = text.split(' by ').at(-1) ?? '';
  return { by: slowdown.replace(/ ms$/, ''), ...mark };
}
