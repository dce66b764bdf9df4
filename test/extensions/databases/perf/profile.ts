/**
 * `npm run bench profile`: where the CPU time of a write goes, in the leader and in all followers, beside six minimal servers (bare-node.ts).
 *
 * Linux's `perf` samples the threads that are on a processor, a thousand times per second of CPU time. So waiting for the disk or for a processor
 * does not count, and the work of the kernel does. Each sample belongs to the innermost function that a group of `GROUPS` names.
 * Options: --store sqlite, --connections 64, --seconds 10, --functions 0 (number of single functions to list). Linux only.
 */

import { execFile, spawn } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs, promisify } from 'node:util';
import { down } from '../../../../src/cluster/lifecycle/down.ts';
import { up } from '../../../../src/cluster/lifecycle/up.ts';
import { parseSpec } from '../../../../src/cluster/spec/spec.ts';
import { startBareCluster } from '../../../perf/bare.ts';
import { withCleanup } from '../../../perf/cluster.ts';
import { engines } from '../../../support/engines.ts';
import { kvctlWriter, requirePrograms } from './writers.ts';

const run = promisify(execFile);

const FOLLOWERS = 5;
const WARM_SECONDS = 20;
const SAMPLES_PER_SECOND = 999;
const MAX_TEXT_BYTES = 2 ** 30;
/** V8 then writes where the code of each function is. */
const V8_OPTIONS = { NODE_OPTIONS: '--perf-prof --interpreted-frames-native-stack' };

