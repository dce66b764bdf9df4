// The leader or a follower of a small store that does what the task asks. ODD names what is odd about it: `whole-seconds` and `majority` refuse other values, `cold` is
// slow once after each start. `lies`, `stops-at-quorum` and `one-first` are mistakes of a leader, and `keeps-first`,
// `keeps-last` and `discards-late` those of a follower. With `in-order`, a follower applies the writes as a log, which is correct.
// @ts-nocheck: it has no types and uses no `fetch`, because both slow its start down.
import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import { createServer, request } from 'node:http';
import { setTimeout as delay } from 'node:timers/promises';

const { ROLE, ODD = '', FOLLOWERS = '', PORT = '8000', WRITE_QUORUM = '1', MIN_DELAY = '0', MAX_DELAY = '0' } = process.env;
const named = Object.entries(process.env).flatMap(([name, value]) => (/^FOLLOWER_\d+_URL$/.test(name) ? [value] : []));
const followers = [...FOLLOWERS.split(',').filter(Boolean), ...named];
const quorum = Number(WRITE_QUORUM);
const unitMs = ODD === 'whole-seconds' ? 1_000 : 1;
const [leastMs, mostMs] = [unitMs * Number(MIN_DELAY), unitMs * Number(MAX_DELAY)];

if (ROLE === 'leader' && ODD === 'whole-seconds' && ![MIN_DELAY, MAX_DELAY].every((text) => /^\d+$/.test(text))) end('expected whole seconds');
if (ROLE === 'leader' && ODD === 'majority' && 2 * quorum <= followers.length) end('WRITE_QUORUM must be a majority');

function end(why) {
  console.error(why);
  process.exit(1);
}

const rows = new Map();
/** What a follower has is still there when its container is started again, so that nobody has to wait for it. */
const LOG = `${process.env.TMPDIR ?? '/tmp'}/rows-${PORT}`;
for (const line of existsSync(LOG) ? readFileSync(LOG, 'utf8').split('\n').filter(Boolean) : []) store(JSON.parse(line));
let version = 0;

function store(row) {
  if (ODD === 'keeps-first' && rows.has(row.key)) return;
  if (ODD === 'keeps-last' || (rows.get(row.key)?.version ?? 0) < row.version) rows.set(row.key, row);
}

/** The same writes get the same delays in every run (Park and Miller's generator). */
let seed = 20_251_121;
function drawDelay() {
  seed = (seed * 48_271) % 2_147_483_647;
  return leastMs + ((mostMs - leastMs) * seed) / 2_147_483_647;
}

/** Sends a copy until the follower has it. `onDone` is told of the first attempt, and of the success that may come later. */
async function replicate(url, copy, onDone, isWanted) {
  await delay(drawDelay());
  if (!isWanted()) return;
  for (let isFirst = true; ; isFirst = false) {
    const isTaken = await new Promise((resolve) => {
      const sent = request(`${url}/replicate`, { method: 'POST' }, (answer) => resolve(answer.resume().statusCode === 200));
      sent.on('error', () => resolve(false)).end(copy);
    });
    if (isFirst || isTaken) onDone(isTaken);
    if (isTaken) return;
    await delay(200);
  }
}

async function write({ key, value }) {
  version += 1;
  const copy = { key, value, version };
  rows.set(key, copy);
  if (ODD === 'cold' && version === 1) await delay(900);
  if (ODD !== 'one-first') return sendTo(followers, copy, quorum);
  const first = await sendTo(followers.slice(0, 1), copy, 1);
  const others = sendTo(followers.slice(1), copy, quorum - 1);
  return quorum === 1 ? first : others;
}

/** Sends a copy to these followers at once, and returns the response for the client when `needed` of them have it. */
function sendTo(urls, copy, needed) {
  return new Promise((resolve) => {
    let [acks, answered] = [0, 0];
    const onDone = (isTaken) => {
      answered += 1;
      if (isTaken) acks += 1;
      if (acks >= needed) resolve([200, { acks }]);
      else if (answered >= urls.length) resolve([ODD === 'lies' ? 200 : 503, { acks, quorum_met: false }]);
    };
    for (const url of urls) void replicate(url, JSON.stringify(copy), onDone, () => ODD !== 'stops-at-quorum' || acks < needed);
  });
}

/** By version: resolves when that write is applied. */
const applied = new Map([[0, { promise: null }]]);
function turnOf(number) {
  if (!applied.has(number)) applied.set(number, Promise.withResolvers());
  return applied.get(number);
}

async function answer({ method }, url, body) {
  if (method === 'GET') {
    const row = rows.get(url.searchParams.get('key') ?? '');
    return url.pathname === '/read' && row !== undefined ? [200, { value: row.value }] : [404, {}];
  }
  const message = JSON.parse(body);
  if (url.pathname === '/replicate') {
    if (ODD === 'discards-late' && message.version < version) return [200, {}];
    if (ODD === 'in-order') {
      if (message.version <= version) return [200, {}];
      await turnOf(message.version - 1).promise;
      turnOf(message.version).resolve();
    }
    version = message.version;
    appendFileSync(LOG, `${body}\n`);
    store(message);
    return [200, {}];
  }
  return ROLE === 'leader' ? write(message) : [403, { error: 'only the leader writes' }];
}

createServer(async (incoming, outgoing) => {
  const body = Buffer.concat(await incoming.toArray()).toString();
  const [status, words] = await answer(incoming, new URL(incoming.url ?? '', 'http://here'), body).catch(() => [400, {}]);
  outgoing.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(words));
}).listen(Number(PORT));
