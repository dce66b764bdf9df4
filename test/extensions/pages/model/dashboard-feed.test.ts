/**
 * What the observer of the leader n1 and three followers adds to the dashboard's stream. The first argument of a command is its time in ms, and `quiet` hides its lines.
 *
 * `see` takes `leader=-` for none, and `leader=never` if none was seen yet. `said` is when the leader said so. A node is `stopped`, `paused`, `silent`, `cut`,
 * `catching-up` or `off` (its container has no network), or has a watermark.
 *
 * `trace` takes writes like `3@4900/50,250,-`: write 3, admitted at 4900 on the leader's clock, with the times of the three acks. `3..9@…` are several. The leader's
 * clock is 5000 ms ahead, unless `now` says what it was.
 */
import { expect } from 'vitest';
import { z } from 'zod';
import { type ClusterSnapshot, DashboardFeed, type NodeSnapshot } from '../../../../src/extensions/pages/model/dashboard-feed.ts';
import type { DashboardLine, ShownCluster, ShownNode } from '../../../../src/extensions/pages/model/dashboard-protocol.ts';
import { formatDistribution } from '../../../../src/lib/distribution.ts';
import type { TraceItem } from '../../../../src/store/api/api.ts';
import { type Commands, command, flag, number, text } from '../../../support/datadriven/command.ts';
import { goldenTests } from '../../../support/datadriven/golden-tests.ts';

/** Unix time, so that nothing works only for small numbers. */
const T = 1_800_000_000_000;
const IDS = ['n1', 'n2', 'n3', 'n4'];
const SAME = { isEqual: null, candidacy: null } as const;

const nodeState = z
  .union([z.enum(['stopped', 'paused', 'silent', 'cut', 'catching-up', 'off']), z.string().regex(/^\d+\.\d+$/)])
  .optional();
const SEEN = {
  leader: z.enum([...IDS, '-', 'never']).default('n1'),
  epoch: number.default(1),
  seq: number.default(0),
  quorum: number.default(2),
  said: number.default(0),
  delay: text.default('0-1000'),
  'n3-delay': text.optional(),
  n1: nodeState,
  n2: nodeState,
  n3: nodeState,
  n4: nodeState,
};

function lookOf(seen: z.output<z.ZodObject<typeof SEEN>>): ClusterSnapshot {
  const { leader, epoch } = seen;
  const said = new Map(Object.entries({ n1: seen.n1, n2: seen.n2, n3: seen.n3, n4: seen.n4 }));
  const others = IDS.filter((id) => id !== leader);
  const link = (id: string) => {
    const delay = (id === 'n3' ? seen['n3-delay'] : undefined) ?? seen.delay;
    return [id, { delay, loss: 0, is_partitioned: said.get(id) === 'cut', one_way: null, blocked: 0 }] as const;
  };
  const replicas = others.map((node) => ({
    node,
    is_up: true,
    is_blank: false,
    lag_records: 0,
    link: said.get(node) === 'catching-up' ? ('catch-up' as const) : ('stream' as const),
  }));
  const head = `${epoch}.${seen.seq}`;
  const answer = { node: leader, epoch, head, write_quorum: seen.quorum, forced_epoch: null, k_min: null, replicas };
  return {
    name: 'default',
    store: 'sqlite',
    isOwn: false,
    hasProcesses: true,
    failoverMs: 0,
    quorumTimeoutMs: 5_000,
    hasSuccessor: false,
    lost: null,
    rate: 0,
    leader: leader === '-' || leader === 'never' ? null : { ...answer, answeredMs: T + seen.said },
    network: leader === 'never' ? null : { nodes: Object.fromEntries(others.map(link)) },
    nodes: IDS.map((id): NodeSnapshot => {
      const state = said.get(id) ?? '';
      const process = state === 'stopped' || state === 'paused' ? state : 'running';
      const report = /^\d/.test(state) ? { answeredMs: T + seen.said, epoch, watermark: state, isBlank: false, incarnation: id } : null;
      return { ...SAME, id, process, isAnswering: state !== 'silent', isDisconnected: state === 'off', report };
    }),
  };
}

