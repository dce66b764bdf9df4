/** Holds each note below a table of the terminal against the raw data. A note without a check is wrong, too. It shares no code with kvctl. */

import { peakOf, staleAmong } from './check-followers.ts';
import { unsharedParts } from './check-labels.ts';
import { isInMatrix } from './check-matrices.ts';
import { hasPhases, phasesOf } from './check-tables.ts';
import { endOf, failuresIn, meanOf, type RawLoad, type RawRun, type Write } from './raw-run.ts';
import { showsPhases } from './table-lines.ts';

/** The comparisons of the replicas are recorded only in summary.json. */
interface Stored {
  readonly parity: readonly { readonly step: string; readonly moment: string; readonly rows: readonly { readonly status: string }[] }[];
}

interface Evidence {
  readonly run: RawRun;
  readonly stored: Stored;
  /** The headings and rows of the note's table, as they were printed. */
  readonly table: string;
}

type Check = (groups: readonly string[], evidence: Evidence) => boolean;

const LATER_EVENT = /^A request counts in the phase of its start, even if a later event hit it\.$/;

const CHECKS: readonly (readonly [RegExp, Check])[] = [
  [/^≥ marks what the run can prove/, (_, { table }) => table.includes('≥')],
  [/^\* too few requests for this percentile/, (_, { table }) => table.includes('*')],
  [/^At quorum k, a write waits for k followers, and fails if fewer are up\.$/, (_, { run }) => run.loads.every(hasItsQuorum)],
  [/^~ the mean differs from that of the line above/, (_, { table }) => table.includes('~')],
  [LATER_EVENT, (_, { run }) => hasLaterFailure(run)],
  [/^A load ended before an action was done/, (_, { run }) => run.loads.some(endedBeforeAction)],
  [/^\? The overhead of a write is more than a sixth of this mean/, (_, { run }) => run.loads.some(hasPhaseOfOverhead)],
  [/^\? This mean leaves out writes that waited longer than it, and then failed\.$/, (_, { run }) => run.loads.some(omitsLongFailures)],
  [/^\? (\w+\/s) is too low/, ([rate = ''], { run, table }) => table.includes(rate) && run.loads.some(({ concurrency }) => concurrency)],
  [/^\? .*?: (.*)\.$/, ([reason = ''], { run }) => isTrueCaveat(reason, run)],
  [/^A lag of ≥0 ms means that no poll saw a lag/, (_, { table }) => table.includes('≥0 ms')],
  [/^((?:Writes|\d+ writes?) failed with .*)\.$/, ([causes = ''], { run }) => areTrueFailures(causes, run)],
  [
    /^(?:Most reads of a load|The warm-up filled only .* so reads of others) found no value/,
    (_, { run }) => run.loads.some(foundFewValues),
  ],
  [/^A load was too short for its lag/, (_, { run }) => run.loads.some(isShortForLag)],
  [/^Each client reads right after its own write/, (_, { run }) => run.loads.some((load) => readsOwnWrites(load, run))],
  [/^Load "(.*)" ran at quorum (\d), which step/, ([name, quorum], { run }) => loadNamed(run, name)?.quorum === Number(quorum)],
  [
    /^Each read was due (\d+) ms after the acknowledgement\.$/,
    ([ms], { run }) => run.staleReads.every(({ afterMs }) => `${afterMs}` === ms),
  ],
  [/^Cluster: (\d) followers?, /, ([followers], { run }) => Number(followers) === run.followers],
  [/^(\S+→\S+) means \S+ at first, and \S+ when kvctl stopped waiting$/, ([cell = ''], { table }) => table.includes(cell)],
  [/^\? the data of the node could not be read$/, (_, { stored }) => statusesAt(stored, 'last ack', 'settled').includes('unknown')],
  [/^A follower may have caught up before it was read\.$/, (_, { run }) => run.loads.some(hasPhases)],
  [/^Of each sweep, the row with the fewest in sync is shown/, (_, { run, table }) => table.split('\n').length <= run.loads.length + 2],
  [/^Not compared, because the leader did not respond: (.*)\.$/, ([names = ''], { run }) => names.split(/, | and /).every(lostLeader(run))],
  [
    /^Parity: Not compared, because the leader did not respond\.$/,
    (_, { run }) => run.loads.map(({ name }) => name).every(lostLeader(run)),
  ],
  [/^Parity: the followers without a fault matched/, (_, { stored }) => !statusesAt(stored, 'settled').includes('mismatch')],
  [/^(?:Quorum \d|".*") left (\d) in sync, because the fastest followers differ/, ([n], { stored }) => leftInSync(stored, Number(n))],
  [/^(?:In the end|After (?:the load|each load|each wait)|Parity:) (.*?) matched\b/, ([who = ''], { stored }) => haveMatched(who, stored)],
  [
    /^At steps? "(.*)", all followers matched the leader\.$/,
    ([steps = ''], { stored }) => steps.split(/"(?:,| and) "/).every((step) => isInSyncAt(stored, step)),
  ],
  [/^During each row(?: of (.*?))?: (.*)$/, ([steps, text = ''], { run }) => namesActions(steps, text, run)],
  [/^(?:([\w, -]+): )?(.*)$/, ([steps, text = ''], { run }) => describesSteps(steps, text, run)],
];

