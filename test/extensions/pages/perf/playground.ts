/**
 * `npm run bench playground`: whether the page of `kvctl playground` is smooth, and stays so.
 *
 * A browser without a graphics card draws the page with two loads; the pictures of five seconds are counted, and how much of that time the page computed.
 * Then an hour of the same cluster goes by in Node as fast as it can, with a look at it ten times a second, and the heap after ten minutes is held against that
 * after an hour. Last, it measures the processor time for going back by 10 seconds three times, after 1, 10 and 100 minutes.
 * Options: --minutes 60.
 */

import { pathToFileURL } from 'node:url';
import { parseArgs } from 'node:util';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { chromium } from 'playwright-core';
import { lookAt, pollNodes, traceOf } from '../../../../src/extensions/pages/browser/look.ts';
import { DashboardFeed } from '../../../../src/extensions/pages/model/dashboard-feed.ts';
import { PLAYGROUND_FILE } from '../../../../src/extensions/pages/playground-file.ts';
import { PlaygroundSession } from '../../../../src/extensions/pages/simulation/session.ts';
import { parseRun } from '../../../../src/extensions/pages/simulation/session-text.ts';
import { CHROME } from '../../../support/browser-path.ts';

/** Each with the pictures a second that are wanted of it. */
const RUNS = [
  ['followers=5+rate=100', 60],
  ['followers=31+rate=12', 30],
] as const;
const SECONDS = 5;
const LOOKS_PER_MINUTE = 600;
const EARLY_MINUTES = 10;
const MAX_GROWTH = 1.1;

const { values: options } = parseArgs({ options: { minutes: { type: 'string', default: '60' } } });
const judge = (isMet: boolean) => (isMet ? 'met' : 'missed');

const browser = await chromium.launch({ executablePath: CHROME, args: ['--no-sandbox'] });
for (const [run, wanted] of RUNS) {
  const page = await browser.newPage({ viewport: { width: 1280, height: 720 } });
  await page.goto(`${pathToFileURL(PLAYGROUND_FILE).href}#${run}`);
  await page.waitForTimeout(SECONDS * 1_000);
  const session = await page.context().newCDPSession(page);
  await session.send('Performance.enable');
  const busySeconds = async () =>
    (await session.send('Performance.getMetrics')).metrics.find(({ name }) => name === 'TaskDuration')?.value ?? 0;
  const before = await busySeconds();
  const pictures = (await page.evaluate(`new Promise((done) => {
    let count = 0;
    const end = performance.now() + ${SECONDS * 1_000};
    const next = () => (performance.now() > end ? done(count) : ((count += 1), requestAnimationFrame(next)));
    requestAnimationFrame(next);
  })`)) as number;
  const [perSecond, busy] = [pictures / SECONDS, ((await busySeconds()) - before) / SECONDS];
  process.stdout.write(
    `${run}: ${perSecond.toFixed(0)} pictures a second (goal ${wanted}: ${judge(perSecond >= 0.95 * wanted)}), busy for ${(100 * busy).toFixed(0)} % of the time\n`,
  );
  await page.close();
}
await browser.close();

setFlagsFromString('--expose_gc');
const collect = runInNewContext('gc') as () => void;
const heapMb = () => {
  collect();
  return process.memoryUsage().heapUsed / 1e6;
};
const run = parseRun('followers=5 rate=12');
if (!run.ok) throw new Error(run.message);
const session = new PlaygroundSession(run.value.settings);
const feed = new DashboardFeed();
const begunMs = performance.now();
let earlyMb = 0;
for (let minute = 1; minute <= Number(options.minutes); minute += 1) {
  for (let look = 0; look < LOOKS_PER_MINUTE; look += 1) {
    session.advanceTo(session.now + 60_000 / LOOKS_PER_MINUTE);
    session.follow(() => true);
    const seen = lookAt(session.cluster, 'playground', pollNodes(session.cluster));
    feed.observe(seen, session.now);
    if (seen.leader !== null && session.cluster.leader !== null)
      feed.mergeTrace(traceOf(session.cluster.leader, feed.traceQuery(seen.leader, session.now), session.now), 'n1', session.now);
  }
  if (minute === EARLY_MINUTES) earlyMb = heapMb();
}
const [lateMb, faster] = [heapMb(), session.now / (performance.now() - begunMs)];
process.stdout.write(
  `heap after ${EARLY_MINUTES} minutes ${earlyMb.toFixed(1)} MB, after ${options.minutes} ${lateMb.toFixed(1)} MB (goal at most ${MAX_GROWTH} times: ${judge(lateMb <= MAX_GROWTH * earlyMb)}); time went by ${faster.toFixed(0)} times as fast\n`,
);

for (const minutes of [1, 10, 100]) {
  const rewound = new PlaygroundSession(run.value.settings);
  rewound.advanceTo(minutes * 60_000);
  rewound.follow(() => true);
  const before = process.cpuUsage();
  for (let step = 1; step <= 3; step += 1) {
    const toMs = minutes * 60_000 - step * 10_000;
    rewound.rewind(toMs);
    rewound.advanceTo(toMs);
  }
  const { user, system } = process.cpuUsage(before);
  process.stdout.write(`going back after ${minutes} min takes ${((user + system) / 1e6).toFixed(1)} s\n`);
}
