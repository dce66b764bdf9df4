/**
 * `kvctl exec --hold`: the replicas apply nothing, except during `POST /catch-up` and during a promotion.
 *
 * A replica that has to connect to its primary again is released until it has, because a paused standby does not connect, and a
 * replica that has restarted counts only once it has caught up. A replica that does not respond is never released for that reason,
 * because it may only be slow.
 */
import { existsSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { sleep } from '../../io/wait.ts';
import type { Ms } from '../../lib/units.ts';
import type { NodeStatus, ReplicaStatus } from '../../store/api/api.ts';
import { isRefused, tryWithin } from '../engine.ts';
import { type Gateway, POLL_TIMEOUT_MS } from './gateway.ts';

/** How often the replicas are checked for a new connection. */
const WATCH_MS: Ms = 200;
/** How long a replica may take to stop applying. MariaDB first completes the transactions that it has begun. */
const PAUSE_MS: Ms = 10_000;

export class Hold {
  readonly #gateway: Gateway;
  /** Exists while the hold is on, so that it outlasts a restart of the gateway. */
  readonly #file: string;
  #isOn = false;
  /** How many releases are under way, and how many have begun. */
  #activeReleases = 0;
  #releases = 0;

  constructor(gateway: Gateway) {
    this.#gateway = gateway;
    this.#file = join(dirname(gateway.config.termFile), 'hold');
    if (existsSync(this.#file)) this.turnOn();
  }

  /** The replicas are held at the latest when the next `release` returns. */
  turnOn(): void {
    if (this.#isOn) return;
    writeFileSync(this.#file, '');
    this.#isOn = true;
    void this.#watch();
  }

  /** Lets the replicas apply their log during the work. Throws `storage_failed` if one that runs could not be held again. */
  async release<T>(work: () => Promise<T>): Promise<T> {
    const [result, failure] = await this.#release(work);
    if (failure !== null) throw failure;
    return result;
  }

  /** The same for a promotion, which has taken place even if a replica does not respond afterwards. */
  async releaseForPromotion<T>(work: () => Promise<T>): Promise<T> {
    return (await this.#release(work, POLL_TIMEOUT_MS))[0];
  }

  /** Returns the status of a node. A replica that it shows as ready is held by then, so that `restart` returns with the hold in force. */
  status(node: number): Promise<NodeStatus> {
    return this.#observe(
      () => this.#gateway.status(node),
      ({ replicas }) => replicas,
    );
  }

  async #release<T>(work: () => Promise<T>, pauseMs = PAUSE_MS): Promise<readonly [T, Error | null]> {
    if (!this.#isOn) return [await work(), null];
    this.#activeReleases += 1;
    this.#releases += 1;
    await Promise.all(this.#followers.map((node) => tryWithin(POLL_TIMEOUT_MS, this.#setHeld(node, false))));
    let failure: Error | null = null;
    const result = await work().finally(async () => {
      this.#activeReleases -= 1;
      this.#releases += 1;
      if (this.#activeReleases === 0) failure = await this.#holdAll(pauseMs);
    });
    return [result, failure];
  }

  /** Returns the error of a replica that runs and could not be held; null if there is none. */
  async #holdAll(timeoutMs: Ms): Promise<Error | null> {
    const hold = (node: number): Promise<Error | null> =>
      this.#gateway.awaitResponse(node, timeoutMs, this.#setHeld(node, true)).then(
        () => null,
        (error: Error) => (isRefused(error.cause) ? null : error),
      );
    return (await Promise.all(this.#followers.map(hold))).find((error) => error !== null) ?? null;
  }

  async #watch(): Promise<never> {
    const gateway = this.#gateway;
    const poll = async (): Promise<ReplicaStatus[]> => gateway.replicas(await gateway.engineStatus(gateway.engine.primary));
    for (;;) {
      await sleep(WATCH_MS);
      // While the primary is down, no replica can connect.
      await this.#observe(poll, (replicas) => replicas).catch(() => undefined);
    }
  }

  /** Polls, and then holds the replicas that stream, and releases those that have to connect. */
  async #observe<T>(poll: () => Promise<T>, replicasOf: (result: T) => readonly ReplicaStatus[]): Promise<T> {
    const releasesBefore = this.#releases;
    const result = await poll();
    if (!this.#isOn || this.#activeReleases > 0 || this.#releases !== releasesBefore) return result;
    const { engine, network } = this.#gateway;
    const changes = this.#followers.map((node) => {
      const replica = replicasOf(result).find((each) => each.node === this.#gateway.idOf(node));
      if (replica === undefined || network.isCut(node, engine.primary)) return null;
      const isConnecting = replica.link === 'catch-up';
      return isConnecting || replica.is_up ? tryWithin(POLL_TIMEOUT_MS, this.#setHeld(node, !isConnecting)) : null;
    });
    await Promise.all(changes);
    return result;
  }

  get #followers(): number[] {
    const { config, engine } = this.#gateway;
    return [...config.members.keys()].filter((node) => node !== engine.primary);
  }

  async #setHeld(node: number, isHeld: boolean): Promise<void> {
    const { engine, network, gate } = this.#gateway;
    // A promotion may go on after its request has timed out.
    if (engine.control === null || (isHeld && gate.promotion !== null)) return;
    if (!engine.control.pausesReplay) network.setHeld(node, isHeld);
    await engine.control.setHeld(node, isHeld);
  }
}
