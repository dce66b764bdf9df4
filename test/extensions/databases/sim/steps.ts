/** What a seed does to a cluster. Steps are data, so each stays the same when others are left out. */
import type { Prng } from '../../../../src/lib/prng.ts';
import type { Ms } from '../../../../src/lib/units.ts';
import type { NetworkRequest, PromoteRequest } from '../../../../src/store/api/api.ts';
import { FLAVORS, type Flavor } from './model-server.ts';

export type Action =
  | { readonly do: 'write' | 'application write' | 'status' | 'hold' | 'catch-up' | 'rest' | 'heal' | 'copy' | 'get stuck' | 'reset log' }
  /** The next saves of this file fail, each before or after the file is replaced. */
  | { readonly do: 'fail saves'; readonly file: 'term' | 'any'; readonly moments: readonly ('before' | 'after')[] }
  | { readonly do: 'load' | 'kill' | 'pause' | 'freeze' | 'block' | 'restore' | 'crash gateway' | 'crash at next save'; readonly forMs: Ms }
  | { readonly do: 'trouble'; readonly slowMs: Ms; readonly failure: number; readonly forMs: Ms }
  | { readonly do: 'quorum'; readonly quorum: number }
  | { readonly do: 'network'; readonly request: NetworkRequest }
  /** A dry run in a cluster at rest, and then the same promotion. */
  | { readonly do: 'rehearse'; readonly request: PromoteRequest }
  | { readonly do: 'promote'; readonly request: PromoteRequest; readonly attempts: number };

export type Step = Action & { readonly node: number | 'primary'; readonly afterMs: Ms };

export interface Schedule {
  readonly flavor: Flavor;
  readonly nodes: number;
  readonly quorum: number;
  readonly steps: readonly Step[];
}

export const STEPS = 50;

/** Raft assumes that disks keep their data, and applications do not connect to etcd. */
const IMPOSSIBLE: Partial<Record<Flavor, readonly Action['do'][]>> = {
  postgres: ['reset log'],
  redis: ['get stuck', 'reset log'],
  etcd: ['get stuck', 'reset log', 'restore', 'block', 'hold', 'application write', 'freeze'],
};

/**
 * Returns the first steps for one seed in five, and none for the others. All nodes but n2 return from older copies, and take writes while
 * n2 is down. n2 returns before or after the primary has paused, so the gateway may not know that it has diverged. A fault may abort the
 * forced promotion that follows.
 */
function drawDivergence(random: Prng, nodes: number): Step[] {
  if (random.next() >= 0.2) return [];
  const pick = <T>(...choices: readonly T[]): T => choices[random.int(choices.length)] as T;
  const load: Step = { do: 'load', forMs: 100, node: 0, afterMs: 1_000 };
  const write: Step = { do: 'write', node: 0, afterMs: 1_000 };
  const restored = [...Array(nodes).keys()].filter((node) => node !== 1);
  const candidate = pick(1, 1, 2);
  const pauseAfterMs = pick(500, 4_000);
  return [
    pick<Step>(load, write),
    { do: 'kill', forMs: 3_000, node: 1, afterMs: 500 },
    ...restored.map((node): Step => ({ do: 'restore', forMs: 100, node, afterMs: 0 })),
    pick<Step>(load, write),
    { do: 'pause', forMs: pick(100, 8_000, 30_000), node: 0, afterMs: pauseAfterMs },
    // A slow candidate prolongs the time before the commit.
    { do: 'trouble', slowMs: pick(0, 600, 600), failure: 0, forMs: 8_000, node: candidate, afterMs: 4_500 - pauseAfterMs },
    { do: 'promote', request: { force: true, timeout_ms: 3_000 }, attempts: 1, node: candidate, afterMs: 0 },
    pick<Step>(
      { do: 'fail saves', file: 'term', moments: ['before'], node: 0, afterMs: 0 },
      { do: 'kill', forMs: 500, node: candidate, afterMs: random.int(5_000) },
      { do: 'status', node: candidate, afterMs: 0 },
    ),
    { do: 'rest', node: 0, afterMs: 0 },
  ];
}

/** In one seed in three, a freeze of the network replaces some of the single writes, so that it meets the faults that follow them. */
function freezeSome(steps: Step[], random: Prng): void {
  if (random.next() >= 1 / 3) return;
  for (const [index, step] of steps.entries()) {
    if (step.do === 'write' && random.next() < 0.3) steps[index] = { ...step, do: 'freeze', forMs: 100 + random.int(4_000) };
  }
}

