/** The first measured write and read of a connection must cost as many round trips to the database as the later ones. */

import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import type { Socket } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { connectorOf } from '../../../../../src/bench/workload/connect.ts';
import { orUsage } from '../../../../../src/cli/options/parsers.ts';
import { accessTo } from '../../../../../src/cluster/inspect/cluster-ref.ts';
import type { NodeAddress } from '../../../../../src/cluster/state/cluster-state.ts';
import { loadState } from '../../../../../src/cluster/state/state-file.ts';
import { parseAddress } from '../../../../../src/extensions/databases/address.ts';
import { openExisting } from '../../../../../src/extensions/databases/existing/open.ts';
import type { LoadClient } from '../../../../../src/store/client/load-client.ts';
import { homePerTest } from '../../../../e2e/home-per-test.ts';
import { engines } from '../../../../support/engines.ts';
import { requireEngine } from '../../../../support/require.ts';
import { startEtcd } from '../../existing-etcd.ts';
import { home, run, start, useHome } from './engine-cluster.ts';

homePerTest(useHome);

const ENGINES = ['postgres', 'mariadb', 'redis', 'etcd'] as const;

/** Returns a function that tells how often a new socket of this process has received data after it had sent some. */
function countRoundTrips(): () => number {
  let trips = 0;
  const watch = (message: unknown): void => {
    const { socket } = message as { readonly socket: Socket };
    let answeredBytes = 0;
    // Unlike `on`, this does not make the stream flow before its owner reads it.
    socket.prependListener('data', () => {
      if (socket.bytesWritten > answeredBytes) trips += 1;
      answeredBytes = socket.bytesWritten;
    });
  };
  subscribe('net.client.socket', watch);
  onTestFinished(() => void unsubscribe('net.client.socket', watch));
  return () => trips;
}

async function expectEqualRoundTrips(client: LoadClient, tripsSoFar: () => number): Promise<void> {
  onTestFinished(() => client.close());
  await client.open();
  for (const send of [() => client.put('k', '1', null), () => client.get('k')]) {
    const trips: number[] = [];
    for (let request = 0; request < 3; request++) {
      const before = tripsSoFar();
      expect(await send()).toMatchObject({ ok: true });
      trips.push(tripsSoFar() - before);
    }
    expect(trips[2]).toBeGreaterThan(0);
    expect(trips).toEqual(Array(3).fill(trips[2]));
  }
}

test.for(ENGINES)('with --engine %s', async (engine, ctx) => {
  requireEngine(ctx, engine);
  await start(engine, '--quorum', '1');
  const tripsSoFar = countRoundTrips();
  const state = loadState('default', home.path);
  const leader = state.nodes.find(({ role }) => role === 'leader') as NodeAddress;
  const cluster = { name: 'default', store: engine, access: accessTo(state), nodes: state.nodes, leader };
  const connect = await (await connectorOf(cluster, engines)).toLeader(leader, { quorum: 1, delays: [] });
  await expectEqualRoundTrips(connect(), tripsSoFar);
});

test.for(ENGINES)('with --database on %s', async (engine, ctx) => {
  requireEngine(ctx, engine);
  const url = await urlOfServer(engine);
  const tripsSoFar = countRoundTrips();
  const database = await openExisting(orUsage(parseAddress(url)));
  onTestFinished(async () => void (await database.close()));
  await database.prepare?.();
  await expectEqualRoundTrips(database.writer(0), tripsSoFar);
});

async function urlOfServer(engine: (typeof ENGINES)[number]): Promise<string> {
  if (engine === 'etcd') return `http://127.0.0.1:${(await startEtcd()).ports[0]}`;
  await start(engine, '--quorum', '0');
  return JSON.parse(await run('env', '--admin', '-o', 'json')).variables.N1_DATABASE_URL;
}
