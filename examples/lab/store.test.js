// The integration test. Start the servers with `docker compose up --build -d`, and then run `npm test`.
import assert from 'node:assert/strict';
import { test } from 'node:test';

const LEADER = 'http://127.0.0.1:8080';

test('the leader returns a value that was written', async () => {
  const written = await fetch(`${LEADER}/write`, { method: 'POST', body: JSON.stringify({ key: 'colour', value: 'blue' }) });
  assert.equal(written.status, 200);
  const read = await fetch(`${LEADER}/read?key=colour`);
  assert.equal((await read.json()).value, 'blue');
});
