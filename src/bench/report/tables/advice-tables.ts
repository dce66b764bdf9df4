/**
 * The evaluated settings of a database as a table, and the lines that set them.
 *
 * An `Evaluation` is a setting with what it costs and protects. The `Advice` has the `present` setting of the server, all possible ones
 * (`candidates`), and the recommended one (`chosen`). Its `topology` describes the servers: it is `observed` on an existing database, and
 * otherwise `given` by options.
 */

import { count, list } from '../../../lib/text.ts';
import type { MeasuredStore } from '../../../store/api/store.ts';
import { isSameSetting, type Loss, lossesOf } from '../../../traits/advice/compare.ts';
import { awaitedCount, leavesZone } from '../../../traits/advice/evaluate.ts';
import type { Advice, ConfigLine, Evaluation, Topology } from '../../../traits/advice/topology.ts';
import { descriptorOf, traitsOf } from '../../../traits/traits.ts';
import type { QuorumTradeoffs } from '../../analysis/schemas/result-schema.ts';
import { decimalsFor } from '../format.ts';
import { type ColumnDefinition, type Table, tableOf } from './table.ts';

/**
 * Returns true if the settings have a table of their own. Otherwise each quorum has one setting, which waits for any of the followers,
 * and the latency table shows what it protects.
 */
export function hasSettingsTable({ advice, source }: QuorumTradeoffs): boolean {
  if (advice === undefined) return false;
  const isFromDelaysAlone = source === 'model';
  const isExistingDatabase = advice.topology.source === 'observed';
  const hasZones = advice.topology.primary.zone !== undefined;
  return isFromDelaysAlone || isExistingDatabase || hasZones;
}

/** A longer list would not let the table fit 80 columns. */
const MOST_LISTED = 5;

function awaitedText({ setting }: Evaluation): string {
  // An ordered setting waits for the first connected replicas of its list, and not for the fastest.
  const { quorum, replicas, is_ordered: isOrdered } = setting;
  if (awaitedCount(setting) === 0) return 'none';
  // The replicas are numbered from n2. A long list without a gap is shortened, as in `n2…n9`.
  const isRange = replicas.length > MOST_LISTED && replicas.every((id, index) => id === `n${index + 2}`);
  const ids = isRange ? `n2…${replicas.at(-1)}` : replicas.join(',');
  return `${isOrdered && quorum < replicas.length ? 'first ' : ''}${quorum} of ${ids || 'none'}`;
}

/** Returns the candidates that differ from the present setting. */
function alternativeSettings({ present, candidates }: Advice): readonly Evaluation[] {
  const isPresent = ({ setting }: Evaluation): boolean => {
    if (present === null) return false;

    const neitherWaits = awaitedCount(setting) === 0 && awaitedCount(present.setting) === 0;
    return neitherWaits || isSameSetting(setting, present.setting);
  };
  return candidates.filter((candidate) => !isPresent(candidate));
}

export const ESTIMATE_MARK = '~';

