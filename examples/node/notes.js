// An application that writes to the primary and reads from a replica.
import pg from 'pg';

const { DATABASE_URL, REPLICA_DATABASE_URL = DATABASE_URL } = process.env;
export const primary = new pg.Pool({ connectionString: DATABASE_URL });
export const replica = new pg.Pool({ connectionString: REPLICA_DATABASE_URL });

export async function migrate() {
  await primary.query('create table if not exists notes (id serial primary key, text text not null)');
}

async function insert(text) {
  const { rows } = await primary.query('insert into notes (text) values ($1) returning id', [text]);
  return rows[0].id;
}

export async function find(id, database = replica) {
  const { rows } = await database.query('select id, text from notes where id = $1', [id]);
  return rows[0];
}

/** The bug: the replica does not have the row yet. */
export async function createNote(text) {
  return find(await insert(text));
}

/** The correction: a request reads its own write from the primary. */
export async function createNoteCorrected(text) {
  return find(await insert(text), primary);
}
