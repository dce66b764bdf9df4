/** The topic of stale reads: a row for each step, labelled with its quorum and the other settings that differ. */
import { list } from '../../../lib/text.ts';
import type { RunResult, StalePoint, StaleReads } from '../../analysis/result-schema.ts';
import { staleByQuorumChart, staleFinding, staleLinesChart, staleReadsChart } from '../charts/stale-reads.ts';
import { titledBlocks } from '../document.ts';
import { figure, ms, percent, slug } from '../format.ts';
import { staleTable } from '../run-tables.ts';
import { type ColumnDefinition, type Table, tableOf } from '../table.ts';
import { clusterNote, delayText, describeSettings, differencesOf, faultsText, type Settings, settingColumn } from './settings.ts';
import type { Topic } from './topic.ts';

interface StaleRow {
  readonly reads: StaleReads;
  readonly settings: Settings;
  /** The settings in which it differs from the others, or else its name. */
  readonly label: string;
  /** Its name in a sentence, like `with quorum 2` or `in "healed"`. */
  readonly where: string;
}

/** With more rows, a sentence names only the first and the last one. */
const MAX_NAMED_ROWS = 6;
const TITLE = 'Stale reads: reads at followers that missed an acknowledged write';

export function staleTopic({ stale_reads: all, steps, marks }: RunResult): Topic {
  const settings = all.map(({ name, quorum, followers, delay }): Settings => {
    const beganMs = steps.find(({ step }) => step === name)?.began_ms ?? 0;
    return { faults: faultsText(marks, beganMs), followers: `${followers}`, delay: delayText(delay), quorum: `${quorum}` };
  });
  const differences = differencesOf(settings);
  const labels = settings.map((own) => describeSettings(own, differences));
  const isDistinct = new Set(labels).size === all.length;
  const rows = all.map((reads, i): StaleRow => {
    const label = isDistinct ? (labels[i] as string) : reads.name;
    const where = isDistinct ? `with ${label || `quorum ${reads.quorum}`}` : `in "${label}"`;
    return { reads, settings: settings[i] as Settings, label, where };
  });
  const cluster = clusterNote(settings);
  const times = [...new Set(all.flatMap(({ points }) => points.map(({ after_ms: afterMs }) => afterMs)))].sort((a, b) => a - b);
  const [first] = all as [StaleReads];
  if (all.length === 1 && times.length > 1) {
    return {
      findings: [{ kind: 'stale', sentences: [`${staleFinding(first)}.`] }],
      tables: titledBlocks({ title: TITLE, table: { ...staleTable(first), notes: [`Cluster: ${cluster}.`] } }),
      charts: () => [staleChart(first)],
    };
  }
  const others = differences.filter((name) => name !== 'quorum');
  const columns: readonly ColumnDefinition<StaleRow>[] = [
    ...(isDistinct ? [] : [{ heading: 'step', value: ({ reads }: StaleRow) => reads.name }]),
    ...(all.some(({ nodes }) => nodes) ? [{ heading: 'read at', value: ({ reads }: StaleRow) => placeOf(reads) }] : []),
    ...[...others, 'quorum' as const].map((name) => settingColumn(name, (row: StaleRow) => row.settings[name])),
  ];
  const lineOf = (row: StaleRow): string => (isDistinct ? describeSettings(row.settings, others) : row.label);
  return {
    findings: [{ kind: 'stale', sentences: sentencesOf(rows, times) }],
    tables: titledBlocks({ title: TITLE, table: tableByTime(columns, rows, times, cluster) }).map((block) => ({ ...block, isWhole: true })),
    charts: () => [
      times.length > 1
        ? staleLinesChart(rows, cluster)
        : staleByQuorumChart(
            rows.map((row) => ({ ...row, label: lineOf(row) })),
            cluster,
          ),
    ],
  };
}

export function staleChart(reads: StaleReads): ReturnType<typeof staleReadsChart> {
  return staleReadsChart(`${slug(reads.name)}-stale-reads`, reads);
}

function placeOf({ nodes }: StaleReads): string {
  return nodes === undefined ? 'followers' : list(nodes);
}

function pointAt({ reads }: StaleRow, afterMs: number | undefined): StalePoint | undefined {
  return reads.points.find((point) => point.after_ms === afterMs);
}

/** The first sentence compares the rows at the earliest time. The second one says when no read was stale any more. */
function sentencesOf(rows: readonly StaleRow[], times: readonly number[]): string[] {
  const [place = 'followers', other] = new Set(rows.map(({ reads }) => placeOf(reads)));
  const at = (afterMs: number): string[] => {
    const shares = rows.flatMap((row) => {
      const share = pointAt(row, afterMs)?.share ?? null;
      return share === null ? [] : [`${percent(share)} ${row.where}`];
    });
    if (shares.length === 0) return [];
    const figures = shares.length > MAX_NAMED_ROWS ? `${shares[0]}, and ${shares.at(-1)}` : list(shares);
    const when = `${afterMs === 0 ? 'Right' : ms(afterMs)} after the acknowledgement`;
    return [`${when}, the share of stale reads at ${other === undefined ? place : 'followers'} was ${figures}.`];
  };
  const sentences = [...new Set([...times.slice(0, 1), ...times.slice(-1)])].flatMap(at);
  return sentences.length === 0 ? ['No read at a follower succeeded.'] : sentences;
}

/** Has the counts and the model if there is one time, and else the share at each time. */
function tableByTime(
  labels: readonly ColumnDefinition<StaleRow>[],
  rows: readonly StaleRow[],
  times: readonly number[],
  cluster: string,
): Table {
  const column = (
    heading: string,
    unit: string,
    afterMs: number | undefined,
    textOf: (point: StalePoint) => string | null,
  ): ColumnDefinition<StaleRow> => ({
    heading,
    unit,
    isNumber: true,
    value: (row) => {
      const point = pointAt(row, afterMs);
      return point === undefined ? null : textOf(point);
    },
  });
  const percentage = (share: number | null): string | null => (share === null ? null : figure(share * 100));
  const [only] = times;
  const figures =
    times.length > 1
      ? times.map((afterMs) => column(`${afterMs}`, 'ms', afterMs, ({ share }) => percentage(share)))
      : [
          column('reads', '', only, ({ reads }) => `${reads}`),
          column('stale', '', only, ({ stale }) => `${stale}`),
          column('share', '%', only, ({ share }) => percentage(share)),
          column('model', '%', only, ({ model }) => percentage(model)),
        ];
  const legend =
    times.length > 1
      ? 'Share in %, by the time after the acknowledgement.'
      : `Each read was due ${only ?? 0} ms after the acknowledgement.`;
  return tableOf([...labels, ...figures], rows, [legend, `Cluster: ${cluster}.`]);
}
