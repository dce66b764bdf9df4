/**
 * `npm run bench start` measures how long six nodes need until they are ready, how long `kvctl --help` takes, and how much memory an idle
 * node uses. Each is measured five times, and the median counts. `node --version` is timed as well, for comparing machines.
 *
 * Then it compares the processor time of the commands that people type one after the other with that of a Node that does nothing, each by the
 * median of fifteen runs that take turns. In a checkout these run the build only if it is new: `npm run build` first.
 */
import { spawn } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { performance } from 'node:perf_hooks';
import { median } from './cluster.ts';
import { BIN, cpuMs, kvctl } from './command.ts';

const ROUNDS = 5;
const TURNS = 15;
const GOALS = { up: 2000, help: 200 };
const QUICK = { '--help': ['--help'], put: ['put', 'greeting', 'hello'], get: ['get', 'greeting'], status: ['status'], parity: ['parity'] };

const home = await mkdtemp(join(tmpdir(), 'kvctl-start-'));
// Beside a Compose file, as in the checkout, `status` and `parity` also run `docker`, whose time would count as theirs.
process.chdir(tmpdir());
const environment = { KVCTL_HOME: home };
const ups: number[] = [];
const helps: number[] = [];
const bare: number[] = [];
const cpu: Record<string, number[]> = { nothing: [], ...Object.fromEntries(Object.keys(QUICK).map((name) => [name, []])) };
const resident: { leader: number; follower: number }[] = [];
try {
  for (let round = 0; round < ROUNDS; round++) {
    bare.push(await timeNode());
    helps.push((await kvctl(['--help'], environment)).ms);
    const up = await kvctl(['up', '--quiet', '--followers', '5'], environment);
    if (up.code !== 0) throw new Error(`kvctl up ended with ${up.code}`);
    ups.push(up.ms);
    const { stdout } = await kvctl(['status', '-o', 'json'], environment);
    const { nodes } = JSON.parse(stdout) as { nodes: { url: string; role: string }[] };
    const rss = await Promise.all(
      nodes.map(async ({ url }) => ((await (await fetch(`${url}/status`)).json()) as { loop: { rss_bytes: number } }).loop.rss_bytes / 1e6),
    );
    resident.push({ leader: rss[0] as number, follower: median(rss.slice(1)) });
    await kvctl(['down', '--purge', '--quiet'], environment);
  }
  await kvctl(['up', '--quiet', '--delay', '0'], environment);
  for (const args of Object.values(QUICK)) cpuMs([BIN, ...args], environment);
  for (let turn = 0; turn < TURNS; turn++) {
    cpu['nothing']?.push(cpuMs(['-e', '0']));
    for (const [name, args] of Object.entries(QUICK)) cpu[name]?.push(cpuMs([BIN, ...args], environment));
  }
} finally {
  await kvctl(['down', '--purge', '--quiet'], environment);
  await rm(home, { recursive: true, force: true });
}
print('kvctl up, six nodes ready', median(ups), 'ms', GOALS.up);
print('kvctl --help', median(helps), 'ms', GOALS.help);
print('node --version, for comparison', median(bare), 'ms', null);
print('an idle leader resident', median(resident.map((each) => each.leader)), 'MB', null);
print('an idle follower resident', median(resident.map((each) => each.follower)), 'MB', null);

const nothingMs = median(cpu['nothing'] ?? []);
for (const name of Object.keys(QUICK)) {
  const ms = median(cpu[name] ?? []);
  print(`kvctl ${name}, processor time`, ms, `ms, ${(ms / nothingMs).toFixed(1)} times that of an empty Node`, null);
}

function print(what: string, value: number, unit: string, goal: number | null): void {
  const verdict = goal === null ? '' : `  goal ${goal} ${unit}: ${value <= goal ? 'met' : 'missed'}`;
  process.stdout.write(`${what.padEnd(32)} ${value.toFixed(0).padStart(6)} ${unit}${verdict}\n`);
}

async function timeNode(): Promise<number> {
  const begun = performance.now();
  await new Promise((resolve) => spawn(process.execPath, ['--version'], { stdio: 'ignore' }).once('close', resolve));
  return performance.now() - begun;
}
