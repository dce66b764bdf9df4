/**
 * Decides what keeps a cluster from taking writes, and what helps. `status`, `promote`, `put`, `doctor` and the dashboard all use
 * it, so that none of them recommends a command that would be refused. It gets all facts from its caller (advice.ts).
 */

import { traitsOf } from '../../databases/traits.ts';
import { majorityOf } from '../../lib/majority.ts';
import { suggest } from '../../lib/suggested-command.ts';
import type { StoreName } from '../../store/api/store.ts';
import { type Action, nodesOf } from './action.ts';
import { formatAction } from './action-text.ts';

/**
 * `cut off`: no message passes between the node and the leader, or only in one direction.
 * `catching up`: it was away, or is new, and gets what it missed.
 * `unreachable`: its process runs, or runs elsewhere, and does not answer.
 */
export type NodeCondition = 'running' | 'catching up' | 'cut off' | 'paused' | 'stopped' | 'unreachable';

/** What is known of a node, from outside and by its leader. */
export interface Signs {
  readonly process: 'running' | 'paused' | 'stopped' | 'elsewhere';
  /** True if no message passes between the node and the leader, or only in one direction. */
  readonly isCut: boolean;
  /** True if it answers, or if the leader says so: only the leader has to reach it. */
  readonly isAnswering: boolean;
  /** False if the leader still sends it what it missed. */
  readonly isStreaming: boolean;
}

/** Every part of kvctl that names the condition of a node has it from here. */
export function conditionOf({ process, isCut, isAnswering, isStreaming }: Signs): NodeCondition {
  if (process === 'paused' || process === 'stopped') return process;
  if (isCut) return 'cut off';
  if (!isAnswering) return 'unreachable';
  return isStreaming ? 'running' : 'catching up';
}

/** What would become of a promotion of a node, as the node itself says. */
export type Candidacy =
  /** It could lead, and no acknowledged write would be lost. */
  | { readonly kind: 'safe' }
  /** It needs a forced promotion, because acknowledged writes may be lost. `why` is a sentence of the node. */
  | { readonly kind: 'unsafe'; readonly why: string }
  /** It cannot lead now. */
  | { readonly kind: 'impossible'; readonly why: string };

export interface SeenNode {
  readonly id: string;
  readonly condition: NodeCondition;
  /** What would become of a promotion of the node; null while there is a leader, and if the node has not reported it yet. */
  readonly candidacy: Candidacy | null;
  /** True for a node that lost its data and has not been filled again. It cannot store a write yet, and counts for no majority. */
  readonly isBlank?: boolean;
  /** True for a node that lost the end of its log. It counts for no majority, but can be forced to lead. */
  readonly isOutdated?: boolean;
  /** Set if the node cannot run with its files, so that a plain restart does not help. */
  readonly damage?: SeenDamage;
}

export interface SeenDamage {
  /** True if the files can be read, so that `restart --force` can accept them as they are. */
  readonly isAcceptable: boolean;
  /** True if the node has promised a newer epoch than the running nodes know, so that they may lack its writes. */
  readonly isAhead: boolean;
}

export interface SeenCluster {
  readonly nodes: readonly SeenNode[];
  /** The node that takes writes; null if none does. */
  readonly leader: string | null;
  /** The leader, or the last one that was seen. */
  readonly lastLeader: string | null;
  readonly quorum: number;
  /** The smallest quorum of a write that some node may lack; by default `quorum`. */
  readonly kMin?: number;
  readonly store: StoreName;
  /** True if another node takes over by itself when the leader is gone, and none has said why it cannot. */
  readonly hasSuccessor?: boolean;
}

