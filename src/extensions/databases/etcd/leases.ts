/**
 * The leases of the keys of a run. Revoking them removes the keys, and they expire if kvctl is killed.
 *
 * At each write, etcd checks the user's permission for every key of the write's lease, so a lease gets only a few keys.
 */
import { EXPIRE_S } from '../existing/existing.ts';
import type { EtcdClient } from './client.ts';

const KEYS_PER_LEASE = 100;
const KEEPALIVE_MS = 600_000;
/** How many leases are renewed or revoked at a time. */
const CONCURRENCY = 16;

export class Leases {
  readonly #client: EtcdClient;
  /** The number of each key's lease. */
  readonly #numbers = new Map<string, number>();
  /** The id of each lease that is granted or requested, by its number. */
  readonly #grants = new Map<number, Promise<string>>();
  /** The ids of the leases that are granted, and not revoked. */
  readonly #ids = new Set<string>();
  readonly #timer = setInterval(() => void this.#renew(), KEEPALIVE_MS).unref();

  constructor(client: EtcdClient) {
    this.#client = client;
  }

  /** Returns the id of the key's lease. Rejects if etcd does not grant it. */
  idFor(key: string): Promise<string> {
    const number = this.#numbers.get(key) ?? Math.floor(this.#numbers.size / KEYS_PER_LEASE);
    this.#numbers.set(key, number);
    return this.#grant(number);
  }

  /** Requests the leases for this many new keys, so that their writes need not wait. `idFor` repeats a request that fails. */
  async reserve(keys: number): Promise<void> {
    const first = Math.floor(this.#numbers.size / KEYS_PER_LEASE);
    const end = Math.ceil((this.#numbers.size + keys) / KEYS_PER_LEASE);
    await Promise.allSettled(Array.from({ length: end - first }, (_, index) => this.#grant(first + index)));
  }

  /** After a failure, another call continues with the remaining leases. */
  async revoke(): Promise<void> {
    clearInterval(this.#timer);
    await Promise.allSettled(this.#grants.values());
    await this.#forEach(async (ID) => {
      await this.#client.call('lease/revoke', { ID }).catch((error: Error) => {
        if (!error.message.includes('lease not found')) throw error;
      });
      this.#ids.delete(ID);
    });
  }

  #grant(number: number): Promise<string> {
    const grant = this.#grants.get(number) ?? this.#request(number);
    this.#grants.set(number, grant);
    return grant;
  }

  async #request(number: number): Promise<string> {
    try {
      const { ID } = await this.#client.call<{ ID: string }>('lease/grant', { TTL: `${EXPIRE_S}` });
      this.#ids.add(ID);
      return ID;
    } catch (error) {
      this.#grants.delete(number);
      throw error;
    }
  }

  /** A lease outlasts several renewals that fail. */
  #renew(): Promise<void> {
    return this.#forEach((ID) => this.#client.call('lease/keepalive', { ID }).catch(() => undefined));
  }

  async #forEach(send: (id: string) => Promise<unknown>): Promise<void> {
    const ids = [...this.#ids];
    while (ids.length > 0) await Promise.all(ids.splice(0, CONCURRENCY).map(send));
  }
}
