// With one worker:       kvctl exec --engine postgres --hold -- npm test
// With parallel workers: kvctl exec --engine postgres --delay 200 -- npm test
// On a single database:  SINGLE_DATABASE=1 DATABASE_URL=postgres://… npm test
import { afterAll, beforeAll, expect, test } from 'vitest';
import { createNote, createNoteCorrected, find, migrate, primary, replica } from './notes.js';

/** Returns when the replicas have everything that was committed before the call. */
async function catchUp() {
  if (process.env.KVCTL_URL === undefined) return;
  // Skipping the delay would hide the stale reads of tests in other workers.
  const response = await fetch(`${process.env.KVCTL_URL}/catch-up?skip_delay=0`, { method: 'POST' });
  if (!response.ok) throw new Error(await response.text());
}

beforeAll(async () => {
  await migrate();
  await catchUp();
});
afterAll(() => Promise.all([primary.end(), replica.end()]));

// This test passes with one database, and fails with a replica that lags.
test('createNote returns the new note', async () => {
  expect(await createNote('hello')).toMatchObject({ text: 'hello' });
});

test('createNoteCorrected returns the new note', async () => {
  expect(await createNoteCorrected('hello')).toMatchObject({ text: 'hello' });
});

test('find reads a fixture from the replica', async () => {
  const { id } = await createNoteCorrected('fixture');
  await catchUp();
  expect(await find(id)).toMatchObject({ text: 'fixture' });
});
