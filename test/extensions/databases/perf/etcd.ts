/** `npm run bench etcd` measures how the CPU time of etcd grows with the number of keys: for a dump, `list` and `bench --database`. */
import { hash } from 'node:crypto';
import { join } from 'node:path';
import { EtcdClient, encode } from '../../../../src/extensions/databases/etcd/client.ts';
import { type BenchmarkCluster, median, withCluster } from '../../../perf/cluster.ts';
import { kvctl } from '../../../perf/command.ts';
import { putKeys } from '../etcd-keys.ts';

const ROUNDS = 3;
const READ = { sizes: [10_000, 100_000], goal: 15 } as const;
const BENCH = { sizes: [10, 100_000], goal: 1.5 } as const;
const WRITES = 4_000;

interface Member extends BenchmarkCluster {
  readonly url: string;
  readonly etcd: EtcdClient;
}

await withMember((member) => measureReads(member, 'numbered keys', (index) => `key${index}`));
await withMember((member) => measureReads(member, 'random keys', (index) => hash('md5', `${index}`)));
await withMember(measureBench);

function withMember(work: (member: Member) => Promise<void>): Promise<void> {
  return withCluster({ store: 'etcd', followers: 0, quorum: 0 }, async (cluster) => {
    const { nodes, token } = cluster.state;
    const url = `http://127.0.0.1:${nodes[0]!.port + nodes.length}`;
    const etcd = new EtcdClient(url, { user: 'root', password: token, timeoutMs: 30_000 });
    await etcd.signIn();
    await work({ ...cluster, url, etcd }).finally(() => etcd.close());
  });
}

async function measureReads({ url, etcd, leaderUrl }: Member, title: string, keyOf: (index: number) => string): Promise<void> {
  const dumpMs: number[] = [];
  const listMs: number[] = [];
  for (const size of READ.sizes) {
    await putKeys(
      etcd,
      Array.from({ length: size }, (_, index) => keyOf(index)),
    );
    const requireAll = (text: string): void => {
      const found = text.split('"key":').length - 1;
      if (found !== size) throw new Error(`expected ${size} keys, got ${found}`);
    };
    dumpMs.push(await medianCpuMs(url, async () => requireAll(await (await fetch(`${leaderUrl}/dump`)).text())));
    listMs.push(await medianCpuMs(url, async () => requireAll((await kvctl(['list', '--name', 'perf', '-o', 'ndjson'])).stdout)));
  }
  print(`dump, ${title}`, READ, dumpMs);
  print(`list, ${title}`, READ, listMs);
}

/** Uses the role that the manual recommends, because newer versions do not check the permissions of root. */
async function measureBench({ url, etcd }: Member): Promise<void> {
  const perm = { permType: 'READWRITE', key: encode('kvctl_bench/'), range_end: encode('kvctl_bench0') };
  await etcd.call('auth/role/add', { name: 'bench' });
  await etcd.call('auth/role/grant', { name: 'bench', perm });
  await etcd.call('auth/user/add', { name: 'bench', password: 'bench' });
  await etcd.call('auth/user/grant', { user: 'bench', role: 'bench' });
  let runs = 0;
  const bench = async (keys: number): Promise<void> => {
    const load = ['--writes', `${WRITES}`, '--concurrency', '10', '--keys', `${keys}`];
    const folder = join(process.env.KVCTL_HOME!, `run${runs++}`);
    const { code } = await kvctl(['bench', '--database', url, ...load, '--out', folder, '--quiet'], { ETCDCTL_USER: 'bench:bench' });
    // 5 means that a busy machine disturbed the latencies.
    if (code !== 0 && code !== 5) throw new Error(`bench exited with ${code}`);
  };
  const usedMs: number[] = [];
  for (const keys of BENCH.sizes) usedMs.push(await medianCpuMs(url, () => bench(keys)));
  print(`bench --database, ${WRITES} writes`, BENCH, usedMs);
}

async function medianCpuMs(url: string, work: () => Promise<void>): Promise<number> {
  const usedMs = async (): Promise<number> => {
    const [, seconds] = /^process_cpu_seconds_total (\S+)/m.exec(await (await fetch(`${url}/metrics`)).text()) ?? [];
    if (seconds === undefined) throw new Error('etcd does not report its CPU time on this system');
    return 1_000 * Number(seconds);
  };
  const rounds: number[] = [];
  while (rounds.length < ROUNDS) {
    const beforeMs = await usedMs();
    await work();
    rounds.push((await usedMs()) - beforeMs);
  }
  return median(rounds);
}

function print(what: string, { sizes, goal }: typeof READ | typeof BENCH, [small = 0, large = 0]: readonly number[]): void {
  const ratio = large / small;
  const times = `${small.toFixed(0)} ms for ${sizes[0]} keys, ${large.toFixed(0)} ms for ${sizes[1]}`;
  console.log(`${what}: ${times}, ratio ${ratio.toFixed(1)} (goal ${goal}: ${ratio <= goal ? 'met' : 'missed'})`);
}
