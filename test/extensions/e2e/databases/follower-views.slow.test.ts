/**
 * Holds what each view says about the follower n3 against a heartbeat that is read from n3 itself. With KVCTL_TEST_TIMING, which needs an
 * idle machine, it runs all states with the resolutions of the manual, and prints how many values agree.
 */

import { expect, test } from 'vitest';
import { waitMetricsOf } from '../../../../src/bench/testbeds/cluster/data-steps.ts';
import { accessTo } from '../../../../src/cluster/inspect/cluster-ref.ts';
import type { NodeRow } from '../../../../src/cluster/inspect/status.ts';
import { loadState } from '../../../../src/cluster/state/state-file.ts';
import { EtcdEngine } from '../../../../src/extensions/databases/etcd/engine.ts';
import { Observer } from '../../../../src/extensions/pages/dashboard/observer.ts';
import { DashboardFeed } from '../../../../src/extensions/pages/model/dashboard-feed.ts';
import type { ReplicaStatus } from '../../../../src/store/api/api.ts';
import { ENGINES, type EngineName } from '../../../../src/store/api/store.ts';
import { KvClient } from '../../../../src/store/client/kv-client.ts';
import { runHere } from '../../../cli/here.ts';
import { freePorts } from '../../../cluster/sandbox.ts';
import { homePerTest } from '../../../e2e/home-per-test.ts';
import { requireEngine } from '../../../support/require.ts';
import { home, portsOf, run, urlOf, useHome } from '../../databases/e2e/databases/engine-cluster.ts';
import { BEAT_MS, Heartbeat, type Range } from '../../databases/e2e/databases/heartbeat.ts';
import { connectPast } from '../../databases/other-client.ts';

homePerTest(useHome);

const IS_EXACT = process.env['KVCTL_TEST_TIMING'] !== undefined;
/** The position of a follower that is down is that of its last contact. */
const RESOLUTION_MS = IS_EXACT ? { up: 200, down: 800 } : { up: 2_000, down: 6_000 };
/** More than the delays, and the resolution of a follower that is up. */
const BEATS_PER_STATE = 60;

/** Null is unknown, and a view lacks the members that it does not show. */
interface Shown {
  readonly count: number | null;
  readonly age?: number | null;
  readonly isUp: boolean;
}

const admin = (): KvClient => new KvClient(accessTo(loadState('default', home.path)));
const isN3 = ({ node }: { node: string }): boolean => node === 'n3';

function ofReplicas({ replicas }: { replicas: ReplicaStatus[] }): Shown {
  const { lag_records: count, lag_ms: age, is_up: isUp } = replicas.find(isN3) as ReplicaStatus;
  return { count, age, isUp };
}

const VIEWS: Readonly<Record<string, () => Promise<Shown>>> = {
  status: async () => {
    const row: NodeRow = JSON.parse(await run('status', '-o', 'json')).nodes.find(isN3);
    return { count: row.lag_records, age: row.lag_ms, isUp: row.state === 'running' && row.link !== 'down' };
  },
  '/status': async () => ofReplicas(await admin().status(urlOf('leader'))),
  '/admin/replica-status': async () => ofReplicas(await admin().replicaStatus(urlOf('leader'))),
  'wait step': async () => {
    const { lag_records: count, lag_ms: age, up } = waitMetricsOf(await admin().status(urlOf('leader')), ['n3']);
    return { count, age, isUp: up === 1 };
  },
  dashboard: async () => {
    const feed = new DashboardFeed();
    const observer = new Observer({
      find: () => loadState('default', home.path),
      feed,
      rate: () => 0,
      lostIn: () => null,
      onLines: () => undefined,
    });
    const shown = () => feed.history(0, 0).findLast((line) => line.kind === 'cluster')?.cluster;
    await expect.poll(() => observer.refresh().then(() => shown()?.leader)).toBeTruthy();
    await observer.run(AbortSignal.abort());
    const { behind = null, condition } = shown()?.nodes[2] ?? {};
    return { count: behind, isUp: condition === 'running' || condition === 'catching up' };
  },
  '/metrics': async () => {
    const lines = (await (await fetch(`${urlOf('leader')}/metrics`)).text()).split('\n');
    const gauge = (name: string, factor = 1): number | null => {
      const value = Number(lines.find((line) => line.startsWith(`kvctl_${name} `))?.split(' ')[1]);
      return Number.isNaN(value) ? null : value * factor;
    };
    const isUp = gauge('link_state{follower="n3",state="probe"}') === 0;
    return { count: gauge('follower_lag_records{follower="n3"}'), age: gauge('follower_lag_seconds{follower="n3"}', 1_000), isUp };
  },
};

