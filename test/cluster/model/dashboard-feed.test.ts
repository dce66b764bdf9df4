/**
 * Plays of the dashboard's stream. An input has what the observer does at some time, in ms, and its result is what the last of it adds to the stream. The cluster has the
 * leader n1 and three followers.
 *
 *   see WORDS      looks at the cluster: `leader=n3` (`-` for none, and `never` if none was seen yet), `epoch`, `seq`, `quorum`, `said` (when the leader said so), `delay=5`, `delay:n3=5`, `n4=stopped`,
 *                  `n4=silent`, `n4=cut`, `n4=catching-up`, `n4=off` (its container has no network), `n4@1.3` (its watermark), or `gone`
 *   trace WRITES   takes over writes of the leader's trace: `3@4900/50,250,-` is write 3, admitted at 4900 on the leader's clock, with the times of the three acks. Several
 *                  from one number to another are `3..9@…`. The leader's clock is 5000 ms ahead, `now=N` says what it was, and `process=P` which process answered
 *   ask            what to ask the trace for
 *   refuse N, lose VERSIONS, history SINCE
 */
import { test } from 'vitest';
import { type ClusterLook, DashboardFeed, type NodeLook } from '../../../src/cluster/model/dashboard-feed.ts';
import type { DashboardLine, ShownCluster, ShownNode } from '../../../src/cluster/model/dashboard-protocol.ts';
import { formatDistribution } from '../../../src/lib/distribution.ts';
import type { TraceItem } from '../../../src/store/api/api.ts';
import { expectPlay } from '../../support/play.ts';

/** Unix time, so that nothing works only for small numbers. */
const T = 1_800_000_000_000;
const IDS = ['n1', 'n2', 'n3', 'n4'];
const SAME = { isEqual: null, candidacy: null } as const;

function lookOf(words: readonly string[]): ClusterLook {
  const said = new Map(words.map((word) => word.split(/[=@]/) as [string, string]));
  const numberOf = (name: string, usual: number) => Number(said.get(name) ?? usual);
  const [leader = 'n1', epoch] = [said.get('leader'), numberOf('epoch', 1)];
  const others = IDS.filter((id) => id !== leader);
  const link = (id: string) => {
    const delay = said.get(`delay:${id}`) ?? said.get('delay') ?? '0-1000';
    return [id, { delay, loss: 0, is_partitioned: said.get(id) === 'cut', one_way: null, blocked: 0 }] as const;
  };
  const replicas = others.map((node) => ({
    ...{ node, is_up: true, is_blank: false, lag_records: 0 },
    link: said.get(node) === 'catching-up' ? ('catch-up' as const) : ('stream' as const),
  }));
  const head = `${epoch}.${numberOf('seq', 0)}`;
  const answer = { node: leader, epoch, head, write_quorum: numberOf('quorum', 2), forced_epoch: null, replicas };
  return {
    ...{ name: 'default', store: 'sqlite', isOwn: false, hasProcesses: true, failoverMs: 0, hasSuccessor: false, lost: null, rate: 0 },
    leader: leader === '-' || leader === 'never' ? null : { ...answer, answeredMs: T + numberOf('said', 0) },
    network: leader === 'never' ? null : { nodes: Object.fromEntries(others.map(link)) },
    nodes: IDS.map((id): NodeLook => {
      const state = said.get(id) ?? '';
      const process = state === 'stopped' || state === 'paused' ? state : 'running';
      const watermark = /^\d/.test(state) ? state : null;
      return { ...SAME, id, process, isAnswering: state !== 'silent', isDisconnected: state === 'off', watermark, isBlank: false };
    }),
  };
}

