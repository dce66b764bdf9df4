/** What the page says in each state of a cluster, beside those of minute.test.ts. */

import { expect } from 'vitest';
import type { NodeCandidacy } from '../../../../src/cluster/model/diagnosis.ts';
import { shownOf } from '../../../../src/extensions/pages/browser/shown.ts';
import type { PageEvent } from '../../../../src/extensions/pages/browser/state.ts';
import { parseDistribution } from '../../../../src/lib/distribution.ts';
import { command, flag } from '../../../support/datadriven/command.ts';
import { goldenTests } from '../../../support/datadriven/golden-tests.ts';
import { membersOf } from '../../../support/datadriven/values.ts';
import { expectSoundText } from '../../../support/sound-text.ts';
import { after, makeCluster, makeWrite, writesLine } from './lines.ts';

interface Second {
  /** That of each running node. */
  readonly candidacy?: NodeCandidacy['kind'];
  /** By node, or of `all`. */
  readonly delay?: Readonly<Record<string, string>>;
  /** Writes of the first second: how many there are, their quorum, their delays to n2 to n6, and whether they are lost now. */
  readonly writes?: readonly [count: number, quorum: number, delays: (number | null)[], isLost?: boolean];
  /** How many of these writes timed out. */
  readonly failed?: number;
  /** How long they waited; by default for the timeout of the cluster. */
  readonly waited?: number;
  readonly loss?: number;
  /** The nodes that have lost their data. */
  readonly blank?: readonly string[];
  readonly connection?: 'ended' | 'refused';
}

const MEMBERS = [
  'candidacy',
  'delay',
  'writes',
  'connection',
  'failed',
  'waited',
  'loss',
  'replacedMs',
  'isUnreplicated',
  'hasForcedQuorum',
  'blank',
  'away',
  'reportedLeader',
  ...Object.keys(makeCluster()),
] as (keyof Second)[];

function eventsOf(text: string, index: number): PageEvent[] {
  const atMs = 1_000 * (index + 1);
  if (text.startsWith('wait')) return [{ kind: 'time', atMs: Number(text.slice('wait until'.length)) }];
  if (text === 'no cluster') return [{ kind: 'cluster', atMs, cluster: null }];
  const {
    candidacy: kind,
    delay = {},
    writes,
    connection,
    failed = 0,
    waited = 5_000,
    loss = 0,
    blank = [],
    ...changes
  } = membersOf<Second>(`{ ${text} }`, MEMBERS);
  if (connection !== undefined) return [{ kind: 'connection', connection }];
  const cluster = makeCluster(changes);
  const nodes = cluster.nodes.map((node) => {
    const own = parseDistribution(`${delay[node.id] ?? delay['all']}`);
    return {
      ...node,
      loss,
      ...(blank.includes(node.id) && { isBlank: true }),
      ...(own.ok && { delay: own.value }),
      ...(kind && node.condition === 'running' && { candidacy: { kind, why: '' } }),
    };
  });
  const [length = 0, quorum = 3, delays = [], isLost = false] = writes ?? [];
  // The nodes that follow the new leader have rolled the lost writes back.
  const sightings = nodes.flatMap(({ id, condition }) => (condition === 'running' ? { node: id, isStored: false, afterMs: 900 } : []));
  const made = Array.from({ length }, (_, seq) => ({
    ...makeWrite(seq, 1_000 + seq, delays, quorum),
    ...(isLost && { lostMs: atMs - 1_000 - seq, sightings }),
    ...(seq < failed && { ended: 'quorum_not_met' as const, endedMs: waited }),
  }));
  return [{ kind: 'cluster', atMs, cluster: { ...cluster, nodes } }, writesLine(atMs, made)];
}

/** Each line of the body is one second: what differs from the usual cluster, `no cluster`, or `wait until MS`. */
const headline = command({
  options: { simulated: flag },
  body: 'optional',
  run: ({ simulated, body }) => {
    const state = after(...(body === '' ? [] : body.split('\n').flatMap(eventsOf)));
    const { finding, reason, isAlarm, wayOut } = shownOf(state, state.feed.atMs, simulated ? 'simulated' : 'real').headline;
    expect(isAlarm, 'failing or lost writes are an alarm').toBe(
      /writes? fails?:|every write fails|unreplicated|(?:is|are) lost, though/i.test(finding),
    );
    const way = wayOut === null ? '' : `way out: back to ${wayOut.beforeMs} ms, or quorum ${wayOut.quorum ?? 'none'}`;
    return { status: isAlarm ? 'alarm' : null, text: [finding, reason, way].filter((line) => line !== '').join('\n') };
  },
});

goldenTests(import.meta, () => ({ commands: { headline }, masks: [['time', /\d\d:\d\d:01/g]], checkOutput: expectSoundText }));
