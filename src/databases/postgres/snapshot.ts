/** Reads the versions of all keys in one transaction, which does not see the writes that follow its first query. */
import type { Client } from 'pg';
import { SNAPSHOT_ROWS, type SnapshotContents, type SnapshotReader } from '../snapshot.ts';

export class PostgresSnapshotReader implements SnapshotReader {
  readonly #client: Client;

  /** @param client a connection that only this reader uses */
  constructor(client: Client) {
    this.#client = client;
  }

  async begin(): Promise<void> {
    // PostgreSQL takes the snapshot at the first query of a transaction, and not at `begin`.
    await this.#client.query('begin transaction isolation level repeatable read read only; select 1');
  }

  async read(): Promise<SnapshotContents> {
    const seqByKey = new Map<string, number>();
    await this.#client.query('declare versions cursor for select key, seq::float8 from kv');
    for (;;) {
      const { rows } = await this.#client.query<{ key: string; seq: number }>(`fetch ${SNAPSHOT_ROWS} from versions`);
      if (rows.length === 0) break;
      for (const { key, seq } of rows) seqByKey.set(key, seq);
    }
    await this.#client.query('commit');
    return { seqByKey };
  }

  close(): void {
    void this.#client.end().catch(() => undefined);
  }
}
