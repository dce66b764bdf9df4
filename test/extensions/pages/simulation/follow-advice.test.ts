/**
 * Follows the advice for seeded bad states, on the real protocol in simulated time. test/extensions/databases/e2e/databases/follow-advice.slow.test.ts does the same with the
 * command line and processes.
 */

import { expect, test } from 'vitest';
import {
  type Availability,
  conditionOf,
  diagnose,
  formatDiagnosis,
  type NodeCandidacy,
  refinePlans,
  withPartitions,
} from '../../../../src/cluster/model/diagnosis.ts';
import { type CoreNode, digestOf, processOf } from '../../../../src/cluster/simulation/stepped-cluster.ts';
import { pairsOf } from '../../../../src/cluster/spec/runtime-settings.ts';
import { parseAction } from '../../../../src/extensions/pages/model/action-text.ts';
import { ASK_MS, TimedCluster } from '../../../../src/extensions/pages/simulation/timed-cluster.ts';
import { formatAdvice } from '../../../../src/lib/next-step-text.ts';
import { Prng } from '../../../../src/lib/prng.ts';
import type { PromoteResult } from '../../../../src/store/core/message.ts';
import { MemoryStore } from '../../../../src/store/node/store/memory.ts';
import { drawFaults, followAdvice, pick, type Terminal, type Typed } from '../../../support/follow-advice.ts';
import { consecutiveSeeds, fewOrAll, HAS_ALL_SEEDS, HAS_USUAL_SEEDS } from '../../../support/seeds.ts';

const SEEDS = consecutiveSeeds(fewOrAll(25, 250));
const COMMANDS = { option: '', hasProcesses: true };
/** Longer than the timeout of a call between nodes, and the pause before the next one. */
const SETTLE_MS = 7_000;

function isBlank(node: CoreNode): boolean {
  return processOf(node) === 'running' && node.replica.follower.isBlank;
}

function epochOf(node: CoreNode): number {
  return node.store.position().watermark.epoch;
}

class SimulatedTerminal implements Terminal {
  readonly nodes: readonly string[];
  readonly #cluster: TimedCluster;
  readonly #promotions = new Map<number, PromoteResult>();
  /** The directions that are cut, like `n1 n2`. The page's own action cuts whole nodes, and the command line links. */
  readonly #cuts = new Set<string>();
  /** What the state file records. */
  readonly #recorded = { leader: 'n1', quorum: 1 };