/** What to do: an action, or something else. */
export type Remedy =
  | Return
  | Extract<Action, { readonly kind: 'quorum' }>
  | (Extract<Action, { readonly kind: 'promote' }> & { readonly isLastLeader?: true })
  /** The nodes choose a leader by themselves. */
  | { readonly kind: 'wait' }
  /** No node has data any more. */
  | { readonly kind: 'renew' }
  /** The leader opens a new epoch by force, so that nodes without data need not wait for others. */
  | { readonly kind: 'refill'; readonly nodes: string }
  /** The nodes delete their damaged data, and a leader fills them again. */
  | { readonly kind: 'purge'; readonly nodes: string; readonly isForced: boolean }
  /** The nodes go on with their damaged data. */
  | { readonly kind: 'accept'; readonly nodes: string }
  /** No node has said that it could lead; asked with more time, it says why not. */
  | { readonly kind: 'ask'; readonly nodes: string };
/** What makes nodes available again. */
export type Return =
  | { readonly kind: 'restart' | 'resume'; readonly nodes: string }
  | { readonly kind: 'heal'; readonly groups: readonly [string] };

export interface Diagnosis {
  /** `too few`: a node leads, but fewer followers than the quorum can have a write. */
  readonly kind: 'too few' | 'no leader';
  /** How many nodes can have a write: followers if one leads, else all. */
  readonly there: number;
  /** The last leader, if its process runs and does not answer: perhaps it is only slow. */
  readonly silent: string | null;
  /** Each of them helps. One that needs several steps has them all. */
  readonly ways: readonly (readonly Remedy[])[];
}

/** Whether the node can store writes now, so that a quorum may count on it. */
export function isThere({ condition }: Pick<SeenNode, 'condition'>): boolean {
  return condition === 'running' || condition === 'catching up';
}

/** Returns the followers that can store what the leader sends now. A leader that is cut off reaches none. */
export function reachedFrom<Node extends Pick<SeenNode, 'id' | 'condition' | 'isBlank'>>(cluster: {
  readonly nodes: readonly Node[];
  readonly leader: string | null;
}): readonly Node[] {
  const { nodes, leader } = cluster;
  if (nodes.some(({ id, condition }) => id === leader && condition === 'cut off')) return [];
  const isFilling = canBeFilled(nodes);
  return nodes.filter((node) => node.id !== leader && isThere(node) && (isFilling || !node.isBlank));
}

/**
 * Returns true if nodes without data can be filled again. They first ask for their old promises: a majority of the other nodes
 * that has data, or else all other nodes. See docs/protocol.md, "Followers that were down".
 */
function canBeFilled(nodes: readonly Holding[]): boolean {
  return nodes.every(isThere) || holdersAmong(nodes).length >= majorityOf(nodes.length - 1);
}

type Holding = Pick<SeenNode, 'condition' | 'isBlank' | 'isOutdated'>;

/** Returns the nodes that are there and have all their data. */
function holdersAmong<Node extends Holding>(nodes: readonly Node[]): readonly Node[] {
  return nodes.filter((node) => isThere(node) && !node.isBlank && !node.isOutdated);
}

/** Returns null if the cluster can take writes. */
export function diagnose(cluster: SeenCluster): Diagnosis | null {
  const { leader, nodes, quorum, store } = cluster;
  if (leader === null) return withLastLeader(noLeader(cluster), cluster.lastLeader);
  const followers = nodes.filter(({ id }) => id !== leader);
  const there = reachedFrom(cluster).length;
  if (quorum <= there) return null;
  const cut = nodes.find(({ id, condition }) => id === leader && condition === 'cut off');
  if (cut !== undefined) return { kind: 'too few', there, silent: null, ways: [bringBack([cut])] };
  const away = followers.filter((node) => !isThere(node)).sort((a, b) => Number(isDamaged(a)) - Number(isDamaged(b)));
  // Blank followers wait until all other nodes are back, unless an operator decides that those never will.
  const areWaiting = followers.some((node) => node.isBlank && isThere(node)) && !canBeFilled(nodes);
  // Nodes that kept their data in memory come back without them, and are filled under the same condition.
  const needsAll = areWaiting || (store === 'memory' && !canBeFilled(nodes));
  const needed = needsAll ? away : away.slice(0, quorum - there);
  const back = [...bringBack(needed.filter((node) => !isDamaged(node))), ...(needed.some(isDamaged) ? purge(nodes, true) : [])];
  const refill: readonly Remedy[] = areWaiting ? [{ kind: 'refill', nodes: leader }] : [];
  const ways = [back, refill, areWaiting ? [] : lower(cluster, there)];
  return { kind: 'too few', there, silent: null, ways: ways.filter((way) => way.length > 0) };
}

