/** The evaluated settings of a database as a table, and the lines that set the recommended one. */
import { isSameSetting, type Loss, lossesOf } from '../../databases/advice/compare.ts';
import { leavesZone } from '../../databases/advice/evaluate.ts';
import type { Advice, ConfigLine, Evaluation, Topology } from '../../databases/advice/topology.ts';
import { traitsOf } from '../../databases/traits.ts';
import { count } from '../../lib/text.ts';
import type { QuorumTradeoffs } from '../measure/result-schema.ts';
import { type ColumnDefinition, type Table, tableOf } from './table.ts';

/**
 * Returns true if the settings have a table of their own. Otherwise each quorum has one setting, which waits for any of the followers,
 * and the latency table shows what it protects.
 */
export function hasSettingsTable({ advice, source }: QuorumTradeoffs): boolean {
  return (
    advice !== undefined && (source === 'model' || advice.topology.source === 'observed' || advice.topology.primary.zone !== undefined)
  );
}

/** A longer list would not let the table fit 80 columns. */
const MOST_LISTED = 5;

function awaitedText({ setting: { quorum, replicas, is_ordered: isOrdered }, copies }: Evaluation): string {
  if (copies === 1) return 'none';
  const isRange = replicas.length > MOST_LISTED && replicas.every((id, index) => id === `n${index + 2}`);
  const ids = isRange ? `n2…${replicas.at(-1)}` : replicas.join(',');
  return `${isOrdered && quorum < replicas.length ? 'first ' : ''}${quorum} of ${ids || 'none'}`;
}

/** Returns the present setting, and then all other candidates; null if they have no table, or if none was evaluated. */
export function candidatesTable(answer: QuorumTradeoffs): Table | null {
  const { advice } = answer;
  if (advice === undefined || !hasSettingsTable(answer) || advice.candidates.length === 0) return null;
  const { present, candidates, chosen, topology } = advice;
  const isChosen = ({ setting }: Evaluation): boolean => chosen !== null && isSameSetting(setting, chosen.setting);
  const isPresent = ({ setting, copies }: Evaluation): boolean =>
    present !== null && (isSameSetting(setting, present.setting) || (copies === 1 && present.copies === 1));
  const rows = [...(present === null ? [] : [present]), ...candidates.filter((candidate) => !isPresent(candidate))];
  const labelOf = (row: Evaluation): string => {
    const losses = row === present ? [] : lossTexts(row, topology);
    const labels = [row === present && 'present', isChosen(row) && 'recommended', losses.length > 0 && `gives up ${losses.join(', ')}`];
    return labels.filter((label) => label !== false).join(', ');
  };
  const { zone } = topology.primary;
  const outside: ColumnDefinition<Evaluation> = {
    heading: `copy outside zone ${zone}`,
    wrapAt: 7,
    value: ({ setting, copies }) => (copies > 1 && leavesZone(setting, topology) ? 'yes' : 'no'),
  };
  const columns: readonly ColumnDefinition<Evaluation>[] = [
    { heading: 'waits for', value: awaitedText },
    { heading: 'mean', unit: 'ms', wrapAt: 4, isNumber: true, value: ({ ms }) => ms },
    // The copies are the first to be left out, because they follow from the quorum.
    { heading: 'copies', isNumber: true, priority: 'high', value: ({ copies, commits_hang: hangs }) => (hangs ? null : `${copies}`) },
    { heading: 'may be down', wrapAt: 6, isNumber: true, value: ({ may_be_down: mayBeDown }) => `${mayBeDown}` },
    ...(zone === undefined ? [] : [outside]),
    { heading: 'setting', isBrief: true, value: labelOf },
  ];
  return { ...tableOf(columns, rows, notesOf(advice)), chosenRow: rows.findIndex(isChosen) };
}

/** Leaves out the losses that follow from another one. */
function lossTexts({ setting }: Evaluation, topology: Topology): readonly string[] {
  const losses = lossesOf(setting, topology);
  const hasFewer = losses.some(({ kind }) => kind === 'copies');
  const textsOf = (loss: Loss): readonly string[] => {
    switch (loss.kind) {
      case 'copies':
        return [count(loss.count, 'copy', 'copies')];
      case 'zone':
        return setting.quorum === 0 ? [] : ['a zone'];
      case 'receivers': {
        const ids = loss.ids.filter((id) => !hasFewer || (setting.quorum > 0 && !setting.replicas.includes(id)));
        return ids.length === 0 ? [] : [`waiting for ${ids.join(',')}`];
      }
      case 'list':
        return losses.length > 1 ? [] : [`waiting for ${topology.present?.quorum} of ${topology.present?.replicas.join(',')}`];
    }
  };
  return losses.flatMap(textsOf);
}

function notesOf({ topology: { primary, replicas, source }, candidates }: Advice): readonly string[] {
  const level = candidates[0]?.setting.level;
  const zones = ['n1', ...replicas.map(({ id }) => id)].map((id) => `${id}=…`).join(',');
  return [
    'The copies include that of the primary.',
    ...(level === undefined ? [] : [`The rows hold for sessions with synchronous_commit = ${level}.`]),
    ...(primary.zone === undefined && source === 'observed'
      ? [`If nodes can fail together, name their zones with \`--zones ${zones}\`.`]
      : []),
  ];
}

const UNLESS_MANAGED = 'unless a failover manager or an operator manages it';

/** Returns the lines for a terminal, with nothing else in the lines that are copied; null if there is nothing to set. */
export function linesText(answer: QuorumTradeoffs): string | null {
  const { advice } = answer;
  if (advice === undefined || advice.lines.length === 0) return null;
  const places = [...Map.groupBy(advice.lines, ({ place }) => place)];
  const lines = places.flatMap(([place, own]) => [`  ${place}:`, ...own.map(({ text }) => `    ${text}`)]);
  return [`To apply this setting, ${UNLESS_MANAGED}`, ...lines, ...linesNotes(answer)].join('\n');
}

/** Returns the lines for a report; null if there is nothing to set. */
export function linesTable(answer: QuorumTradeoffs): Table | null {
  const { advice } = answer;
  if (advice === undefined || advice.lines.length === 0) return null;
  const columns: readonly ColumnDefinition<ConfigLine>[] = [
    { heading: 'where', value: ({ place }) => place },
    { heading: `setting, ${UNLESS_MANAGED}`, isBrief: true, value: ({ text }) => text },
  ];
  return tableOf(columns, advice.lines, linesNotes(answer));
}

function linesNotes({ store = 'sqlite' }: QuorumTradeoffs): readonly string[] {
  const { hasQuorumPerWrite, withoutQuorum } = traitsOf(store);
  if (hasQuorumPerWrite) return [];
  const reconnect =
    'Then run STOP REPLICA; START REPLICA on each replica: commits are unprotected until it has reconnected to the primary.';
  return [
    ...(withoutQuorum === 'waits for a time' ? [reconnect] : []),
    'Settings are not replicated, so a promoted replica needs its own.',
  ];
}
