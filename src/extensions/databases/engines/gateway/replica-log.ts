/**
 * Logs each change of a replica's state once, with its reason. No decision depends on it.
 *
 * A replica is *blocked* while a session keeps it from applying the log. A *probe* asks the server whether it is stuck or blocked.
 */
import type { Ms } from '../../../../lib/units.ts';
import { isRefused } from '../engine.ts';
import type { GatewayContext } from './context.ts';
import type { Opening } from './opening.ts';

/** How often a server is asked for the faults that only it can report. More calls would distort measurements. */
const PROBE_MS: Ms = 5_000;

interface ReplicaState {
  readonly name: 'running' | 'connecting' | 'cut off' | 'stuck' | 'blocked' | 'paused' | 'stopped' | 'unreachable' | 'the primary';
  readonly reason: string;
}

interface LoggedReplica {
  /** The incarnation, or why the server accepts no connection; null before the first attempt. */
  contact: string | Error | null;
  /** What the last probe of this incarnation has found. */
  fault: ReplicaState | null;
  /** The state that was logged last, and all reasons that were logged for it, because the errors of retries can alternate. */
  logged: { readonly name: ReplicaState['name']; readonly reasons: Set<string> } | null;
}

export class ReplicaLog {
  readonly #context: GatewayContext;
  readonly #opening: Opening;
  readonly #entries: readonly LoggedReplica[];
  #isStopped = false;

  constructor(context: GatewayContext, opening: Opening) {
    this.#context = context;
    this.#opening = opening;
    this.#entries = context.servers.all.map(() => ({ contact: null, fault: null, logged: null }));
  }

  start(): void {
    for (const node of this.#context.servers.all) this.#probeLater(node);
  }

  stop(): void {
    this.#isStopped = true;
  }

  recordContact(node: number, contact: string | Error): void {
    const entry = this.#entries[node] as LoggedReplica;
    if (contact !== entry.contact) Object.assign(entry, { contact, fault: null });
  }

  /** Calls no server. */
  update(node: number): void {
    const { log, servers } = this.#context;
    const entry = this.#entries[node] as LoggedReplica;
    const state = this.#stateOf(node, entry);
    if (state === null) return;
    const { name, reason } = state;
    if (entry.logged?.name !== name) entry.logged = { name, reasons: new Set() };
    if (entry.logged.reasons.has(reason)) return;
    entry.logged.reasons.add(reason);
    log[name === 'stuck' || name === 'blocked' ? 'warn' : 'info']({ reason }, `${servers.idOf(node)} is ${name}`);
  }

  #stateOf(node: number, { contact, fault }: LoggedReplica): ReplicaState | null {
    const { leadership, replicas, servers, network } = this.#context;
    const { primary, epoch } = leadership.roles;
    if (node === primary) return { name: 'the primary', reason: `it leads in epoch ${epoch}` };
    if (contact === null) return null;
    // The gateway itself knows two reasons for a stuck replica: it cannot start without a log that the primary has lost, or its log does
    // not fit that of the primary.
    const excluded = contact instanceof Error ? servers.whyNeverOpens(node) : replicas.whyExcluded(node, contact, primary);
    if (excluded !== null) return { name: 'stuck', reason: excluded.finding };
    if (contact instanceof Error) return { name: isRefused(contact) ? 'stopped' : 'unreachable', reason: contact.message };
    if (fault !== null) return fault;
    if (network.isCut(node, primary)) return { name: 'cut off', reason: `a partition separates it from ${servers.idOf(primary)}` };
    const reason = this.#whyConnecting(node);
    return reason === null
      ? { name: 'running', reason: `it receives the log of ${servers.idOf(primary)}` }
      : { name: 'connecting', reason };
  }

  #whyConnecting(node: number): string | null {
    const { leadership, replicas, servers } = this.#context;
    const primary = servers.idOf(leadership.roles.primary);
    if (leadership.phase.name !== 'open' || this.#opening.obstacle !== null) return `${primary} takes no writes`;
    const failure = replicas.isCompared(node) ? null : this.#opening.whyNotCompared(node);
    if (failure !== null) return `its log could not be compared with that of ${primary}: ${failure}`;
    return replicas.isStreaming(node, leadership.linkGeneration) ? null : `it has not caught up with ${primary}`;
  }

  /** A frozen server has at most one probe waiting. */
  #probeLater(node: number): void {
    this.#context.time.after(PROBE_MS, () => {
      if (!this.#isStopped) void this.#probe(node).then(() => this.#probeLater(node));
    });
  }

  async #probe(node: number): Promise<void> {
    const entry = this.#entries[node] as LoggedReplica;
    const { contact } = entry;
    if (typeof contact !== 'string') return;
    // A probe that fails leaves the last fault unchanged. If the server has ended, the monitor reports that through `recordContact`.
    const fault = await this.#findFault(node).catch(() => entry.fault);
    if (contact !== entry.contact) return;
    entry.fault = fault;
    this.update(node);
  }

  async #findFault(node: number): Promise<ReplicaState | null> {
    const { leadership, replicas, engine, processes } = this.#context;
    const { roles, linkGeneration } = leadership;
    if (node === roles.primary) return null;
    if (processes.pidOf(node) !== null && !processes.isRunning(node)) return { name: 'paused', reason: 'its process does not run' };
    // With a large lag, the engine also asks whether the primary still has the missing log. A replica that streams does not need that.
    const assumedLag = replicas.isStreaming(node, linkGeneration) ? 1 : Number.POSITIVE_INFINITY;
    const stuck = await engine.whyReplicaIsStuck(node, assumedLag, roles.primary);
    if (stuck !== null) return { name: 'stuck', reason: withoutValues(stuck.finding) };
    const blocked = await engine.control?.whyReplayIsBlocked?.(node);
    return blocked ? { name: 'blocked', reason: blocked } : null;
  }
}

/** The error of a replay may quote a row or a statement, which must not be logged. */
function withoutValues(finding: string): string {
  const quote = finding.indexOf(" '");
  return quote === -1 ? finding : `${finding.slice(0, quote)} …`;
}