function withLastLeader(diagnosis: Diagnosis, lastLeader: string | null): Diagnosis {
  const marked = (step: Remedy): Remedy => (step.kind === 'promote' && step.nodes === lastLeader ? { ...step, isLastLeader: true } : step);
  return { ...diagnosis, ways: diagnosis.ways.map((steps) => steps.map(marked)) };
}

function noLeader(cluster: SeenCluster): Diagnosis {
  const { nodes, lastLeader, quorum, store, hasSuccessor = false } = cluster;
  const there = holdersAmong(nodes).length;
  if (hasSuccessor && there >= majorityOf(nodes.length)) return { kind: 'no leader', there, silent: null, ways: [[{ kind: 'wait' }]] };
  if (nodes.some(isDamaged)) return { kind: 'no leader', there, silent: null, ways: waysPastDamage(cluster) };
  const away = nodes.filter((node) => !isThere(node));
  const last = away.find(({ id }) => id === lastLeader);
  const silent = last?.condition === 'unreachable' ? last.id : null;
  // A leader that kept its data in memory starts empty, and must not lead those that have some.
  const isEmptied = store === 'memory' && last?.condition === 'stopped' && away.length < nodes.length;
  const others = away.filter((node) => node !== last);
  // The last leader needs a majority of the nodes, too.
  const { successor } = traitsOf(store);
  const hasVotes = successor !== 'any';
  const missing = hasVotes ? Math.max(0, majorityOf(nodes.length) - there) : 0;
  // The next leader takes writes only if enough followers can store them.
  const absent = Math.max(missing, Math.min(quorum + 1 - there, away.length));
  if (successor === 'elected')
    return { kind: 'no leader', there, silent, ways: [missing === 0 ? [{ kind: 'wait' }] : bringBack(away.slice(0, missing))] };
  // Nodes that kept their data in memory come back without them.
  const returning = away.filter(({ condition }) => store !== 'memory' || condition !== 'stopped');
  if (hasVotes && there + returning.length < majorityOf(nodes.length))
    return { kind: 'no leader', there, silent, ways: [refillFrom(nodes, returning, quorum)] };
  const next = missing > 0 ? [] : promotion(nodes);
  const byPromotion = [...bringBack(others.slice(0, absent)), ...next];
  // A leader that lost its data must not lead the others again.
  if (last === undefined || isEmptied) {
    const mayBecomeSafe = next.some((step) => step.kind === 'promote' && step.isForced) && returning.length > 0;
    return { kind: 'no leader', there, silent, ways: mayBecomeSafe ? [bringBack(returning), byPromotion] : [byPromotion] };
  }
  const byReturn = bringBack([last, ...others].slice(0, Math.max(1, absent)));
  return { kind: 'no leader', there, silent, ways: next.length === 0 ? [byReturn] : [byReturn, byPromotion] };
}

function isDamaged({ damage }: SeenNode): boolean {
  return damage !== undefined;
}

