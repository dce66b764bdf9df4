/** Commands on a running cluster of this machine, as plays. Its three nodes are in this process, so they can be stopped and cannot be killed. */
import { expect, onTestFinished, test } from 'vitest';
import { openRunningCluster } from '../../src/bench/testbeds/cluster/open-cluster.ts';
import { successionWithout } from '../../src/cluster/inspect/failover-warnings.ts';
import type { WriteTrace } from '../../src/cluster/model/write-trace.ts';
import { loadState } from '../../src/cluster/state/state-file.ts';
import { KvClient } from '../../src/store/client/kv-client.ts';
import type { Sample } from '../../src/store/client/sample.ts';
import { until } from '../cluster/sandbox.ts';
import { type NodeHere, startNodeHere } from '../support/nodes-here.ts';
import { RealCluster, type RealNode, TOKEN } from '../support/real-node.ts';
import { changeClusterState, noteRunning, writeStateOfServers } from './cluster-state.ts';
import { benchWith, rowText, watch } from './experiment/watched.ts';
import { Home } from './kvctl.ts';
import { brief, expectStory, placesOf } from './story.ts';

async function play(name: string, settings: Readonly<Record<string, string>> = {}): Promise<void> {
  using home = new Home();
  await using cluster = await RealCluster.plan({ followers: 2, quorum: 1, environment: settings });
  const running = new Map<string, NodeHere>();
  for (const node of cluster.nodes) running.set(node.id, await startNodeHere(node));
  onTestFinished(async () => void (await Promise.all([...running.values()].map((node) => node.stop()))));
  await cluster.isReady();
  const urls = cluster.nodes.map(({ url }) => url);
  writeStateOfServers(home.path, urls, { quorum: 1, settings });

  const client = new KvClient({ token: TOKEN });
  const nodeOf = (id: string) => cluster.nodes.find((node) => node.id === id) as RealNode;
  const interrupt = { controller: new AbortController(), ending: Promise.resolve('') };
  const measure = (words: readonly string[]) => watch(home, benchWith(words), interrupt.controller.signal);
  const events = {
    stop: async (id: string) => {
      await running.get(id)?.stop();
      running.delete(id);
      noteRunning(home.path, id, false);
    },
    /** Waits until the leader has these followers in sync, and has lost the others. */
    until: (leader: string, _has: string, ...ids: string[]) =>
      nodeOf(leader).reaches(`has ${ids}`, ({ head, replicas }) =>
        replicas.every(({ node, is_up, link, watermark }) =>
          ids.includes(node) ? is_up && link === 'stream' && watermark === head : !is_up,
        ),
      ),
    /** Calls a node as another client does, of which the state file knows nothing. */
    set: (id: string, quorum: string, delay: string) =>
      client.setNetwork(nodeOf(id).url, { nodes: { n3: { delay } } }).then(() => client.setQuorum(nodeOf(id).url, Number(quorum))),
    /** Begins a run whose process then seems to be gone. */
    abandon: async () => {
      await openRunningCluster(loadState('default', home.path));
      changeClusterState(home.path, ({ run }) => (run === undefined ? {} : { run: { ...run, start_time: 'before' } }));
    },
    state: () => {
      const { spec, asked, loss, cut, run, nodes } = loadState('default', home.path);
      const leaders = nodes.flatMap(({ id, role }) => (role === 'leader' ? id : []));
      return brief({
        leaders,
        quorum: spec.quorum,
        delay: spec.delay,
        seed: spec.seed,
        asked,
        loss,
        cut,
        run: run && [run.quorum, run.links],
      });
    },
    without: async (ids: string) => (await successionWithout(loadState('default', home.path), ids.split(','))) ?? 'no change',
    bench: async (...words: string[]) => {
      const { exitCode, result, progress, linesOf, textOf } = await measure(words);
      // A busy machine makes a mean unreliable.
      const ending = JSON.parse(textOf('outcome.json'));
      expect([exitCode, ending.exit_code]).toEqual(Array(2).fill(result.verdict === 'inconclusive' ? 5 : 0));
      const phases = Map.groupBy(linesOf<Sample>('samples.ndjson'), ({ quorum, phase, op }) => `${phase} ${op} at ${quorum}`);
      const counts = [...phases].map(([kind, { length }]) => `${length} ${kind}`).sort();
      const delays = linesOf<WriteTrace>('trace.ndjson').map(({ followers }) => `${followers['n2']?.delayMs}`);
      const kept = `${counts.join(', ')}, ${delays.length} traces with ${new Set(delays).size} delays of n2`;
      const { cluster: facts, results, counterfactual } = result.sweeps[0]!;
      const about = brief({
        target: result.target,
        seed: result.seed,
        ...facts,
        nodes: facts.nodes.length,
        accuracy: counterfactual[0]?.accuracy,
      });
      const command = ending.command.replace('npx ', '');
      return [progress, ...results.map((row) => rowText(row)), about, `${ending.ending}: ${command}`, kept].join('\n');
    },
    begin: (...words: string[]) => {
      interrupt.controller = new AbortController();
      interrupt.ending = measure(words).then(({ exitCode, result, progress, textOf }) => {
        const rows = result.sweeps.flatMap(({ results }) => results.map((row) => rowText(row, false)));
        const steps = result.steps.map(({ step, status, detail }) => `${step} ${status} ${detail}`.trim());
        const warnings = progress.split('\n').filter((line) => line.startsWith('warning'));
        return [`[${exitCode}] ${JSON.parse(textOf('outcome.json')).ending}: ${steps.join(', ')}`, ...rows, ...warnings].join('\n');
      });
    },
    /** Waits until this node has acknowledged writes of the load. One write is in flight, so the first is acknowledged when there is a second. */
    writing: async (id: string) => {
      const versions = new Set<string>();
      await until(`${id} takes writes of the load`, async () => {
        const { epoch } = await client.status(nodeOf(id).url);
        const { items } = await client.list(nodeOf(id).url, { prefix: 'kvctl_bench_' });
        for (const { value, version } of items) if (/--q\d/.test(`${value}`) && version.startsWith(`${epoch}.`)) versions.add(version);
        return versions.size > 1;
      });
    },
    interrupt: () => {
      interrupt.controller.abort();
      interrupt.controller = new AbortController();
      return interrupt.ending;
    },
  };
  const places = placesOf(cluster.leader.port);
  await expectStory(`test/cli/plays/${name}.txt`, { home, places, events, env: { PATH: home.path } });
}

test('keys are written and listed, and settings are changed', () => play('running', { MAX_VALUE_BYTES: '1024' }), 120_000);
test('parity says how many keys it compared, and which followers are cut off', () => play('parity'), 120_000);
test('a benchmark restores what it has changed (failures 108, 161, 220)', () => play('benchmarks'), 120_000);
test('with failover, commands say whether another node can take over', () => play('failover', { FAILOVER_MS: '60000' }), 120_000);