  constructor(followers: number, seed: number) {
    const delays = { all: { kind: 'uniform', min: 0, max: 200 }, perNode: new Map() } as const;
    this.#cluster = new TimedCluster({ followers, quorum: 1, delays, seed, failoverMs: 0, rate: 0 });
    this.nodes = this.#cluster.core.nodes.map(({ id }) => id);
    this.#cluster.core.watchers.push((_, effect) => {
      if (effect.t === 'promoteReply' && effect.id < 0) this.#promotions.set(effect.id, effect.result);
    });
    this.#cluster.advanceTo(1_000);
  }

  async type(line: string): Promise<Typed> {
    const [command, selector = this.nodes.join()] = line.split(' ');
    const { core } = this.#cluster;
    if (command === 'status') return { isOk: true, text: this.#advice() };
    if (command === 'put' || command === 'quorum') return this.#act(line);
    if (command === 'promote') {
      const node = core.node(selector);
      if (processOf(node) !== 'running') return { isOk: false, text: '' };
      const result = this.#promote(node, line.includes('--force'), line.includes('--dry-run'));
      if (result.ok && !line.includes('--dry-run')) this.#recorded.leader = node.id;
      if (result.ok) return { isOk: true, text: '' };
      const next = refinePlans(result.next ?? [], this.#conditions());
      return { isOk: false, text: formatAdvice({ finding: result.finding ?? result.message, next }, COMMANDS) };
    }
    const named = selector.split(',');
    if (command === 'partition' || command === 'heal') {
      if (line !== 'heal' && named.some((id) => processOf(core.node(id)) !== 'running')) return { isOk: false, text: '' };
      for (const [a, b] of pairsOf(this.nodes, line === 'heal' ? [] : [named]))
        for (const link of [`${a} ${b}`, `${b} ${a}`]) this.#cuts[command === 'heal' ? 'delete' : 'add'](link);
      return this.#sendCuts();
    }
    for (const id of named) {
      if (line.includes('--purge')) {
        this.#act(`kill ${id}`);
        Object.assign(core.node(id), { store: new MemoryStore(digestOf), hard: null });
      }
      this.#act(`${command} ${id}`);
    }
    return this.#sendCuts();
  }

  #sendCuts(): Typed {
    const { core } = this.#cluster;
    for (const node of core.nodes) {
      const others = this.nodes.filter((id) => id !== node.id);
      const nodes = new Map(others.map((id) => [id, { cut: this.#cuts.has(`${node.id} ${id}`) ? ('both' as const) : null }]));
      core.drive(node, { t: 'setNetwork', change: { nodes } });
    }
    return { isOk: true, text: '' };
  }

  async isWritable(): Promise<boolean> {
    this.#cluster.advanceTo(this.#cluster.now + SETTLE_MS);
    return this.#act('put').isOk;
  }

  async hasLostWrites(): Promise<boolean> {
    return this.#cluster.lost.length > 0;
  }

  isStateVisible(): boolean {
    const { nodes } = this.#cluster.core;
    const silent = nodes.filter((node) => processOf(node) !== 'running');
    const newestEpoch = Math.max(...nodes.map(epochOf));
    const newest = nodes.filter((node) => epochOf(node) === newestEpoch);
    const isNewestKnown =
      newest.some((node) => !silent.includes(node) || node.id === this.#lastLeader()) || silent.every((node) => newest.includes(node));
    const hasMissedPromotion = newest.every((node) => silent.includes(node));
    const namesReplacedLeader = hasMissedPromotion && this.#cluster.leader === null && this.#lastLeader() !== this.#recorded.leader;
    return isNewestKnown && !namesReplacedLeader && silent.every((node) => !node.replica.follower.isBlank);
  }

  #act(line: string): Typed {
    const action = parseAction(line);
    let typed: Typed | undefined;
    this.#cluster.act(action.ok ? action.value : expect.fail(action.message), (outcome) => {
      typed = { isOk: outcome.ok, text: outcome.ok ? '' : outcome.message };
    });
    return this.#await(() => typed);
  }

  #await<T>(result: () => T | undefined): T {
    while (result() === undefined) this.#cluster.next(Number.POSITIVE_INFINITY);
    const { leader } = this.#cluster;
    if (leader?.replica.leader) this.#recorded.quorum = leader.replica.leader.quorum;
    return result() as T;
  }

  #promote(node: CoreNode, isForced: boolean, isDryRun: boolean): PromoteResult {
    // The simulation's own dry runs would replace this one.
    this.#cluster.advanceTo(ASK_MS * Math.ceil(this.#cluster.now / ASK_MS) + 1);
    const id = -1 - this.#promotions.size;
    this.#cluster.core.drive(node, {
      t: 'promote',
      id,
      isForced,
      isDryRun,
      gathers: true,
      quorum: null,
      timeoutMs: isDryRun ? 20 : 10_000,
    });
    return this.#await(() => this.#promotions.get(id));
  }

  #candidacyOf(node: CoreNode): NodeCandidacy | null {
    if (this.#cluster.leader !== null || processOf(node) !== 'running') return null;
    const result = this.#promote(node, false, true);
    if (result.ok) return { kind: 'safe' };
    return { kind: result.code === 'not_lossless' && this.#promote(node, true, true).ok ? 'unsafe' : 'impossible', why: '' };
  }

  #conditions(): Availability[] {
    const { core, leader } = this.#cluster;
    const signals = { isCut: false, isAnswering: true, isStreaming: true };
    const nodes = core.nodes.map((node) => ({
      id: node.id,
      condition: conditionOf({ ...signals, process: processOf(node) }),
      isBlank: isBlank(node),
    }));
    return withPartitions(nodes, leader?.id ?? null, this.#cuts);
  }

  /** As in `status`, the responses count before the state file. So nodes that have missed a promotion name the replaced leader. */
  #lastLeader(): string {
    const { core, leader } = this.#cluster;
    const running = core.nodes.filter((node) => processOf(node) === 'running');
    const newest = running.toSorted((a, b) => a.replica.epoch - b.replica.epoch).at(-1);
    return leader?.id ?? newest?.replica.leaderId ?? this.#recorded.leader;
  }

  #advice(): string {
    const { core, leader } = this.#cluster;
    const nodes = this.#conditions().map((seen) => {
      const node = core.node(seen.id);
      return { ...seen, candidacy: this.#candidacyOf(node), isBlank: isBlank(node), isNotedLeader: node.id === this.#recorded.leader };
    });
    const running = core.nodes.filter((node) => processOf(node) === 'running');
    const kMins = running.flatMap(({ replica }) => replica.leader?.kMin ?? replica.follower.position.kMin ?? []);
    const seen = {
      nodes,
      leader: leader?.id ?? null,
      lastLeader: this.#lastLeader(),
      quorum: this.#recorded.quorum,
      kMin: kMins.length === 0 ? this.#recorded.quorum : Math.min(...kMins),
      store: 'sqlite',
    } as const;
    const diagnosis = diagnose(seen);
    return diagnosis === null ? '' : formatDiagnosis(seen, diagnosis, COMMANDS).advice;
  }
}