/** Returns what helps if there is no leader, and some nodes cannot start. A way that may lose data is named only if no other exists. */
function waysPastDamage({ nodes, lastLeader, quorum, kMin = quorum }: SeenCluster): Diagnosis['ways'] {
  const damaged = nodes.filter(isDamaged);
  const safe = nodes.find(({ candidacy }) => candidacy?.kind === 'safe');
  if (safe !== undefined) return [[{ kind: 'promote', nodes: safe.id, isForced: false }, ...purge(nodes, true)]];
  const absent = nodes.filter((node) => !isThere(node) && !isDamaged(node));
  if (absent.length > 0) return [bringBack(absent)];
  const holders = holdersAmong(nodes);
  const next = holders.find(({ id }) => id === lastLeader) ?? holders[0];
  const refill: readonly Remedy[] = next === undefined ? [] : [...purge(nodes, false), { kind: 'refill', nodes: next.id }];
  // An acknowledged write is on its leader and on at least kMin followers.
  const hasEveryWrite = next !== undefined && (next.id === lastLeader || nodes.length - holders.length <= kMin);
  if (hasEveryWrite && !damaged.some(({ damage }) => damage?.isAhead)) return [refill];
  const acceptable = damaged.filter(({ damage }) => damage?.isAcceptable).map(({ id }) => id);
  const accept: readonly Remedy[] = acceptable.length === 0 ? [] : [{ kind: 'accept', nodes: acceptable.join() }];
  return [accept, refill].filter((way) => way.length > 0);
}

/** Without force, `restart --purge` needs a leader, and a majority that keeps its data; see ../holders.ts. */
function purge(nodes: readonly SeenNode[], hasLeader: boolean): readonly Remedy[] {
  const kept = nodes.filter((node) => !isDamaged(node) && !node.isBlank).length;
  const isForced = !hasLeader || (kept < majorityOf(nodes.length) && nodes.length > 2);
  return [{ kind: 'purge', nodes: nodes.flatMap((node) => (isDamaged(node) ? node.id : [])).join(), isForced }];
}

/** Too few nodes have data to elect a leader. One of them has to be forced, as soon as a majority is there to be filled from it. */
function refillFrom(nodes: readonly SeenNode[], returning: readonly SeenNode[], quorum: number): readonly Remedy[] {
  const holders = [...outdatedFirst(nodes).filter((node) => isThere(node) && !node.isBlank), ...returning];
  const next = holders.find(({ candidacy }) => candidacy?.kind === 'unsafe') ?? holders[0];
  if (next === undefined) return [{ kind: 'renew' }];
  const away = nodes.filter((node) => !isThere(node) && node !== next);
  const missing = Math.max(majorityOf(nodes.length), quorum + 1) - nodes.filter((node) => isThere(node) || node === next).length;
  const back = bringBack([...(isThere(next) ? [] : [next]), ...away.slice(0, Math.max(0, missing))]);
  return [...back, { kind: 'promote', nodes: next.id, isForced: true }];
}

/** The rows of an outdated node are certainly kept only if it is the one that is forced to lead. */
function outdatedFirst(nodes: readonly SeenNode[]): readonly SeenNode[] {
  return [...nodes.filter(({ isOutdated }) => isOutdated), ...nodes.filter(({ isOutdated }) => !isOutdated)];
}

/** The node that loses nothing, else one that would have to be forced, else the question who could lead. */
function promotion(nodes: readonly SeenNode[]): readonly Remedy[] {
  const those = (kind: Candidacy['kind']) => outdatedFirst(nodes).find(({ candidacy }) => candidacy?.kind === kind);
  const next = those('safe') ?? those('unsafe');
  if (next !== undefined) return [{ kind: 'promote', nodes: next.id, isForced: next.candidacy?.kind === 'unsafe' }];
  const [first] = nodes.filter(isThere);
  return first === undefined ? [] : [{ kind: 'ask', nodes: first.id }];
}

/** Where a majority decides who leads, a lower quorum is in force once a majority has stored it. */
function lower({ nodes, store }: SeenCluster, there: number): readonly Remedy[] {
  const { onlyQuorum, successor } = traitsOf(store);
  const isPossible = onlyQuorum === null && (successor === 'any' || there + 1 >= majorityOf(nodes.length));
  return isPossible ? [{ kind: 'quorum', quorum: there }] : [];
}

