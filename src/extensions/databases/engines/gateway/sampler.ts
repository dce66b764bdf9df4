/**
 * Polls the positions of the nodes in the background, so that a request for the lag can say since when a replica has lacked a write. The
 * results go to the tracker (tracker.ts).
 *
 * The primary is sampled ten times a second while it takes writes, and a replica
 * is observed only while it lacks some. In an idle cluster that leaves one sample a second, and one after traffic on a link.
 */
import type { Ms } from '../../../../lib/units.ts';
import type { GatewayContext } from './context.ts';

const SAMPLE_MS: Ms = 100;
const IDLE_MS: Ms = 1_000;
const REPLICA_MS: Ms = 500;
/** The pause after an observation is this many times as long as it took, up to a limit, because it may read a whole table. */
const PAUSE_PER_RESPONSE_TIME = 20;
const LONGEST_PAUSE_MS: Ms = 5_000;

export class Sampler {
  readonly #context: GatewayContext;
  /** By node; Infinity while a call is under way, so that none pile up at a frozen server. */
  readonly #dueAt = new Map<number, Ms>();
  #traffic = 0;

  constructor(context: GatewayContext) {
    this.#context = context;
  }

  /** Call it about every 100 ms for each node that accepts connections. */
  tick(node: number): void {
    const { leadership, tracker, network, time } = this.#context;
    const { phase, roles } = leadership;
    const dueAt = this.#dueAt.get(node) ?? 0;
    // Notes that a connected replica is still in contact with the primary.
    if (node !== roles.primary && !network.isCut(node, roles.primary)) tracker.recordContactWithPrimary(node, roles.primary);
    // Only a primary in the phase `open` takes writes.
    if (phase.name !== 'open' || dueAt === Number.POSITIVE_INFINITY) return;
    if (node === roles.primary) {
      if (this.#hasNewTraffic() || time.now() >= dueAt) void this.#run(node, this.#samplePrimaryUntilIdle());
      return;
    }
    const mayLackWrites = tracker.isBehind(node) || !tracker.of(node).isConnected;
    if (mayLackWrites && time.now() >= dueAt) void this.#run(node, this.#observeReplica(node));
  }

  /** Waits for a poll of the node, and schedules the next one. `work` resolves to the pause between the two. */
  async #run(node: number, work: Promise<Ms>): Promise<void> {
    this.#dueAt.set(node, Number.POSITIVE_INFINITY);
    const pauseMs = await work.catch(() => IDLE_MS);
    this.#dueAt.set(node, this.#context.time.now() + pauseMs);
  }

  /** Returns true if a write has passed the gateway, or data have passed a link, since the last call. */
  #hasNewTraffic(): boolean {
    const { links, network } = this.#context;
    const before = this.#traffic;
    // The sum has no unit, because only its change matters. `seeding.writes` counts the writes since the seed of the delays was set.
    this.#traffic = links.reduce((sum, { chunks }) => sum + chunks, network.seeding.writes);
    return this.#traffic !== before;
  }

  /** Returns the pause before the next sample. Together with the wait for the next `tick`, it lasts up to about a second. */
  async #samplePrimaryUntilIdle(): Promise<Ms> {
    const { servers, tracker, leadership, engine, time } = this.#context;
    const { phase } = leadership;
    // If the engine has no `sampleLog`, the history gets its positions from the ordinary observations (servers.ts).
    while (engine.sampleLog !== undefined && phase === leadership.phase) {
      await servers.samplePrimary();
      if (time.now() - tracker.history.lastWriteAt >= IDLE_MS) break;
      await time.delay(SAMPLE_MS);
    }
    return IDLE_MS - SAMPLE_MS;
  }

  async #observeReplica(node: number): Promise<Ms> {
    const { servers, time } = this.#context;
    const beganAt = time.now();
    await servers.observeWithoutLimit(node);
    return Math.min(LONGEST_PAUSE_MS, Math.max(REPLICA_MS, PAUSE_PER_RESPONSE_TIME * (time.now() - beganAt)));
  }
}