function itemsOf(text: string): TraceItem[] {
  const [, first, last = first, at, acks = ''] = /^(\d+)(?:\.\.(\d+))?@(\d+)\/(.*)$/.exec(text) ?? [];
  const times = acks.split(',').map((ack) => (ack === '-' ? null : Number(ack)));
  const followers = times.map((acked_ms, i) => [`n${i + 2}`, { delay_ms: 100, sent_ms: null, acked_ms }]);
  const ended = { ended: times[0] == null ? null : ('ok' as const), ended_ms: times[0] ?? null };
  return Array.from({ length: Number(last) - Number(first) + 1 }, (_, i) => ({
    ...{ version: `1.${Number(first) + i}`, at_ms: Number(at), need: 1, stored_ms: 1, ...ended },
    followers: Object.fromEntries(followers),
  }));
}

function nodeText({ id, condition, behind, lacks, delay, ...others }: ShownNode): string {
  const words = [condition, behind === null && 'behind ?', lacks !== null && `lacks ${lacks}`, delay !== null && formatDistribution(delay)];
  return `${id} ${[...words, 'isBlank' in others && 'blank'].filter(Boolean).join(', ')}`;
}

/** Leaves out nodes that run with the usual delay. */
function clusterText({ nodes, leader, lastLeader, epoch, quorum, writesPerSecond, stride }: ShownCluster): string {
  const led = leader === null ? `no leader after ${lastLeader}` : `${leader} leads`;
  const load = writesPerSecond === 0 ? '' : `, ${writesPerSecond} writes/s${stride === 1 ? '' : `, one of ${stride} shown`}`;
  const unusual = nodes.map(nodeText).filter((text) => !/^n\d running(, 0-1000)?$/.test(text));
  return [`${led}, epoch ${epoch}, quorum ${quorum}${load}`, ...unusual].join('; ');
}

function lineText(line: DashboardLine): string {
  if (line.kind === 'mark') return `mark: ${line.text}`;
  if (line.kind === 'cluster') return line.cluster === null ? 'no cluster' : clusterText(line.cluster);
  if (line.kind !== 'writes') return '';
  const writes = line.writes.map(({ version, atMs, endedMs, followers, lostMs }) => {
    const acks = Object.values(followers).map(({ ackedMs }) => ackedMs ?? '-');
    return `${version} at ${atMs - T}, ended ${endedMs ?? '-'}, acks ${acks}${lostMs === undefined ? '' : `, lost after ${lostMs}`}`;
  });
  const refused = line.refused.length === 0 ? [] : [`${line.refused.length} refused`];
  return [...(writes.length > 4 ? [...writes.slice(0, 1), `${writes.length - 1} more`] : writes), ...refused].join('; ');
}

function does(feed: DashboardFeed, text: string): readonly DashboardLine[] | string {
  const [at = '', what = '', ...words] = text.split(' ');
  const atMs = T + Number(at);
  if (what === 'see') return feed.see(words[0] === 'gone' ? null : lookOf(words), atMs);
  if (what === 'lose') return feed.lose(words, atMs);
  if (what === 'history') return feed.history(T + Number(words[0]), atMs);
  if (what === 'refuse') return feed.refuse(Array(Number(words[0])).fill({ atMs, endedMs: 1, error: 'unreachable' }), atMs);
  if (what === 'ask') {
    const { since, stride } = feed.traceQuery({ head: words[0] ?? '1.9' }, atMs);
    return `since ${since}${stride === 1 ? '' : `, one of ${stride}`}`;
  }
  const now = words.find((word) => word.startsWith('now='))?.slice('now='.length) ?? Number(at) + 5_000;
  const process = words.find((word) => word.startsWith('process=')) ?? '';
  const items = words.filter((word) => word.includes('@')).flatMap(itemsOf);
  return feed.trace({ now_ms: Number(now), items, next: null }, process, atMs);
}

test('feed.txt', async () => {
  await expectPlay('test/cluster/model/plays/feed.txt', async (input) => {
    const feed = new DashboardFeed();
    const [last = ''] = input
      .split(' | ')
      .map((text) => does(feed, text))
      .slice(-1);
    return typeof last === 'string' ? last : last.flatMap((line) => lineText(line) || []).join(' | ') || 'nothing';
  });
});