test('the advice leads to a successful write, without a circle, without needless force, and without a loss that it did not announce', {
  timeout: 120_000 + 300 * SEEDS.length,
}, async () => {
  const advised = new Set<string>();
  for (const seed of SEEDS) {
    const prng = new Prng(seed);
    const terminal = new SimulatedTerminal(1 + prng.int(5), seed);
    const faults = drawFaults(prng, terminal.nodes);
    if (seed % 2 === 0) faults.splice(1 + prng.int(faults.length), 0, `promote ${pick(prng, terminal.nodes)}`);
    for (const fault of faults) {
      await terminal.type('put');
      await terminal.type(fault);
    }
    if (await terminal.isWritable()) continue;
    const question = pick(prng, ['status', `promote ${pick(prng, terminal.nodes)}`]);
    const commands = await followAdvice(terminal, prng, [question], [`seed ${seed}, ${terminal.nodes.length} nodes: ${faults.join('; ')}`]);
    for (const line of commands) advised.add(line.replace(/ [n\d,]+/, ''));
  }
  if (!HAS_USUAL_SEEDS || !HAS_ALL_SEEDS) return;
  expect([...advised]).toEqual(expect.arrayContaining(['restart', 'resume', 'heal', 'quorum', 'promote', 'promote --force']));
});

// Few random states lose the leader and just enough followers to make a promotion unsafe.
test.each(['kill', 'pause', 'partition'])('no plan needs force after the death of the leader, and %s of a follower', async (fault) => {
  const advised: string[] = [];
  // The seed chooses among the plans.
  for (const seed of [1, 2, 3, 4, 5, 6]) {
    const terminal = new SimulatedTerminal(4, seed);
    for (const line of ['put', `${fault} n5`, 'kill n1']) await terminal.type(line);
    advised.push(...(await followAdvice(terminal, new Prng(seed), ['status'], [`seed ${seed}`])));
  }
  // Otherwise, the plan with a promotion repeats a command of the first plan, and is not shown.
  if (fault === 'pause') expect(advised).toContain('promote n2');
  expect(advised.join()).not.toContain('--force');
});

test('a leader fills a purged follower by force if too few other nodes respond', async () => {
  const advised: string[] = [];
  for (const seed of [1, 2, 3, 4]) {
    const terminal = new SimulatedTerminal(4, seed);
    for (const line of ['quorum 3', 'put', 'kill n5', 'pause n2', 'restart n4 --purge']) await terminal.type(line);
    expect(await terminal.isWritable()).toBe(false);
    advised.push(...(await followAdvice(terminal, new Prng(seed), ['status'], [`seed ${seed}`])));
  }
  expect(advised).toContain('promote n1 --force');
});
