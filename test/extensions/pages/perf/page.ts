/**
 * `npm run bench page`: what watching costs. The leader's throughput while a client reads the dashboard's stream, as a ratio to its throughput while
 * no client does.
 *
 * Closed loop of 64 connections, `PUT` on 10 keys, delay 0, quorum 3 of 5, store in memory: as many writes as this machine makes. The dashboard is a process of
 * its own, which is paused (SIGSTOP) in between. Both are measured in each round, in turn first; the median of the rounds' ratios is printed.
 * Afterwards, without load, a browser opens the page, and the time until its first data is printed, if there is a browser. It is a tab that has been open
 * for a while: a new window keeps the browser itself busy for most of a second.
 * Options: --rounds 20, --seconds 1. Short windows, because on a shared machine what others do changes slowly.
 */

import { spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import type * as Autocannon from 'autocannon';
import { chromium } from 'playwright-core';
import type { DashboardLine } from '../../../../src/extensions/pages/model/dashboard-protocol.ts';
import { LineSplitter } from '../../../../src/lib/line-splitter.ts';
import { autocannon } from '../../../perf/autocannon.ts';
import { median, WRITE_CONNECTIONS, withCluster } from '../../../perf/cluster.ts';
import { CHROME } from '../../../support/browser-path.ts';

const GOAL_RATIO = 0.95;
const GOAL_SHOWN = 100;
const GOAL_FIRST_MS = 1_000;
const OPENINGS = 5;
const WARM_UP_MS = 3_000;
const BIN = fileURLToPath(new URL('../../../../bin/kvctl', import.meta.url));

const { values: options } = parseArgs({
  options: { rounds: { type: 'string', default: '20' }, seconds: { type: 'string', default: '1' } },
});
const rounds = Number(options.rounds);
const seconds = Number(options.seconds);
const judge = (isMet: boolean) => (isMet ? 'met' : 'missed');

await withCluster({ followers: 5, quorum: 3, delay: '0', store: 'memory' }, async ({ state, client, leaderUrl }) => {
  const dashboard = spawn(process.execPath, [BIN, 'dashboard', '-n', state.name, '-o', 'ndjson'], { stdio: ['ignore', 'pipe', 'inherit'] });
  try {
    const [said] = (await dashboard.stdout.take(1).toArray()) as [Buffer];
    const { url } = JSON.parse(said.toString()) as { url: string };
    const [watched, alone] = [[], []] as [number[], number[]];
    const load = putWithoutEnd(leaderUrl);
    const head = async () => Number((await client.status(leaderUrl)).head.split('.')[1]);
    const writesPerSecond = async () => {
      const [beforeMs, before] = [performance.now(), await head()];
      await delay(seconds * 1_000);
      return (((await head()) - before) * 1_000) / (performance.now() - beforeMs);
    };
    await delay(WARM_UP_MS);
    const reader = await read(url);
    const begunMs = performance.now();
    for (let round = 0; round < rounds; round += 1) {
      for (const isWatched of round % 2 === 0 ? [true, false] : [false, true]) {
        dashboard.kill(isWatched ? 'SIGCONT' : 'SIGSTOP');
        (isWatched ? watched : alone).push(await writesPerSecond());
      }
    }
    dashboard.kill('SIGCONT');
    const readMs = performance.now() - begunMs;
    await reader.end();
    load.stop();
    await load;
    const ratio = median(watched.map((each, round) => each / (alone[round] as number)));
    const shown = (reader.shown * 1_000) / readMs;
    process.stdout.write(
      `${median(alone).toFixed(0)} writes/s alone, ${median(watched).toFixed(0)} watched: ratio ${ratio.toFixed(3)} (goal ${GOAL_RATIO}: ${judge(ratio >= GOAL_RATIO)}); ` +
        `${shown.toFixed(0)} writes/s in the stream (goal at most ${GOAL_SHOWN}: ${judge(shown <= GOAL_SHOWN)})\n`,
    );
    if (!existsSync(CHROME)) return;
    const firstMs = await timeToFirstData(url);
    process.stdout.write(
      `first data on the page after ${firstMs.toFixed(0)} ms (goal ${GOAL_FIRST_MS}: ${judge(firstMs <= GOAL_FIRST_MS)})\n`,
    );
  } finally {
    dashboard.kill('SIGCONT');
    dashboard.kill('SIGTERM');
    await new Promise((resolve) => dashboard.once('close', resolve));
  }
});

function putWithoutEnd(url: string): Promise<Autocannon.Result> & Pick<Autocannon.Instance, 'stop'> {
  const requests = Array.from({ length: 10 }, (_, index) => ({
    method: 'PUT' as const,
    path: `/kv/key${index}`,
    headers: { 'content-type': 'application/json' },
    body: '{"value":"sixteen bytes ok"}',
  }));
  // What it returns is both, which its types do not say.
  return autocannon({ url, connections: WRITE_CONNECTIONS, duration: 3_600, requests }) as ReturnType<typeof putWithoutEnd>;
}

/** Reads the stream with curl, and counts the writes in it. */
async function read(url: string): Promise<{ readonly shown: number; readonly end: () => Promise<void> }> {
  const { origin, hash } = new URL(url);
  const curl = spawn('curl', ['-sN', '-H', `Authorization: Bearer ${hash.slice(1)}`, `${origin}/stream`], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const splitter = new LineSplitter({ isStrict: true });
  const versions = new Set<string>();
  curl.stdout.on('data', (piece: Buffer) => {
    for (const line of splitter.push(piece).map((text) => JSON.parse(text) as DashboardLine)) {
      if (line.kind === 'writes') for (const { version } of line.writes) versions.add(version);
    }
  });
  const closed = new Promise<void>((resolve) => curl.once('close', () => resolve()));
  return {
    get shown() {
      return versions.size;
    },
    end: () => {
      curl.kill();
      return closed;
    },
  };
}

async function timeToFirstData(url: string): Promise<number> {
  const browser = await chromium.launch({ executablePath: CHROME, args: ['--no-sandbox'] });
  try {
    const tab = await browser.newPage();
    await delay(WARM_UP_MS);
    const times: number[] = [];
    for (let opening = 0; opening < OPENINGS; opening += 1) {
      // The page is in no cache: the dashboard forbids it.
      await tab.goto('about:blank');
      const begunMs = performance.now();
      await tab.goto(url);
      await tab.locator('.quorum').first().waitFor();
      times.push(performance.now() - begunMs);
    }
    return median(times);
  } finally {
    await browser.close();
  }
}