/** Returns a step for each kind of absence. */
export function bringBack(away: readonly Pick<SeenNode, 'id' | 'condition'>[]): Return[] {
  const those = (...conditions: readonly NodeCondition[]) =>
    away.flatMap(({ id, condition }) => (conditions.includes(condition) ? id : [])).join();
  const steps: readonly Return[] = [
    { kind: 'resume', nodes: those('paused') },
    { kind: 'restart', nodes: those('stopped', 'unreachable') },
    { kind: 'heal', groups: [those('cut off')] },
  ];
  return steps.filter((step) => nodesOf(step) !== '');
}

export interface DiagnosisText {
  readonly finding: string;
  /** The commands to type; empty if there are none. */
  readonly advice: string;
}

/** The cluster that the commands in an advice are about. */
export interface CommandsFor {
  /** Selects it, like ` -n two`. */
  readonly option: string;
  /** False for a cluster that was named by `--leader`: kvctl can ask its nodes, but not start them. */
  readonly hasProcesses: boolean;
}

/** Puts it into words for a terminal. */
export function formatDiagnosis(
  { quorum }: Pick<SeenCluster, 'quorum'>,
  { kind, there, silent, ways }: Diagnosis,
  target: CommandsFor,
): DiagnosisText {
  const followers = quorum === 1 ? '1 follower' : `${quorum} followers`;
  const why = kind === 'no leader' ? 'there is no leader' : `${followers} must store it, and ${there === 0 ? 'none' : `only ${there}`} can`;
  const finding = silent === null ? `every write fails: ${why}` : `the last leader, ${silent}, does not respond`;
  return { finding, advice: formatRemedies(ways, target) };
}

export function formatRemedies(ways: Diagnosis['ways'], target: CommandsFor): string {
  return ways.map((steps) => steps.map((step) => formatRemedy(step, target)).join(' and ')).join(', or ');
}

export function formatRemedy(step: Remedy, { option, hasProcesses }: CommandsFor): string {
  switch (step.kind) {
    case 'quorum':
      return `lower the quorum with ${suggest(formatAction(step), option)}`;
    case 'promote': {
      const risk = step.isForced ? ', which may lose acknowledged writes' : '';
      const result = step.isLastLeader ? `${step.nodes} lead again` : 'another node lead';
      return `make ${result} with ${suggest(formatAction(step), option)}${risk}`;
    }
    case 'refill': {
      const command = formatAction({ kind: 'promote', nodes: step.nodes, isForced: true }, option);
      return `make ${step.nodes} fill the others with ${suggest(command, '')}, which may lose acknowledged writes`;
    }
    case 'purge': {
      const how = hasProcesses
        ? `with ${suggest(`restart ${step.nodes} --purge${step.isForced ? ' --force' : ''}`, option)}`
        : 'where it runs';
      return `delete the damaged data of ${step.nodes.replaceAll(',', ', ')} ${how}`;
    }
    case 'accept':
      return `accept the damaged data of ${step.nodes.replaceAll(',', ', ')} with ${suggest(`restart ${step.nodes} --force`, option)}, which may return wrong values`;
    case 'wait':
      return 'its nodes are about to replace the leader by themselves: ask again in a moment';
    case 'renew':
      return `start it again with ${suggest('down', option)} and ${suggest('up', option)}: no node has data any more`;
    case 'ask':
      return `check whether a node can be promoted with ${suggest(`promote ${step.nodes} --dry-run`, option)}`;
    default: {
      const [before, after] = { restart: ['start', ' again'], resume: ['resume', ''], heal: ['connect', ' again'] }[step.kind];
      const what = `${before} ${nodesOf(step)?.replaceAll(',', ', ')}${after}`;
      return hasProcesses || step.kind === 'heal' ? `${what} with ${suggest(formatAction(step), option)}` : `${what} where it runs`;
    }
  }
}