/** Returns the present setting, and then all others; null if none was evaluated. An existing database gets no recommendation. */
export function candidatesTable(advice: Advice, store: MeasuredStore): Table | null {
  if (advice.candidates.length === 0) return null;
  const { present, chosen, topology } = advice;
  const isExisting = topology.source === 'observed';
  const isChosen = ({ setting }: Evaluation): boolean => !isExisting && chosen !== null && isSameSetting(setting, chosen.setting);
  const rows = [...(present === null ? [] : [present]), ...alternativeSettings(advice)];
  const remarkCell = (row: Evaluation): string => {
    if (row === present) return 'present';
    if (row.times_out) return 'times out';
    if (isChosen(row)) return 'recommended';
    const losses = lossTexts(row, topology);
    return losses.length === 0 ? '' : `gives up ${losses.join(', ')}`;
  };
  const decimals = decimalsFor(Math.max(0, ...rows.map(({ ms }) => ms ?? 0)));
  const meanCell = ({ ms, is_estimated: isEstimated }: Evaluation): string | null =>
    ms === null ? null : `${isExisting && isEstimated ? ESTIMATE_MARK : ''}${ms.toFixed(decimals)}`;
  const columns: ColumnDefinition<Evaluation>[] = [
    { heading: 'waits for', value: awaitedText },
    { heading: 'mean', unit: 'ms', wrapAt: 4, isNumber: true, value: meanCell },
    // A narrow terminal leaves out only the copies, because they follow from the quorum.
    // The cell is empty if commits hang, which they do if they wait for more replicas than can acknowledge them.
    { heading: 'copies', isNumber: true, priority: 'high', value: ({ copies, commits_hang: hangs }) => (hangs ? null : `${copies}`) },
    { heading: 'may be down', wrapAt: 6, isNumber: true, value: ({ may_be_down: mayBeDown }) => `${mayBeDown}` },
  ];
  if (topology.primary.zone !== undefined) columns.push(outsideZoneColumn(topology));
  if (rows.some((row) => remarkCell(row) !== '')) columns.push({ heading: 'setting', isBrief: true, value: remarkCell });
  const hasEstimate = rows.some((row) => meanCell(row)?.startsWith(ESTIMATE_MARK));
  const notes = hasEstimate ? [estimateNote(store)] : [];
  notes.push(...unknownNotes(rows), ...settingNotes(advice));
  if (isExisting && settingChanges(advice, store).length > 0) notes.push('The report and `--wide` show the statements for each row.');
  return { ...tableOf(columns, rows, notes), chosenRow: rows.findIndex((row) => row === present || isChosen(row)) };
}

/** Shows whether an acknowledged commit has a copy outside the zone of the primary. */
function outsideZoneColumn(topology: Topology): ColumnDefinition<Evaluation> {
  return {
    heading: `copy outside zone ${topology.primary.zone}`,
    wrapAt: 7,
    // `leavesZone` ignores `synchronous_commit`. At the level `local`, a commit waits for no replica, and so has only one copy.
    value: ({ setting, copies }) => (copies > 1 && leavesZone(setting, topology) ? 'yes' : 'no'),
  };
}

export function estimateNote(store: MeasuredStore): string {
  const common = `${ESTIMATE_MARK} marks an estimate. It assumes that links and other clients behave as in this run, and that writers do not share rows.`;
  const assumption = descriptorOf(store)?.report.assumption;
  return assumption == null ? common : `${common} ${assumption}`;
}

function unknownNotes(rows: readonly Evaluation[]): readonly string[] {
  return [...Map.groupBy(rows, (row) => row.unknown_because)].flatMap(([reason, group]) =>
    reason === undefined ? [] : `No latency for ${list(group.map((row) => `"${awaitedText(row)}"`))}, because ${reason}.`,
  );
}

/**
 * Returns what a setting gives up compared with the present one, like `1 copy` or `a zone`. A loss that follows from another one is left
 * out.
 */
function lossTexts({ setting }: Evaluation, topology: Topology): readonly string[] {
  const losses = lossesOf(setting, topology);
  const hasFewerCopies = losses.some(({ kind }) => kind === 'copies');
  const waitsForNone = setting.quorum === 0;
  const textsOf = (loss: Loss): readonly string[] => {
    switch (loss.kind) {
      case 'copies':
        return [count(loss.count, 'copy', 'copies')];
      // A setting that gives up all copies on replicas also gives up the copy in another zone.
      case 'zone':
        return waitsForNone ? [] : ['a zone'];
      // Today each commit waits for these replicas, and with the new setting it would not. From `2 of n2,n3` to `1 of n2,n3`, that follows
      // from the lost copy. So a setting with fewer copies names only the replicas that its list omits, such as n3 for `1 of n2`.
      case 'receivers': {
        const isOmittedFromList = (id: string): boolean => !waitsForNone && !setting.replicas.includes(id);
        const ids = hasFewerCopies ? loss.ids.filter(isOmittedFromList) : loss.ids;
        return ids.length === 0 ? [] : [`waiting for ${ids.join(',')}`];
      }
      // Replicas that do not count today could acknowledge in place of those that do. That is named only if it is the only loss.
      case 'list':
        return losses.length > 1 ? [] : [`waiting for ${topology.present?.quorum} of ${topology.present?.replicas.join(',')}`];
    }
  };
  return losses.flatMap(textsOf);
}

