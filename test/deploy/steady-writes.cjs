// An application for the test on Kubernetes, which runs it in a pod with `node -e`. It writes new keys until its stdin ends, and then
// reads all that were acknowledged. It prints a line after the first write, and its result as JSON.
const { setTimeout: delay } = require('node:timers/promises');

const NODES = [1, 2, 3, 4, 5, 6].map((n) => `http://kvctl-${n}.kvctl:8000`);
const WRITERS = 4;
/** Longer than the simulated delay. The old address of a pod does not refuse connections. */
const TIMEOUT_MS = 1500;
const PAUSE_MS = 50;
const READ_ATTEMPTS = 100;

/** @typedef {{ quorum_met?: boolean, value?: number, detail?: { leader_url?: string } }} Body */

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
      if (response.ok || response.status === 404) return body;
      origin = body.detail?.leader_url ?? NODES[++next % NODES.length];
    } catch {
      origin = NODES[++next % NODES.length];
    }
    return null;
  };
}

async function main() {
  const prefix = `/kv/${Date.now()}-`;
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
      response = await send(prefix + value, { method: 'PUT', body: JSON.stringify({ value }) });
      if (!response?.quorum_met) continue;
      if (acknowledged.push(value) === 1) console.log('writing');
      longestPauseMs = Math.max(longestPauseMs, performance.now() - lastAckMs);
      lastAckMs = performance.now();
    }
  };
  await Promise.all(Array.from({ length: WRITERS }, (_, index) => write(connect(index))));

  const send = connect(0);
  let lost = 0;
  for (const value of acknowledged) {
    let response = null;
    for (let attempt = 0; attempt < READ_ATTEMPTS && response === null; attempt++)
      response = (await send(`${prefix}${value}?read=linearizable`)) ?? (await delay(PAUSE_MS, null));
    if (response?.value !== value) lost++;
  }
  console.log(JSON.stringify({ acknowledged: acknowledged.length, lost, longestPauseMs: Math.round(longestPauseMs) }));
}

main();
