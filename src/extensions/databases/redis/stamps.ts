/**
 * Detects which keys clients write, even with the same value. Redis stores nothing about that, but it sends an invalidation to a
 * connection that has read the key with CLIENT TRACKING. Each invalidation ends the stamp of its key.
 */
import { randomUUID } from 'node:crypto';
import { createClient, type RedisClientOptions } from '@redis/client';

export class StampTracker {
  readonly #client: ReturnType<typeof trackingClient>;
  readonly #stamps = new Map<string, string>();

  constructor(socket: object, options: Pick<RedisClientOptions, 'credentialsProvider'>) {
    this.#client = trackingClient(socket, options);
    this.#client.on('error', () => undefined);
    // Null stands for all keys, as after FLUSHDB.
    this.#client.on('invalidate', (key: Buffer | string | null) => (key === null ? this.#stamps.clear() : this.#stamps.delete(`${key}`)));
  }

  get isOpen(): boolean {
    return this.#client.isOpen;
  }

  async connect(): Promise<this> {
    await this.#client.connect();
    return this;
  }

  /** See `Engine.stamps`. */
  async stampsOf(keys: readonly string[]): Promise<string[]> {
    // A stamp is stored before its key is read, so that no invalidation can come too early for it.
    for (const key of keys) if (!this.#stamps.has(key)) this.#stamps.set(key, randomUUID());
    // The response follows the invalidations of all earlier writes.
    await this.#client.sendCommand(['EXISTS', ...keys]);
    return keys.map((key) => this.#stamps.get(key) ?? randomUUID());
  }

  close(): void {
    if (this.isOpen) this.#client.destroy();
  }
}

function trackingClient(socket: object, options: Pick<RedisClientOptions, 'credentialsProvider'>) {
  return createClient({
    ...options,
    socket: { ...socket, reconnectStrategy: false },
    RESP: 3,
    emitInvalidate: true,
    maintNotifications: 'disabled',
  });
}