function settingNotes({ topology: { primary, replicas, source }, candidates, present }: Advice): readonly string[] {
  const level = candidates[0]?.setting.level;
  const zones = ['n1', ...replicas.map(({ id }) => id)].map((id) => `${id}=…`).join(',');
  const notes = ['The copies include that of the primary.'];
  if (level !== undefined) {
    const holdsForAll = present === null || present.setting.level === level;
    notes.push(`The ${holdsForAll ? '' : 'other '}rows hold for sessions with synchronous_commit = ${level}.`);
  }
  if (primary.zone === undefined && source === 'observed')
    notes.push(`If nodes can fail together, name their zones with \`--zones ${zones}\`.`);
  return notes;
}

export const UNLESS_MANAGED = 'unless a failover manager or an operator manages it';

/** Returns the statements that lead from the present setting of an existing database to each other row. */
export function settingChanges(
  advice: Advice,
  store: MeasuredStore,
): readonly { readonly title: string; readonly lines: readonly ConfigLine[] }[] {
  const { topology, present } = advice;
  const descriptor = descriptorOf(store);
  if (descriptor === null || topology.manager?.owns_setting) return [];
  // Without a present setting, each write has its own quorum, as in Redis. Waiting for no replica then needs no statement.
  const needsStatements = ({ setting }: Evaluation): boolean => present !== null || setting.quorum > 0;
  // The statements do not turn persistence on, because the warning about a primary without it has its own commands.
  return alternativeSettings(advice)
    .filter(needsStatements)
    .map((row) => ({
      title: `To wait for ${awaitedText(row)}`,
      lines: descriptor.advice.linesOf({ ...row.setting, enables_persistence: false }, topology),
    }));
}

/** Returns the statements for a terminal. The place, such as a file, is a heading above its statements, so that they can be copied. */
export function linesText(lines: readonly ConfigLine[]): string {
  const output: string[] = [];
  for (const [index, { place, text }] of lines.entries()) {
    if (place !== lines[index - 1]?.place) output.push(`  ${place}:`);
    output.push(`    ${text}`);
  }
  return output.join('\n');
}

export function linesTable(lines: readonly ConfigLine[], heading: string, notes: readonly string[] = []): Table {
  const columns: readonly ColumnDefinition<ConfigLine>[] = [
    { heading: 'where', value: ({ place }) => place },
    { heading, isBrief: true, value: ({ text }) => text },
  ];
  return tableOf(columns, lines, notes);
}

const SEMI_SYNC_NOTES = {
  given: 'Then run STOP REPLICA; START REPLICA on each replica: commits are unprotected until it has reconnected to the primary.',
  observed: 'SET GLOBAL lasts until a restart, so also add each value to my.cnf.',
};

export function linesNotes(store: MeasuredStore, { source }: Topology): readonly string[] {
  const { hasQuorumPerWrite, withoutQuorum } = traitsOf(store);
  if (hasQuorumPerWrite) return [];
  const notReplicated = 'Settings are not replicated, so a promoted replica needs its own.';
  // With semi-synchronous replication, a commit that misses its quorum waits for a time, and then succeeds unprotected.
  const isSemiSynchronous = withoutQuorum === 'waits for a time';
  return isSemiSynchronous ? [SEMI_SYNC_NOTES[source], notReplicated] : [notReplicated];
}