interface State {
  readonly isUp?: boolean;
  /** The beats that n3 may have had when it stopped responding. */
  readonly frozenAt?: Range;
  readonly mayBeUnknown?: readonly (keyof Shown)[];
  readonly views?: readonly string[];
}

class Audit {
  readonly heartbeat = new Heartbeat();
  readonly disagreements: string[] = [];
  readonly table: string[] = [];

  async beatOfN3(): Promise<number> {
    const headers = { authorization: `Bearer ${loadState('default', home.path).token}` };
    const { value } = (await (await fetch(`${urlOf('n3')}/kv/beat?read=local`, { headers })).json()) as { value: number };
    return value;
  }

  async check(name: string, { isUp = true, frozenAt, mayBeUnknown = [], views = Object.keys(VIEWS) }: State = {}): Promise<void> {
    await this.heartbeat.awaitBeats(BEATS_PER_STATE);
    const resolutionMs = RESOLUTION_MS[frozenAt === undefined ? 'up' : 'down'];
    const results: boolean[] = [];
    for (const [view, read] of Object.entries(VIEWS).filter(([each]) => views.includes(each))) {
      const before = frozenAt?.[0] ?? (await this.beatOfN3());
      const from = performance.now();
      const shown = await read();
      const to = performance.now();
      const truth = this.heartbeat.lagOf([before, frozenAt?.[1] ?? (await this.beatOfN3())], [from, to]);
      const judge = (member: keyof Shown, [low, high]: Range, slack: number): void => {
        const value = shown[member];
        if (value === undefined) return;
        const agrees = value === null ? mayBeUnknown.includes(member) : Number(value) >= low - slack && Number(value) <= high + slack;
        results.push(agrees);
        if (!agrees) this.disagreements.push(`${name}: ${view} shows ${member} ${value}, and the truth is ${low} to ${high}`);
      };
      judge('count', truth.count, resolutionMs / BEAT_MS);
      judge('age', truth.age, resolutionMs);
      // On a busy machine, a replica can miss the timeout of a single poll.
      if (IS_EXACT || !isUp) judge('isUp', [Number(isUp), Number(isUp)], 0);
    }
    this.table.push(`${name} ${results.filter(Boolean).length}/${results.length}`);
  }

  async checkDown(fault: 'pause' | 'kill'): Promise<void> {
    const before = await this.beatOfN3();
    await run(fault, 'n3');
    const frozenAt = [before, this.heartbeat.lastSent] as const;
    // kvctl's store detects a pause when a request times out.
    if (fault === 'pause') await this.heartbeat.awaitBeats(BEATS_PER_STATE);
    await this.check(fault, { isUp: false, frozenAt });
  }

  /** Its writes bypass the gateway, and have no numbers. */
  async checkApplication(engine: EngineName): Promise<void> {
    const application = await connectApplication(engine);
    await this.heartbeat.start(application.write);
    await this.check('native writes, 200 ms', { mayBeUnknown: ['count'] });
    await this.heartbeat.stop();
    await application.close();
    await run('parity', '--wait', '60s');
  }
}

