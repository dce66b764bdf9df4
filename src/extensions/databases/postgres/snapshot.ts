/** Reads the versions of all keys in one transaction, which does not see the writes that follow its first query. */
import type { Client } from 'pg';
import { readInBatches, SNAPSHOT_ROWS, type SnapshotContents, type SnapshotReader, type SnapshotRow } from '../engines/snapshot.ts';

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
    await this.#client.query('declare versions cursor for select key, seq::float8 from kv');
    const contents = await readInBatches(async () => {
      const { rows } = await this.#client.query<SnapshotRow>(`fetch ${SNAPSHOT_ROWS} from versions`);
      return rows;
    });
    await this.#client.query('commit');
    return contents;
  }

  close(): void {
    void this.#client.end().catch(() => undefined);
  }
}
