/**
 * What the page says in each state of a cluster, beside those of minute.test.ts. An input of testdata/headlines.txt has what differs from
 * the usual cluster in each second, and may begin with the source. `!!` marks an alarm.
 */
import { test } from 'vitest';
import { parse } from 'yaml';
import type { Candidacy } from '../../../src/cluster/model/diagnosis.ts';
import { parseDistribution } from '../../../src/lib/distribution.ts';
import { shownOf } from '../../../src/pages/browser/shown.ts';
import type { PageEvent, Source } from '../../../src/pages/browser/state.ts';
import { expectPlay } from '../../support/play.ts';
import { after, makeCluster, makeWrite, writesLine } from './lines.ts';

interface Second {
  /** That of each running node. */
  readonly candidacy?: Candidacy['kind'];
  /** By node, or of `all`. */
  readonly delay?: Readonly<Record<string, string>>;
  /** Writes of the first second: how many there are, their quorum, their delays to n2 to n6, and whether they are lost now. */
  readonly writes?: readonly [count: number, quorum: number, delays: (number | null)[], isLost?: boolean];
  readonly connection?: 'ended' | 'refused';
}

function eventsOf(text: string, index: number): PageEvent[] {
  const atMs = 1_000 * (index + 1);
  if (text.startsWith('wait')) return [{ kind: 'time', atMs: Number(text.slice('wait until'.length)) }];
  if (text === 'no cluster') return [{ kind: 'cluster', atMs, cluster: null }];
  const { candidacy: kind, delay = {}, writes, connection, ...changes } = parse(`{ ${text} }`) as Second;
  if (connection !== undefined) return [{ kind: 'connection', connection }];
  const cluster = makeCluster(changes);
  const nodes = cluster.nodes.map((node) => {
    const own = parseDistribution(`${delay[node.id] ?? delay['all']}`);
    return { ...node, ...(own.ok && { delay: own.value }), ...(kind && node.condition === 'running' && { candidacy: { kind, why: '' } }) };
  });
  const [length = 0, quorum = 3, delays = [], isLost = false] = writes ?? [];
  const made = Array.from({ length }, (_, seq) => ({ ...makeWrite(seq, 1_000 + seq, delays, quorum), ...(isLost && { lostMs: 1_900 }) }));
  return [{ kind: 'cluster', atMs, cluster: { ...cluster, nodes } }, writesLine(atMs, made)];
}

test('headlines.txt', async () => {
  await expectPlay('test/pages/browser/testdata/headlines.txt', async (input) => {
    const [, source = 'real', seconds = ''] = /^(?:(simulated) )?(.*)$/.exec(input) ?? [];
    const state = after(...(seconds === 'nothing' ? [] : seconds.split('; ').flatMap(eventsOf)));
    const { finding, reason, isAlarm, wayOut } = shownOf(state, state.feed.atMs, source as Source).headline;
    // The time of day depends on the time zone.
    const text = `${isAlarm ? '!! ' : ''}${finding} ${reason}`.replace(/\d\d:\d\d:01/, 'TIME').trim();
    return wayOut === null ? text : `${text} (back to ${wayOut.beforeMs}, or quorum ${wayOut.quorum})`;
  });
});
