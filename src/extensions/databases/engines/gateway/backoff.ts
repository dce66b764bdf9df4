/**
 * Slows down a replica that connects in vain. Its server tries again up to ten times a second, and logs each failure, so the gateway
 * lets its connections wait.
 */
import { until } from '../../../../io/wait.ts';
import type { Ms } from '../../../../lib/units.ts';
import type { GatewayContext } from './context.ts';
import type { PrimaryPhase } from './leadership.ts';
import type { Opening } from './opening.ts';

const FIRST_MS: Ms = 100;
/** Below the 60 s after which MariaDB and Redis give a connection up. */
const LONGEST_MS: Ms = 45_000;
const POLL_MS: Ms = 25;

export class Backoff {
  readonly #context: GatewayContext;
  readonly #opening: Opening;
  /** By node: how long its next futile connection waits. The time doubles with each connection, and begins again in a new phase. */
  readonly #next = new Map<number, { readonly phase: PrimaryPhase; readonly waitMs: Ms }>();

  constructor(context: GatewayContext, opening: Opening) {
    this.#context = context;
    this.#opening = opening;
  }

  /** Call it for each connection. It returns early when the phase changes, or when the primary becomes available. */
  async wait(node: number): Promise<void> {
    const { leadership, servers, time } = this.#context;
    const { phase } = leadership;
    const next = this.#next.get(node);
    const waitMs = next?.phase === phase ? next.waitMs : 0;
    this.#next.set(node, { phase, waitMs: Math.min(LONGEST_MS, Math.max(FIRST_MS, 2 * waitMs)) });
    if (waitMs === 0 || phase.name === 'promoting') return;
    // Only a futile connection waits: there is no primary to follow, or the replica cannot catch up with it.
    // `obstacle` is the reason why the primary does not take writes.
    const lacksPrimary = (): boolean => this.#opening.obstacle !== null;
    const isStuck = !lacksPrimary() && (await servers.whyReplicaIsStuck(node)) !== null;
    await until(() => phase !== leadership.phase || !(isStuck || lacksPrimary()), { withinMs: waitMs, everyMs: POLL_MS, time });
  }
}