/** The functions of each part of the work. */
const GROUPS: readonly (readonly [name: string, functions: RegExp])[] = [
  ['sync to disk', /^(fsync|fdatasync)$|_sync_file|uv__fs_fdatasync/],
  ['writes and locks of files', /pwrite|pread|fcntl|^ext4_file|^shmem_file/],
  ['garbage collector', /Scavenge|MarkCompact|CollectGarbage|MinorMarkSweep/],
  ['optimising code', /v8::internal::(compiler|maglev|turboshaft|baseline)/],
  ['waiting for events', /epoll/],
  ['writes to sockets', /tcp_sendmsg|StreamBase::Write|uv__try_write|uv__write/],
  ['reads from sockets', /tcp_recvmsg|uv__read/],
  ['SQLite', /^(sqlite3|wal[A-Z]|pager|btree)|StatementSync/],
  ['SHA-256', /\/digest\.ts|\/sha256\.ts|EVP_|sha256_/],
  ['JSON', /JsonParse|JsonStringif|\/store\/api\//],
  ['the protocol (src/store/core)', /\/store\/core\//],
  ['the rest of the node (src/store/node)', /\/store\/node\//],
  ["Node's HTTP server, streams and timers", /node:/],
  ['packages', /\/node_modules\//],
  ['the minimal server itself', /bare-node/],
];

const { values: options } = parseArgs({
  options: {
    store: { type: 'string', default: 'sqlite' },
    connections: { type: 'string', default: '64' },
    seconds: { type: 'string', default: '10' },
    functions: { type: 'string', default: '0' },
  },
});
const [connections, seconds] = [Number(options.connections), Number(options.seconds)];

interface Sample {
  readonly isLeader: boolean;
  /** The innermost one comes first. */
  readonly functions: readonly string[];
}

interface Profile {
  readonly writes: number;
  readonly samples: readonly Sample[];
}

const home = mkdtempSync(join(tmpdir(), 'kvctl-profile-'));
process.env['KVCTL_HOME'] = home;
// V8 and `perf` put their files into the working directory.
process.chdir(home);
const stops: (() => unknown)[] = [];
const end = async () => {
  for (const stop of stops) await stop();
  rmSync(home, { recursive: true, force: true });
};
await withCleanup(end, async () => {
  await requirePrograms(['wrk', 'perf']);
  stops.push(() => down('profile', { engines, purge: true }));
  const spec = parseSpec({ name: 'profile', followers: FOLLOWERS, quorum: 3, delay: '0', store: options.store });
  const ids = Array.from({ length: FOLLOWERS + 1 }, (_, index) => `n${index + 1}`);
  const { state } = await up(spec, { engines, environment: Object.fromEntries(ids.map((id) => [id, V8_OPTIONS])) });
  Object.assign(process.env, V8_OPTIONS);
  const bare = await startBareCluster(FOLLOWERS, options.store === 'sqlite' ? home : null);
  stops.push(bare.stop);
  const ours = await profile(
    state.nodes[0]?.url ?? '',
    state.nodes.map(({ pid }) => pid as number),
  );
  const theirs = await profile(bare.url, bare.pids);
  print('part of the work', groupOf, ours, theirs, Number.POSITIVE_INFINITY);
  if (options.functions !== '0') print('function', ({ functions }) => functions[0] ?? '', ours, theirs, Number(options.functions));
});

/** @param pids the process of the leader, then those of the followers */
async function profile(url: string, pids: readonly number[]): Promise<Profile> {
  const write = kvctlWriter(home, url);
  await write(connections, WARM_SECONDS);
  const recording = spawn('perf', ['record', '-k1', '-g', '-ecpu-clock', `-F${SAMPLES_PER_SECOND}`, '-oraw', `-p${pids}`], {
    stdio: 'ignore',
  });
  const recorded = new Promise((resolve) => recording.once('exit', resolve));
  const writes = (await write(connections, seconds)) * seconds;
  recording.kill('SIGINT');
  await recorded;
  await run('perf', ['inject', '--jit', '-iraw', '-onamed']);
  const { stdout } = await run('perf', ['script', '-inamed', '-Fpid,ip,sym'], { maxBuffer: MAX_TEXT_BYTES });
  const samples = stdout.split('\n\n').flatMap((text) => {
    const [pid = '', ...frames] = text.trim().split('\n');
    return pid === '' ? [] : [{ isLeader: Number(pid) === pids[0], functions: frames.map((frame) => frame.trim().replace(/^\w+ /, '')) }];
  });
  return { writes, samples };
}

function groupOf({ functions }: Sample): string {
  for (const name of functions) {
    const group = GROUPS.find(([, pattern]) => pattern.test(name));
    if (group !== undefined) return group[0];
  }
  return 'everything else';
}

function print(heading: string, nameOf: (sample: Sample) => string, ours: Profile, theirs: Profile, rows: number): void {
  const columns = [ours, theirs].flatMap((profile) => [true, false].map((isLeader) => costsOf(profile, isLeader, nameOf)));
  const totalOf = (column: ReadonlyMap<string, number>) => [...column.values()].reduce((sum, us) => sum + us, 0);
  const all = totalOf(columns[0] as Map<string, number>) + totalOf(columns[1] as Map<string, number>);
  const shareOf = (name: string) => (columns[0]?.get(name) ?? 0) + (columns[1]?.get(name) ?? 0);
  const line = (cells: readonly string[], name: string) =>
    process.stdout.write(`${cells.map((cell) => cell.padStart(10)).join('')}  ${name}\n`);
  process.stdout.write(`\nCPU time in µs per write, with ${options.store} and ${connections} connections:\n`);
  line(['', 'kvctl', 'kvctl', 'minimal', 'minimal'], '');
  line(['share', 'leader', 'followers', 'leader', 'followers'], heading);
  const names = [...new Set(columns.flatMap((column) => [...column.keys()]))].sort((a, b) => shareOf(b) - shareOf(a));
  for (const name of names.slice(0, rows))
    line([`${((100 * shareOf(name)) / all).toFixed(1)} %`, ...columns.map((column) => (column.get(name) ?? 0).toFixed(1))], name);
  line(['100 %', ...columns.map((column) => totalOf(column).toFixed(1))], 'all');
}

/** Returns microseconds per write by name. */
function costsOf({ writes, samples }: Profile, isLeader: boolean, nameOf: (sample: Sample) => string): Map<string, number> {
  const costs = new Map<string, number>();
  for (const sample of samples) {
    if (sample.isLeader !== isLeader) continue;
    const name = nameOf(sample);
    costs.set(name, (costs.get(name) ?? 0) + 1e6 / SAMPLES_PER_SECOND / writes);
  }
  return costs;
}
