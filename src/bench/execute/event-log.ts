/**
 * Records the events of a run: its actions and faults with their times. An event is an instant, such as a promotion, or a period, such as the
 * time from `kill n2` to `restart n2`. Reports draw the events on their timelines, and divide a load into phases at them.
 *
 * `TRAITS[kind].endedBy` lists the actions that undo a fault of this kind. A `one-way` partition cuts only one direction of a link.
 */
import { type Action, type EventKind, TRAITS } from '../../cluster/model/action.ts';
import type { NodePair } from '../../cluster/spec/runtime-settings.ts';
import { formatDistribution } from '../../lib/distribution.ts';
import type { Ms } from '../../lib/units.ts';
import type { RunEvent } from '../analysis/schemas/result-schema.ts';

const PARTITION_KINDS: readonly EventKind[] = ['partition', 'one-way'];

/** An action on nodes, and the links that it cut or healed. */
interface LoggedAction {
  readonly kind: EventKind;
  readonly text: string;
  readonly nodes: readonly string[];
  readonly pairs?: readonly NodePair[];
  /** Absent for a failover, which is no action of the run. */
  readonly action?: Action;
  readonly beganMs?: Ms;
  readonly gatheredFrom?: readonly string[] | undefined;
}

/** What a report needs to know of an action besides its kind and its nodes. */
type Operands = Pick<RunEvent, 'groups' | 'by' | 'is_forced' | 'is_alone' | 'gathered_from' | 'quorum' | 'began_ms'>;

function operandsOf(action: Action | undefined): Operands {
  if (action?.kind === 'quorum') return { quorum: action.quorum };
  if (action?.kind === 'partition') return { groups: action.groups };
  if (action?.kind === 'promote' && action.isForced) return { is_forced: true, ...(action.isAlone && { is_alone: true }) };
  if (action?.kind === 'slow-disk') return { by: formatDistribution(action.by) };
  return {};
}

/** One fault at one node. */
interface NodeFault {
  readonly kind: EventKind;
  readonly text: string;
  readonly operands: Operands;
  readonly node: string;
  readonly atMs: Ms;
  /** The nodes from which a partition still separates this one; empty for other faults. */
  readonly separatedFrom: Set<string>;
  untilMs: Ms | null;
}

/** A fault lasts until an action undoes it at the same node, and a partition until the node has all its links back. */
export class EventLog {
  readonly #faults: NodeFault[] = [];
  readonly #instants: RunEvent[] = [];

  /** Records when an action took effect. */
  add(action: LoggedAction, atMs: Ms): void {
    const { kind, text, nodes, pairs = [] } = action;
    let operands = operandsOf(action.action);
    if (action.beganMs !== undefined) operands = { ...operands, began_ms: action.beganMs };
    if (action.gatheredFrom !== undefined) operands = { ...operands, gathered_from: [...action.gatheredFrom] };
    for (const fault of this.#faults) {
      if (fault.untilMs === null && applyRecovery(fault, action)) fault.untilMs = atMs;
    }
    // An action that nothing undoes, such as a promotion, is an instant and not a period.
    if (TRAITS[kind].endedBy.length === 0) {
      this.#instants.push({ kind, text, nodes: [...nodes], ...operands, at_ms: atMs, until_ms: null });
      return;
    }
    for (const node of nodes) {
      // A node that is down cannot go down again, but a partition can be extended by another one.
      const isDuplicate =
        !PARTITION_KINDS.includes(kind) &&
        this.#faults.some((fault) => fault.node === node && fault.kind === kind && fault.untilMs === null);
      if (!isDuplicate) this.#faults.push({ kind, text, operands, node, atMs, separatedFrom: peersIn(node, pairs), untilMs: null });
    }
  }

  /** Ends all faults, because the cluster was removed. */
  endAll(atMs: Ms): void {
    for (const fault of this.#faults) fault.untilMs ??= atMs;
  }

  /**
   * Returns the events up to `nowMs` in the order in which they began. Faults that still last then end at `nowMs`. Nodes whose faults began and ended
   * together share an event.
   */
  list(nowMs: Ms): RunEvent[] {
    const merged = new Map<string, RunEvent>();
    for (const { kind, text, operands, node, atMs, untilMs: endMs } of this.#faults) {
      const untilMs = Math.min(endMs ?? nowMs, nowMs);
      const key = `${kind} ${text} ${atMs} ${untilMs}`;
      const nodes = [...(merged.get(key)?.nodes ?? []), node];
      merged.set(key, { kind, text, nodes, ...operands, at_ms: atMs, until_ms: untilMs });
    }
    return [...this.#instants, ...merged.values()].filter(({ at_ms: atMs }) => atMs <= nowMs).sort((a, b) => a.at_ms - b.at_ms);
  }
}

/** Applies an action to a fault, and returns whether the fault has ended by it. */
function applyRecovery(fault: NodeFault, { kind, nodes, pairs = [] }: LoggedAction): boolean {
  if (!TRAITS[fault.kind].endedBy.includes(kind)) return false;
  if (!PARTITION_KINDS.includes(fault.kind)) return nodes.includes(fault.node);
  for (const partner of peersIn(fault.node, pairs)) fault.separatedFrom.delete(partner);
  return fault.separatedFrom.size === 0;
}

function peersIn(node: string, pairs: readonly NodePair[]): Set<string> {
  return new Set(pairs.filter((pair) => pair.includes(node)).map(([a, b]) => (a === node ? b : a)));
}
