/** What a database's cluster keeps when its gateway ends. */
import { expect, test } from 'vitest';
import { accessTo } from '../../../../../src/cluster/inspect/cluster-ref.ts';
import { lacksGateway } from '../../../../../src/cluster/state/observe.ts';
import { loadState } from '../../../../../src/cluster/state/state-file.ts';
import { KvClient } from '../../../../../src/store/client/kv-client.ts';
import { succeed } from '../../../../cli/here.ts';
import { Home } from '../../../../cli/kvctl.ts';
import { freePorts, until } from '../../../../cluster/sandbox.ts';
import { requireEngine } from '../../../../support/require.ts';

const PATIENT = ['--wait-timeout', '100s'];

async function start(home: Home, engine: string): Promise<void> {
  await succeed(home, 'up', '--engine', engine, '--followers', '2', '--delay', '0', '--port', `${await freePorts(16)}`, ...PATIENT);
}

test('a quorum that was set over HTTP, and a partition, outlast the gateway, whose end the status names', async (context) => {
  requireEngine(context, 'redis');
  using home = new Home();
  await start(home, 'redis');
  const state = loadState('default', home.path);
  await new KvClient(accessTo(state)).setQuorum(`${state.nodes[0]?.url}`, 0);
  await succeed(home, 'partition', 'n3');
  process.kill(state.gateway?.pid ?? expect.fail('there is no gateway'), 'SIGKILL');
  await until('the gateway has ended', () => lacksGateway(state));
  expect(await succeed(home, 'status')).toMatch(/the gateway, .*has\sended\nstart it again with `kvctl restart`/s);
  await succeed(home, 'up', ...PATIENT);
  expect(await succeed(home, 'status')).toMatch(/write quorum 0.*cut: n1-n3, n2-n3/s);
  for (const [quorum, ...options] of [['0'], ['2', '--quorum', '2']]) {
    await succeed(home, 'down');
    await succeed(home, 'up', ...options, ...PATIENT);
    expect(await succeed(home, 'status')).toContain(`write quorum ${quorum}`);
  }
});

test('a majority of etcd takes writes without the member that led before', async (context) => {
  requireEngine(context, 'etcd');
  using home = new Home();
  await start(home, 'etcd');
  await succeed(home, 'down');
  await succeed(home, 'restart', 'n2,n3', ...PATIENT);
  expect(await succeed(home, 'put', 'a', '1', '--timeout', '20s')).toMatch(/on n[23] and 1 follower/);
});
