/** Sentences about lost writes, outages and failed writes. They say what followed what, and name no cause. */
import { capitalised, count } from '../../../lib/text.ts';
import { reasonsWhere } from '../../analysis/caveats.ts';
import { lostIn, totalOf } from '../../analysis/loads.ts';
import type { Outage, Timeline } from '../../analysis/result-schema.ts';
import { msRange } from '../format.ts';
import { type ComparedLoads, type LabelledLoad, nameEvents } from './labels.ts';
import { hasFaults } from './settings.ts';
import type { Finding } from './topic.ts';

/** The table has the other outages. */
const MAX_OUTAGE_SENTENCES = 3;

/** Returns the findings in the order of their importance; none if all writes succeeded as planned. */
export function failureFindings(compared: ComparedLoads): Finding[] {
  const { loads } = compared;
  const lost = lostSentences(compared);
  const failed = [...outageSentences(compared), ...failedSentences(compared)];
  const late = loads.flatMap(({ rows: [row] }) => reasonsWhere(row, ({ code }) => code === 'late_fault')).slice(0, 1);
  const hasNewLeader = loads.some(({ row }) => (row.leaders?.length ?? 0) > 1);
  const isNoneLost = hasNewLeader && loads.every((load) => load.timeline === undefined || lostIn(load) === 0);
  const findings: readonly Finding[] = [
    { kind: 'lost', sentences: lost },
    { kind: 'failed', sentences: failed.length > 0 && isNoneLost ? [...failed, 'No acknowledged write was found to be lost.'] : failed },
    { kind: 'late', sentences: late.map((reason) => `${capitalised(reason)}.`) },
  ];
  return findings.filter(({ sentences }) => sentences.length > 0);
}

/** Returns the remarks that follow all other findings: that no write failed although something disturbed the loads, and late actions. */
export function closingFindings(compared: ComparedLoads): Finding[] {
  const { loads } = compared;
  const rows = loads.flatMap((load) => load.rows);
  const isDisturbed = loads.some(({ timeline, settings }) => timeline !== undefined || hasFaults(settings) || Number(settings.loss) > 0);
  const isSuccess = totalOf(rows, 'fails') === 0 && totalOf(rows, 'requests') > 0;
  const where = compared.hasAllLoads ? '' : compared.where(loads);
  const sentences = [...(isDisturbed && isSuccess ? [`No write failed${where}.`] : []), ...unfinishedSentences(compared)];
  return sentences.length === 0 ? [] : [{ kind: 'figure', sentences }];
}

/** An action that was still in progress when a load ended does not show its effect. */
function unfinishedSentences(compared: ComparedLoads): string[] {
  const unfinished = compared.loads.flatMap((load) => {
    const { phases = [], ended_ms: endedMs = 0 } = load.timeline ?? {};
    const phase = phases.find(({ from_ms: fromMs, done_ms: doneMs }) => fromMs < endedMs && doneMs > endedMs);
    return phase === undefined ? [] : [{ load, action: nameEvents(phase.events) }];
  });
  return [...Map.groupBy(unfinished, ({ action }) => action)].map(
    ([action, own]) => `The load ended${compared.where(own.map(({ load }) => load))} before ${action} had finished: use a longer load.`,
  );
}

function lostSentences(compared: ComparedLoads): string[] {
  const losing = compared.loads.filter((load) => (lostIn(load) ?? 0) > 0);
  if (losing.length === 0) return [];
  const lost = losing.reduce((sum, load) => sum + (lostIn(load) ?? 0), 0);
  const keeping = compared.loads.filter((load) => lostIn(load) === 0);
  const others = keeping.length === 0 ? '' : `, and none${compared.where(keeping)}`;
  return [`At least ${count(lost, 'acknowledged write')} ${lost === 1 ? 'was' : 'were'} lost${compared.where(losing)}${others}.`];
}

/** Outages that began and ended after the same events share a sentence. */
function outageSentences(compared: ComparedLoads): string[] {
  const outages = compared.loads.flatMap((load) =>
    (load.timeline?.outages ?? []).map((outage) => ({ load, outage, ...wordsOf(load, outage) })),
  );
  const inOrder = outages.toSorted((a, b) => a.outage.began_in - b.outage.began_in || b.outage.ms - a.outage.ms);
  const groups = [...Map.groupBy(inOrder, ({ began, ended }) => `${began}${ended}`).values()];
  const sentences = groups.map((own) => {
    const { began, ended, outage } = own[0] as (typeof own)[number];
    const duration = outage.ended_in === null ? '' : ` for ${msRange(own.map((each) => each.outage.ms))}`;
    return `Writes stopped${duration}${compared.where(compared.loads.filter((load) => own.some((each) => each.load === load)))} ${began}${ended}.`;
  });
  const more = groups.slice(MAX_OUTAGE_SENTENCES).flat().length;
  return [...sentences.slice(0, MAX_OUTAGE_SENTENCES), ...(more === 0 ? [] : [`The table shows ${count(more, 'more outage')}.`])];
}

function wordsOf({ timeline }: LabelledLoad, { began_in: first, ended_in: last }: Outage): { began: string; ended: string } {
  const after = (index: number): string => `after ${nameEvents((timeline as Timeline).phases[index]?.events ?? [])}`;
  const began = first === 0 ? 'before the first action' : after(first);
  if (last === null) return { began, ended: ', and had not continued when the load ended' };
  return { began, ended: last > first ? `, and continued ${after(last)}` : '' };
}

function failedSentences(compared: ComparedLoads): string[] {
  const { failing = [], passing = [] } = Object.groupBy(compared.loads, ({ rows }) => (totalOf(rows, 'fails') > 0 ? 'failing' : 'passing'));
  if (failing.length === 0) return [];
  const rows = failing.flatMap((load) => load.rows);
  const [failed, writes] = [totalOf(rows, 'fails'), totalOf(rows, 'requests')];
  const share = failed === writes && writes > 1 ? `All ${writes} writes` : `${failed} of ${count(writes, 'write')}`;
  const written = passing.filter((load) => totalOf(load.rows, 'requests') > 0);
  return [`${share} failed${compared.where(failing)}.`, ...(written.length === 0 ? [] : [`No write failed${compared.where(written)}.`])];
}
