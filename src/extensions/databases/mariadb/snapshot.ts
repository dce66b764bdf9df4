/** Reads the versions of all keys in one transaction, which does not see the writes that follow its start. */
import { readInBatches, SNAPSHOT_ROWS, type SnapshotContents, type SnapshotReader } from '../engines/snapshot.ts';
import type { Connection } from './connection.ts';

const NEXT_VERSIONS = `select name, seq from kv where name >= ? order by name limit ${SNAPSHOT_ROWS}`;

export class MariadbSnapshotReader implements SnapshotReader {
  readonly #client: Connection;

  /** @param client a connection that only this reader uses, at the isolation level REPEATABLE READ */
  constructor(client: Connection) {
    this.#client = client;
  }

  async begin(): Promise<void> {
    await this.#client.query('start transaction with consistent snapshot, read only');
  }

  async read(): Promise<SnapshotContents> {
    let from = Buffer.of();
    const contents = await readInBatches(async () => {
      const rows = await this.#client.execute<{ name: Buffer; seq: number }>(NEXT_VERSIONS, [from]);
      const last = rows.at(-1);
      // This is the smallest name after the last one.
      if (last !== undefined) from = Buffer.concat([last.name, Buffer.of(0)]);
      return rows.map(({ name, seq }) => ({ key: name.toString(), seq }));
    });
    await this.#client.query('commit');
    return contents;
  }

  close(): void {
    this.#client.close();
  }
}