/** Also checks that the notes without which a table would mislead are there. */
export function checkNotes(stdout: string, run: RawRun, stored: Stored): string[] {
  const printed = stdout.split('\n\n').flatMap(notesIn);
  // The notes of all tables of loads follow the last of them.
  const hasMatrix = run.loads.some((load) => isInMatrix(load, run));
  const allTables = stdout.split('\n').filter((line) => line.includes('  '));
  const wrong = printed.filter(({ note, table: own }) => {
    const table = hasMatrix && /^[≥*~?]|^A lag of/.test(note) ? allTables.join('\n') : own;
    const [pattern, check] = CHECKS.find(([each]) => each.test(note)) ?? [];
    return !check?.(pattern?.exec(note)?.slice(1) ?? [], { run, stored, table });
  });
  const hasSweptActions = run.loads.some((load) => hasPhases(load) && !showsPhases(load, run));
  const owed = [...(hasLaterFailure(run) ? [LATER_EVENT] : []), ...(hasSweptActions ? [/^During each row/] : [])];
  return [
    ...wrong.map(({ note }) => `the note "${note}" is false, or has no check`),
    ...owed.filter((pattern) => !printed.some(({ note }) => pattern.test(note))).map((pattern) => `no note matches ${pattern}`),
  ];
}

/** The cells of a table are at least two spaces apart, and its notes precede its headings or follow its last row. The parity can also be a single line. */
function notesIn(block: string): { readonly note: string; readonly table: string }[] {
  const lines = block.trimEnd().split('\n');
  if (block.startsWith('Parity: ') && !block.includes('  ')) return lines.map((note) => ({ note, table: '' }));
  // The last block has the headline, which can begin like the title of a matrix.
  if (block.includes('\nreport   ')) return [];
  if (!/^(?:Latency in ms|Mean latency|Failed|Lost writes|Longest time|Stale reads in|Parity|Stale reads: reads)\b/.test(block)) return [];
  const end = lines.findLastIndex((line) => line.includes('  ')) + 1;
  const start = lines.findIndex((line) => line.includes('  '));
  return [...lines.slice(1, start), ...lines.slice(end)].map((note) => ({ note, table: lines.slice(start, end).join('\n') }));
}

function loadNamed({ loads }: RawRun, name: string | undefined): RawLoad | undefined {
  return loads.find((load) => load.name === name);
}

function latencyOf({ endMs, intendedMs }: Write): number {
  return endMs - intendedMs;
}

function hasItsQuorum({ writes, quorum }: RawLoad): boolean {
  return writes.every(({ ok, acks }) => !ok || (acks ?? 0) >= quorum);
}

/** Accepts a text like `12 writes, 4 at a time`. */
function describesSteps(steps: string | undefined, text: string, run: RawRun): boolean {
  const loads = run.loads.filter(({ step }) => steps?.split(', ').includes(step) ?? true);
  return loads.length > 0 && unsharedParts(text, loads, run).length === 0;
}

/** Accepts a text like `kill n3 at 0.5 s; quorum 1 at 1 s`. */
function namesActions(steps: string | undefined, actions: string, run: RawRun): boolean {
  const loads = run.loads.filter(({ step }) => steps?.includes(`"${step}"`) ?? true);
  const timesOf = ({ during }: RawLoad): string => during.map(({ at }) => Number.parseFloat(at) / (at.endsWith('ms') ? 1000 : 1)).join();
  const named = [...actions.matchAll(/ at ([\d.]+) s(?:;|$)/g)].map(([, atS]) => atS).join();
  return loads.length > 0 && loads.every((load) => timesOf(load) === named);
}

function hasLaterFailure(run: RawRun): boolean {
  return run.loads
    .filter((load) => showsPhases(load, run))
    .map(phasesOf)
    .some((phases) =>
      phases.some(({ writes, reads }, i) =>
        [...writes, ...reads].some(({ ok, endMs }) => !ok && endMs >= (phases[i + 1]?.fromMs ?? Infinity)),
      ),
    );
}

function endedBeforeAction({ events, requests }: RawLoad): boolean {
  return events.some(({ doneMs }) => doneMs > endOf(requests));
}

function meanOverhead(writes: readonly Write[]): number {
  const overheads = writes.flatMap((write) => (write.ok && write.floorMs !== null ? latencyOf(write) - write.floorMs : []));
  return overheads.reduce((sum, ms) => sum + ms, 0) / overheads.length;
}

