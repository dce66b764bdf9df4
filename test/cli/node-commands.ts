/** The commands of golden tests for a running cluster. Its nodes are in this process, so they can be stopped, but not killed or paused. */

import { openRunningCluster } from '../../src/bench/testbeds/cluster/open-cluster.ts';
import { loadState } from '../../src/cluster/state/state-file.ts';
import { signalProcess } from '../../src/io/process.ts';
import { KvClient } from '../../src/store/client/kv-client.ts';
import { until } from '../cluster/sandbox.ts';
import { assignmentsOf, type Commands, command, flag, list, number, text } from '../support/datadriven/command.ts';
import { engines } from '../support/engines.ts';
import { NodesHere } from '../support/nodes-here.ts';
import { TOKEN } from '../support/real-node.ts';
import { changeClusterState, noteRunning, writeStateOfServers } from './cluster-state.ts';
import { type CliFixture, namesOfNodes } from './fixture.ts';

/** Returns the parts of the state file that commands change while a cluster runs. */
function stateText(home: string): string {
  const { spec, asked, loss, cut, run, nodes } = loadState('default', home);
  const leaders = nodes.flatMap(({ id, role }) => (role === 'leader' ? id : []));
  const parts = {
    leaders,
    quorum: spec.quorum,
    delay: spec.delay,
    seed: spec.seed,
    asked,
    loss,
    cut,
    run: run && [run.quorum, run.overrides.links],
  };
  return Object.entries(parts)
    .flatMap(([name, value]) => (value === undefined ? [] : `${name}: ${JSON.stringify(value)}`))
    .join('\n');
}

export function nodeCommands({ home, names }: CliFixture): Commands {
  const client = new KvClient({ token: TOKEN });
  let nodes: NodesHere;
  return {
    'start-nodes': command({
      options: { followers: number.default(2), quorum: number.default(1), remote: flag },
      rest: 'VARIABLE=VALUE',
      run: async ({ followers, quorum, remote, rest }) => {
        const settings = assignmentsOf(rest);
        nodes = await NodesHere.plan({ followers, quorum, environment: settings });
        await nodes.startAll();
        Object.assign(names, namesOfNodes(nodes.cluster.leader.port, followers + 1), { $TOKEN: TOKEN });
        const urls = nodes.cluster.nodes.map(({ url }) => url);
        if (!remote) writeStateOfServers(home.path, urls, { quorum, settings });
      },
    }),
    stop: command({
      args: { id: text },
      run: async ({ id }) => {
        await nodes.stop(id);
        noteRunning(home.path, id, false);
      },
    }),
    'wait-in-sync': command({
      args: { leader: text, ids: list },
      run: ({ leader, ids }) =>
        nodes
          .nodeOf(leader)
          .reaches(`has only ${ids} in sync`, ({ head, replicas }) =>
            replicas.every(({ node, is_up, link, watermark }) =>
              ids.includes(node) ? is_up && link === 'stream' && watermark === head : !is_up,
            ),
          ),
    }),
    // One write is in flight, so the first is acknowledged when there is a second.
    'wait-for-load': command({
      args: { id: text },
      run: async ({ id }) => {
        const { url } = nodes.nodeOf(id);
        const versionsNow = async (): Promise<string[]> => {
          const { epoch } = await client.status(url);
          const { items } = await client.list(url, { prefix: 'kvctl_bench_' });
          return items.flatMap(({ value, version }) => (/--q\d/.test(`${value}`) && version.startsWith(`${epoch}.`) ? version : []));
        };
        // The node may still have the keys of an earlier benchmark.
        const versions = new Set(await versionsNow());
        const earlier = versions.size;
        await until(`${id} takes writes of the load`, async () => {
          for (const version of await versionsNow()) versions.add(version);
          return versions.size > earlier + 1;
        });
      },
    }),
    'wait-for-writes': command({
      args: { id: text },
      run: async ({ id }) => {
        const count = async () => (await client.network(nodes.nodeOf(id).url)).writes_since_seed;
        const before = await count();
        await until(`${id} takes two more writes`, async () => (await count()) >= before + 2);
      },
    }),
    'other-client': command({
      options: { quorum: number, 'n3-delay': text },
      run: async ({ quorum, 'n3-delay': delay }) => {
        await client.setNetwork(nodes.nodeOf('n1').url, { nodes: { n3: { delay } } });
        await client.setQuorum(nodes.nodeOf('n1').url, quorum);
      },
    }),
    freeze: command({ run: async () => void (await client.freeze(nodes.nodeOf('n1').url)) }),
    'abandon-run': command({
      options: { quorum: number.optional(), 'n3-delay': text.optional() },
      run: async ({ quorum, 'n3-delay': delay }) => {
        const { lease } = await openRunningCluster(
          loadState('default', home.path),
          { engines, signal: new AbortController().signal },
          () => undefined,
        );
        if (delay !== undefined) await lease?.overrideNetwork({ links: { n3: { delay } } });
        if (quorum !== undefined) await lease?.setQuorum(quorum);
        const watchdog = lease?.backup.watchdog;
        if (watchdog !== undefined) signalProcess(watchdog, 'SIGKILL');
        changeClusterState(home.path, ({ run }) => (run === undefined ? {} : { run: { ...run, start_time: 'before' } }));
      },
    }),
    state: command({ isRead: true, run: () => stateText(home.path) }),
  };
}
