// An application for the test on Kubernetes, which runs it in a pod with `node -e`. It writes new keys until its stdin ends, and then
// looks for all that were acknowledged in the leader's data. It prints a line after the first write, and its result as JSON.
const { setTimeout: delay } = require('node:timers/promises');

const NODES = [1, 2, 3, 4, 5, 6].map((n) => `http://kvctl-${n}.kvctl:8000`);
const WRITERS = 4;
/** Longer than the simulated delay. The old address of a pod does not refuse connections. */
const TIMEOUT_MS = 1500;
const PAUSE_MS = 50;
const READ_ATTEMPTS = 100;

/** @typedef {{ quorum_met?: boolean, origin?: string | undefined, detail?: { leader_url?: string } }} Body */

/**
 * Returns a function that sends a request to the node that led last. After a failure it returns null, and moves on to another node.
 * @param {number} first
 * @returns {(path: string, init?: RequestInit) => Promise<Body | null>}
 */
function connect(first) {
  let next = first;
  let origin = NODES[next];
  return async (path, init) => {
    try {
      const response = await fetch(origin + path, { ...init, redirect: 'manual', signal: AbortSignal.timeout(TIMEOUT_MS) });
      const body = /** @type {Body} */ (await response.json());
      if (response.ok || response.status === 404) return { ...body, origin };
      origin = body.detail?.leader_url ?? NODES[++next % NODES.length];
    } catch {
      origin = NODES[++next % NODES.length];
    }
    return null;
  };
}

async function main() {
  const prefix = `${Date.now()}-`;
  /** @type {number[]} */
  const acknowledged = [];
  let [isOver, written, lastAckMs, longestPauseMs] = [false, 0, Number.POSITIVE_INFINITY, 0];
  process.stdin.resume().on('end', () => {
    isOver = true;
  });
  /** @param {ReturnType<typeof connect>} send */
  const write = async (send) => {
    // The last write must succeed, so that a pause at the end counts.
    for (let response = null; !isOver || response === null; await delay(PAUSE_MS)) {
      const value = ++written;
      response = await send(`/kv/${prefix}${value}`, {
        method: 'PUT',
        headers: { 'content-type': 'application/json' },
        body: JSON.stringify({ value }),
      });
      if (!response?.quorum_met) continue;
      if (acknowledged.push(value) === 1) console.log('writing');
      longestPauseMs = Math.max(longestPauseMs, performance.now() - lastAckMs);
      lastAckMs = performance.now();
    }
  };
  await Promise.all(Array.from({ length: WRITERS }, (_, index) => write(connect(index))));

  // Only the leader responds to a linearizable read.
  const send = connect(0);
  let found = null;
  for (let attempt = 0; attempt < READ_ATTEMPTS && found === null; attempt++)
    found = (await send(`/kv/${prefix}${acknowledged[0]}?read=linearizable`)) ?? (await delay(PAUSE_MS, null));
  const dump = await (await fetch(`${found?.origin}/dump`)).text();
  const rows = dump.split('\n').flatMap((line) => (line === '' ? [] : [JSON.parse(line)]));
  const values = new Map(rows.map(({ key, value }) => [key, value]));
  const lost = acknowledged.filter((value) => values.get(prefix + value) !== value).length;
  console.log(JSON.stringify({ acknowledged: acknowledged.length, lost, longestPauseMs: Math.round(longestPauseMs) }));
}

main();
