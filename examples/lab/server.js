// One node of a replicated key-value store: the leader or a follower, as ROLE says.
// It has one typical mistake, which `kvctl check` finds.
import { createServer } from 'node:http';
import { json } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';

const IS_LEADER = process.env.ROLE === 'leader';
const FOLLOWERS = process.env.FOLLOWERS?.split(',') ?? [];
const WRITE_QUORUM = Number(process.env.WRITE_QUORUM);
const MIN_DELAY_MS = Number(process.env.MIN_DELAY_MS);
const MAX_DELAY_MS = Number(process.env.MAX_DELAY_MS);
const PORT = 8080;
const TIMEOUT_MS = 2000;

/** The newest entry of each key: { key, value, version }. */
const entries = new Map();
let lastVersion = 0;

/** Sends an entry to one follower after a random delay. Returns true if the follower has stored it. */
async function replicate(follower, entry) {
  await sleep(MIN_DELAY_MS + Math.random() * (MAX_DELAY_MS - MIN_DELAY_MS));
  try {
    const response = await fetch(`${follower}/replicate`, {
      method: 'POST',
      body: JSON.stringify(entry),
      signal: AbortSignal.timeout(TIMEOUT_MS),
    });
    await response.text();
    return response.ok;
  } catch {
    return false;
  }
}

/** Sends an entry to all followers at once. Returns true as soon as the quorum has it, and false if too few store it. */
function reachQuorum(entry) {
  return new Promise((resolve) => {
    let acks = 1;
    const resolveAtQuorum = () => {
      if (acks >= WRITE_QUORUM) resolve(true);
    };
    const requests = FOLLOWERS.map(async (follower) => {
      if (await replicate(follower, entry)) acks += 1;
      resolveAtQuorum();
    });
    resolveAtQuorum();
    Promise.all(requests).then(() => resolve(false));
  });
}

async function write(body) {
  if (!IS_LEADER) return [403, { error: 'only the leader accepts writes' }];
  if (typeof body?.key !== 'string' || body.value === undefined) return [400, { error: 'expected a key and a value' }];
  lastVersion += 1;
  const entry = { key: body.key, value: body.value, version: lastVersion };
  entries.set(entry.key, entry);
  return (await reachQuorum(entry)) ? [200, entry] : [503, { error: 'too few followers have stored the write' }];
}

/** Messages overtake each other, so a follower ignores an entry that is older than the stored entry. */
function receive(entry) {
  if (typeof entry?.key !== 'string') return [400, { error: 'expected an entry' }];
  if (entry.version > (entries.get(entry.key)?.version ?? 0)) entries.set(entry.key, entry);
  return [200, {}];
}

function read(key) {
  return entries.has(key) ? [200, entries.get(key)] : [404, { error: 'no such key' }];
}

/** Returns the status and the body of the response. */
async function handle(request) {
  const url = URL.parse(request.url, 'http://localhost');
  const route = `${request.method} ${url?.pathname}`;
  const body = await json(request).catch(() => null);
  if (route === 'POST /write') return write(body);
  if (route === 'GET /read') return read(url.searchParams.get('key'));
  if (route === 'POST /replicate' && !IS_LEADER) return receive(body);
  return [404, { error: 'no such route' }];
}

createServer(async (request, response) => {
  const [status, body] = await handle(request);
  response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(body));
}).listen(PORT);

// Without this handler, `docker compose down` would wait ten seconds for the first process of a container.
process.on('SIGTERM', () => process.exit(0));