async function connectApplication(engine: EngineName): Promise<{ write(beat: number): Promise<unknown>; close(): unknown }> {
  const password = loadState('default', home.path).token;
  if (engine === 'etcd') {
    const client = new EtcdEngine({ ports: portsOf(), linkPorts: [], password });
    return {
      write: (beat) => client.write(0, { key: 'beat', value: `${beat}`, quorum: 1, timeoutMs: 30_000 }),
      close: () => client.close(),
    };
  }
  const client = await connectPast(engine, portsOf()[0] as number, password);
  return { write: (beat) => client.send(engine === 'redis' ? `set beat ${beat}` : `update kv set value = '${beat}'`), close: client.close };
}

test.for(['kvctl', ...ENGINES] as const)('%s: every view agrees with the heartbeat', { timeout: 300_000 }, async (store, context) => {
  if (store !== 'kvctl') requireEngine(context, store);
  const type = (line: string): Promise<string> => run(...line.split(' '));
  const engine = store === 'kvctl' ? '' : ` --engine ${store}`;
  await type(`up${engine} --followers 2 --quorum 1 --delay 0 --port ${await freePorts(20)} --wait-timeout 100s`);
  const audit = new Audit();
  const { heartbeat } = audit;
  const writer = admin();
  const beat = (): Promise<void> => heartbeat.start((number) => writer.put(urlOf('leader'), 'beat', `${number}`, { timeoutMs: 30_000 }));
  const settle = async (...lines: string[]): Promise<void> => {
    await heartbeat.stop();
    for (const line of [...lines, 'parity --wait 60s']) await type(line);
  };
  context.onTestFinished(() => heartbeat.stop().catch(() => undefined));
  await beat();
  await settle();
  await audit.check('idle');
  await type('network --delay n3=200');
  if (store !== 'kvctl') await audit.checkApplication(store);
  await beat();
  await audit.check('API writes, 200 ms');
  await audit.checkDown('kill');
  if (IS_EXACT) {
    await settle('restart n3');
    await beat();
    await audit.check('restarted');
    await audit.checkDown('pause');
    await settle('resume n3', 'promote n2', 'restart', 'network --delay 0');
    await beat();
    await audit.check('promoted');
    await type('network --delay n3=200');
    await audit.check('promoted, delayed');
    if (store !== 'kvctl' && store !== 'etcd') {
      await settle('quorum 0');
      await admin().hold(urlOf('leader'), 30_000, context.signal);
      await beat();
      await audit.check('hold');
      await type('heal --hold');
    }
    await type('network --delay n3=2000');
    await audit.check('delay 2 s');
    await type('partition n3');
    await audit.check('partition', { isUp: false });
    await heartbeat.stop();
    await type('kill n2');
    if (store !== 'etcd') await audit.check('leader dead', { mayBeUnknown: ['age'], views: ['status'] });
    console.log(`${store}: ${audit.table.join('; ')}`);
  }
  await heartbeat.stop();
  expect(audit.disagreements).toEqual([]);
});

test.for(['kvctl', 'redis'] as const)(
  '%s: a follower that is cut off says so, and shows its lag without a leader',
  async (store, context) => {
    if (store !== 'kvctl') requireEngine(context, store);
    const type = (line: string): Promise<string> => run(...line.split(' '));
    const rowOfN3 = async (): Promise<NodeRow> => JSON.parse(await type('status -o json')).nodes.find(isN3);
    await type(`up --engine ${store} --followers 2 --quorum 1 --delay 0 --port ${await freePorts(20)} --wait-timeout 100s`);
    for (const line of ['put a 1', 'parity --wait 60s', 'partition n3']) await type(line);
    const read = () => runHere(home, ['get', 'a', '--node', 'n3']);
    await expect
      .poll(async () => (await read()).marked, { interval: 500 })
      .toMatch(/n3 has had no contact with a leader for ([3-9]|\d\d)\.\d+ s/);
    for (const line of ['put a 2', 'kill n1']) await type(line);
    expect(await rowOfN3()).toMatchObject({ lag_records: 1 });
  },
);