function hasPhaseOfOverhead(load: RawLoad): boolean {
  const phases = phasesOf(load);
  const overheadMs = meanOverhead(load.writes.filter(({ endMs }) => endMs < (phases[1]?.fromMs ?? 0)));
  return phases.some(({ writes }) => overheadMs > meanOf(writes) / 6);
}

function omitsLongFailures(load: RawLoad): boolean {
  return phasesOf(load).some(({ writes }) => writes.some((write) => !write.ok && latencyOf(write) > meanOf(writes)));
}

/** The load of the processors is not in the raw data, so a reason that names it has only to be a known one. */
function isTrueCaveat(reason: string, { loads }: RawRun): boolean {
  const rows = loads.flatMap(({ writes }) => [...Map.groupBy(writes, ({ row }) => row).values()]);
  if (reason.startsWith('more than one write in a hundred failed')) return rows.some((writes) => failuresIn(writes) > writes.length / 100);
  // The model, which the note means, can be above the delays that were drawn.
  if (reason.startsWith('the overhead of a write is more than a fifth'))
    return rows.some((writes) => meanOverhead(writes) > meanOf(writes) / 12);
  if (reason.startsWith('the load had ended')) return loads.some(endedBeforeAction);
  if (reason.startsWith('no write was made')) return loads.some(({ during }) => during.length > 0);
  return /^(?:other programs kept|the (?:leader|load generator) (?:was busy|did not run)|the clients saturate|the disk is slow)/.test(
    reason,
  );
}

/** What each code may be explained with. A code says nothing about why too few followers responded. */
const CAUSES: Readonly<Record<string, RegExp>> = {
  quorum_not_met: /^they were not acknowledged, but may have been stored$|^\d of \d followers? w(?:as|ere) unreachable$/,
  unreachable: /^the leader did not respond$/,
  not_leader: /^the node was no longer the leader$/,
  not_open: /^the leader did not take writes yet$/,
  deposed: /^a newer leader replaced it while they waited$/,
};

function areTrueFailures(text: string, { loads }: RawRun): boolean {
  const failed = loads.flatMap(({ writes }) => writes).filter(({ ok }) => !ok);
  const byCode = Map.groupBy(failed, ({ error }) => error);
  const causes = text.split('; ').map((cause) => /^(?:Writes|(\d+) writes?) failed with (\w+): (.*)$/.exec(cause) ?? []);
  const isTrue = ([, number = `${failed.length}`, code = '', why = '']: readonly (string | undefined)[]): boolean => {
    const [, down] = /^(\d) of/.exec(why) ?? [];
    const missed = loads.filter(({ writes }) => writes.some(({ error }) => error === code));
    const wereDown = down === undefined || missed.every((load) => load.down.length === Number(down));
    return byCode.get(code)?.length === Number(number) && CAUSES[code]?.test(why) === true && wereDown;
  };
  return causes.length === byCode.size && causes.every(isTrue);
}

function foundFewValues({ reads }: RawLoad): boolean {
  const byRow = [...Map.groupBy(reads, ({ row }) => row).values()].map((all) => all.filter(({ ok }) => ok));
  return byRow.some((successes) => successes.filter(({ version }) => version === null).length > successes.length / 2);
}

function isShortForLag({ reads, lag }: RawLoad): boolean {
  return reads.length > 0 && Math.max(...reads.map(({ intendedMs }) => intendedMs)) < 4 * peakOf(lag);
}

function readsOwnWrites(load: RawLoad, run: RawRun): boolean {
  return load.concurrency !== undefined && staleAmong(load.reads, load, run) > 0;
}

function lostLeader(run: RawRun): (name: string) => boolean {
  return (name) => loadNamed(run, name)?.events.some(({ kind }) => kind === 'kill' || kind === 'pause' || kind === 'partition') === true;
}

function statusesAt({ parity }: Stored, ...moments: readonly string[]): string[] {
  return parity.filter(({ moment }) => moments.includes(moment)).flatMap(({ rows }) => rows.map(({ status }) => status));
}

function leftInSync({ parity }: Stored, followers: number): boolean {
  return parity.some(({ moment, rows }) => moment === 'last ack' && rows.filter(({ status }) => status === 'match').length === followers);
}

function haveMatched(who: string, stored: Stored): boolean {
  const statuses = statusesAt(stored, 'settled');
  return (
    statuses.includes('match') && statuses.every((status) => status === 'match' || (status === 'unreachable' && who.includes('reachable')))
  );
}

function isInSyncAt({ parity }: Stored, name: string | undefined): boolean {
  return parity.some(({ step, rows }) => step === name && rows.length > 0 && rows.every(({ status }) => status === 'match'));
}