function itemsOf(word: string): TraceItem[] {
  const [, first, last = first, at, acks = ''] =
    /^(\d+)(?:\.\.(\d+))?@(\d+)\/(.*)$/.exec(word) ?? expect.fail(`expected writes like 3@4900/1,2,-, got ${word}`);
  const times = acks.split(',').map((ack) => (ack === '-' ? null : Number(ack)));
  const followers = times.map((acked_ms, i) => [`n${i + 2}`, { delay_ms: 100, sent_ms: null, acked_ms }]);
  const ended = { ended: times[0] == null ? null : ('ok' as const), ended_ms: times[0] ?? null };
  return Array.from({ length: Number(last) - Number(first) + 1 }, (_, i) => ({
    version: `1.${Number(first) + i}`,
    at_ms: Number(at),
    need: 1,
    stored_ms: 1,
    ...ended,
    followers: Object.fromEntries(followers),
  }));
}

function nodeText({ id, condition, behind, delay, ...others }: ShownNode): string {
  const words = [condition, behind === null && 'behind ?', delay !== null && formatDistribution(delay)];
  return `${id} ${[...words, 'isBlank' in others && 'blank'].filter(Boolean).join(', ')}`;
}

/** Leaves out nodes that run with the usual delay. */
function clusterText({ nodes, leader, lastLeader, epoch, quorum, writesPerSecond, stride }: ShownCluster): string {
  const led = leader === null ? `no leader after ${lastLeader}` : `${leader} leads`;
  const load = writesPerSecond === 0 ? '' : `, ${writesPerSecond} writes/s${stride === 1 ? '' : `, one of ${stride} shown`}`;
  const unusual = nodes.map(nodeText).filter((line) => !/^n\d running(, 0-1000)?$/.test(line));
  return [`${led}, epoch ${epoch}, quorum ${quorum}${load}`, ...unusual].join('\n  ');
}

function lineText(line: DashboardLine): string {
  if (line.kind === 'mark') return `mark: ${line.text}`;
  if (line.kind === 'cluster') return line.cluster === null ? 'no cluster' : clusterText(line.cluster);
  if (line.kind !== 'writes') return '';
  const writes = line.writes.map(({ version, atMs, endedMs, followers, lostMs, sightings = [] }) => {
    const acks = Object.values(followers).map(({ ackedMs }) => ackedMs ?? '-');
    const seen = sightings.map(({ node, isStored, afterMs }) => `, ${node} ${isStored ? 'has' : 'lacks'} it after ${afterMs}`).join('');
    return `${version} at ${atMs - T}, ended ${endedMs ?? '-'}, acks ${acks}${lostMs === undefined ? '' : `, lost after ${lostMs}`}${seen}`;
  });
  const refused = line.refused.length === 0 ? [] : [`${line.refused.length} refused`];
  return [...(writes.length > 4 ? [...writes.slice(0, 1), `${writes.length - 1} more`] : writes), ...refused].join('\n');
}

function feedCommands(): Commands {
  let feed = new DashboardFeed();
  const args = { at: number };
  const options = { quiet: flag };
  const shown = (lines: readonly DashboardLine[], isQuiet: boolean) =>
    isQuiet ? '' : lines.flatMap((line) => lineText(line) || []).join('\n') || 'nothing';
  return {
    reset: command({
      run: () => {
        feed = new DashboardFeed();
      },
    }),
    see: command({ args, options: { ...options, ...SEEN }, run: (input) => shown(feed.observe(lookOf(input), T + input.at), input.quiet) }),
    'see-nothing': command({ args, options, run: ({ at, quiet }) => shown(feed.observe(null, T + at), quiet) }),
    lose: command({ args, rest: 'VERSION', run: ({ at, rest }) => shown(feed.markLost(rest, T + at), false) }),
    history: command({ args: { ...args, since: number }, run: ({ at, since }) => shown(feed.history(T + since, T + at), false) }),
    refuse: command({
      args: { ...args, count: number },
      options,
      run: ({ at, count, quiet }) =>
        shown(feed.recordRefused(Array(count).fill({ atMs: T + at, endedMs: 1, error: 'unreachable' }), T + at), quiet),
    }),
    ask: command({
      args,
      options: { head: text.default('1.9') },
      run: ({ at, head }) => {
        const { since, stride } = feed.traceQuery({ head }, T + at);
        return `since ${since}${stride === 1 ? '' : `, one of ${stride}`}`;
      },
    }),
    trace: command({
      args,
      options: { ...options, now: number.optional(), process: text.default('') },
      rest: 'WRITES',
      run: ({ at, now = at + 5_000, process, rest, quiet }) =>
        shown(feed.mergeTrace({ now_ms: now, items: rest.flatMap(itemsOf), next: null }, process, T + at), quiet),
    }),
  };
}

goldenTests(import.meta, () => ({ commands: feedCommands() }));