/** Each seed leaves out some kinds of actions and favours others, so that these meet more often. */
export function drawSchedule(random: Prng): Schedule {
  const pick = <T>(...choices: readonly T[]): T => choices[random.int(choices.length)] as T;
  const sometimes = <T>(share: number, members: T): T | false => random.next() < share && members;
  const [flavor, nodes] = [pick(...FLAVORS, ...FLAVORS.filter((each) => each !== 'etcd')), pick(2, 3, 3, 3, 4)];
  const quorum = (): number => (flavor === 'etcd' ? Math.floor(nodes / 2) : pick(1, random.int(flavor === 'mariadb' ? 2 : nodes)));
  const forMs = (): Ms => pick(100, 500, 1_500, 4_000, 30_000);
  const linkChange = () => ({
    [`n${1 + random.int(nodes + Number(random.next() < 0.2))}`]: pick<NonNullable<NetworkRequest['nodes']>[string]>(
      { delay: `${pick(0, 20, 300)}` },
      { delay: `${pick(100, 1_500)}` },
      { is_partitioned: pick(true, true, false) },
      { loss: pick(0, 1) },
    ),
  });
  const promotion = (): PromoteRequest => ({
    timeout_ms: pick(50, 300, 1_000, 6_000),
    ...sometimes(0.1, { dry_run: true }),
    ...sometimes(0.2, { force: true, gather: pick('all', 'all', 'none') }),
    ...sometimes(0.1, { quorum: quorum() }),
  });
  const always: [number, () => Action][] = [
    [6, () => ({ do: 'write' })],
    [4, () => ({ do: 'promote', request: promotion(), attempts: pick(1, 1, 1, 20) })],
    [1, () => ({ do: pick('rest', 'heal', 'heal', 'status', 'status') })],
  ];
  const optional: typeof always = [
    [4, () => ({ do: 'application write' })],
    [2, () => ({ do: 'load', forMs: pick(100, 1_000) })],
    [3, () => ({ do: 'quorum', quorum: random.next() < 0.1 ? nodes : quorum() })],
    [3, () => ({ do: 'network', request: { nodes: { ...linkChange(), ...sometimes(0.4, linkChange()) } } })],
    [2, () => ({ do: 'kill', forMs: forMs() })],
    [1, () => ({ do: 'pause', forMs: forMs() })],
    [1, () => ({ do: 'block', forMs: forMs() })],
    [2, () => ({ do: 'trouble', slowMs: pick(0, 100, 600, 3_000), failure: pick(0, 0, 0.3), forMs: forMs() })],
    [3, () => pick<Action>({ do: 'copy' }, { do: 'restore', forMs: forMs() })],
    [1, () => ({ do: 'get stuck' })],
    [1, () => ({ do: 'reset log' })],
    [
      2,
      () => ({
        do: 'fail saves',
        file: pick('term', 'any'),
        moments: Array.from({ length: pick(1, 1, 2, 5) }, () => pick('before', 'after')),
      }),
    ],
    [1, () => ({ do: pick('hold', 'catch-up') })],
    [1, () => ({ do: pick('crash gateway', 'crash at next save'), forMs: pick(100, 1_000) })],
  ];
  const kinds = [...always, ...optional.filter(() => random.next() < 0.55)].flatMap(([weight, draw]) =>
    Array(weight * pick(1, 1, 3)).fill(draw),
  );
  const longestPauseMs = pick(300, 1_200);
  const stepOf = (action: Action, longestMs: Ms): Step => {
    const node = action.do !== 'promote' && random.next() < 0.35 ? 'primary' : random.int(nodes);
    return { ...action, node, afterMs: random.int(pick(2, 10, 100, longestMs / 2, longestMs)) };
  };
  const someSteps = (): Step[] => Array.from({ length: random.int(3) }, () => stepOf(pick(...kinds)(), 100));
  const cutOff = (node: Step['node']): Step => ({ do: 'network', request: { nodes: { '*': { is_partitioned: true } } }, node, afterMs: 0 });
  // A write can be lost only if few nodes have it when the primary fails, which single steps rarely bring about.
  const outage = (): Step[] => [
    { do: 'heal', node: 0, afterMs: 500 },
    {
      do: 'network',
      request: { nodes: { [pick('*', `n${1 + random.int(nodes)}`)]: { delay: pick('300', '1500') } } },
      node: 'primary',
      afterMs: 600,
    },
    ...someSteps(),
    { do: 'load', forMs: pick(10, 1_000), node: 0, afterMs: 0 },
    ...someSteps(),
    pick(
      cutOff('primary'),
      ...(['kill', 'pause', 'restore'] as const).map((fault): Step => ({ do: fault, forMs: forMs(), node: 'primary', afterMs: 20 })),
    ),
    ...someSteps(),
    stepOf({ do: 'promote', request: promotion(), attempts: 20 }, 300),
  ];
  const steps = flavor === 'etcd' || nodes < 3 ? [] : drawDivergence(random.fork('divergence'), nodes);
  const outageShare = pick(0, 0.1, 0.5);
  while (steps.length < STEPS) steps.push(...(random.next() < outageShare ? outage() : [stepOf(pick(...kinds)(), longestPauseMs)]));
  const firstQuorum = quorum();
  freezeSome(steps, random.fork('freezes'));
  const request = { ...promotion(), ...sometimes(0.4, { force: true }), timeout_ms: 12_000 };
  steps[STEPS - 1] = { do: 'rehearse', request, node: random.int(nodes), afterMs: 0 };
  return { flavor, nodes, quorum: firstQuorum, steps: steps.slice(0, STEPS).filter((step) => !IMPOSSIBLE[flavor]?.includes(step.do)) };
}
