/**
 * Faults in a cluster of three processes. The golden file writes each `Action` in YAML, and its commands are named after the methods
 * that they call.
 */

import { expect, onTestFinished, vi } from 'vitest';
import { parse } from 'yaml';
import type { Episode } from '../../../src/bench/plan/chaos-schedule.ts';
import { Nemesis } from '../../../src/bench/testbeds/cluster/nemesis.ts';
import { startTemporaryCluster } from '../../../src/bench/testbeds/cluster/open-cluster.ts';
import { ClusterControl } from '../../../src/cluster/faults/control.ts';
import { type Action, describeAction, type FaultKind, TRAITS } from '../../../src/cluster/model/action.ts';
import { parseSpec } from '../../../src/cluster/spec/spec.ts';
import { cliFixture } from '../../cli/fixture.ts';
import { command, number, text } from '../../support/datadriven/command.ts';
import { goldenTests } from '../../support/datadriven/golden-tests.ts';
import { engines } from '../../support/engines.ts';
import { freePorts, until } from '../sandbox.ts';

const HOUR_MS = 3_600_000;

/** An `Action`, except that a constant delay is a number. */
type WrittenAction = Action & { readonly nodes?: string; readonly delayMs?: number };

function toAction(written: WrittenAction): Action {
  const { kind, nodes = '', delayMs = 0 } = written;
  const delay = { kind: 'constant', value: delayMs } as const;
  if (kind === 'network') return { kind, change: { nodes, delay: { all: delay, perNode: new Map() }, loss: null } };
  return kind === 'slow-disk' ? { kind, nodes, by: delay } : written;
}

function toEpisode(written: { begin: WrittenAction; end?: WrittenAction }, atMs: number): Episode {
  const begin = toAction(written.begin);
  const end = written.end === undefined ? null : toAction(written.end);
  const targets = 'groups' in begin ? begin.groups : [written.begin.nodes ?? ''];
  const victims = TRAITS[begin.kind].chaos === 'away' ? targets.slice(0, 1) : [];
  return { atMs, forMs: 100, fault: { kind: begin.kind as FaultKind, text: describeAction(begin), begin, end, victims } };
}

goldenTests(import.meta, async () => {
  const fixture = cliFixture();
  const { home, names } = fixture;
  vi.stubEnv('KVCTL_HOME', home.path);
  onTestFinished(() => void vi.unstubAllEnvs());
  const { signal } = new AbortController();
  const spec = parseSpec({ followers: 2, quorum: 1, delay: '1', port: await freePorts(3), settings: { FAULT_INJECTION: 'on' } });
  const cluster = await startTemporaryCluster(spec, { engines, signal });
  const { client, nodes } = cluster;
  let control: ClusterControl;

  const nodeText = async ({ id, url }: (typeof nodes)[number]) => {
    if (control.faults.cannotFollow(id)) return `${id} away`;
    const [faults, { cut_from: cut = [] }] = await Promise.all([client.faults(url), client.status(url)]);
    const hours = Math.round((faults.wall_clock_ms - Date.now()) / HOUR_MS);
    const found = [
      cut.length > 0 && `cut from ${cut}`,
      faults.disk_delay && `disk delay ${faults.disk_delay} ms`,
      hours !== 0 && `clock ${hours} h`,
    ];
    return `${id} ${found.filter(Boolean).join(' and ') || 'has no fault'}`;
  };
  const perform = async (body: string): Promise<string> => {
    const { detail, nodes: affected, pairs, isObserved } = await control.perform(toAction(parse(body)));
    return [
      detail.replace(/epoch \d+ \(\d/, 'epoch <number> (<number>'),
      ...(affected.length === 0 ? [] : [`affected nodes: ${affected.join(', ')}`]),
      ...(pairs.length === 0 ? [] : [`affected links: ${pairs.map((pair) => pair.join('-')).join(', ')}`]),
      ...(isObserved ? [] : ['no effect was observed']),
    ].join('\n');
  };
  const commands = {
    'open-control': command({
      run: async () => {
        control = await ClusterControl.open(cluster, signal);
      },
    }),
    perform: command({ body: 'required', run: ({ body }) => perform(body) }),
    promote: command({
      args: { id: text },
      run: async ({ id }) => {
        const isInSync = ({ is_up, link }: { is_up: boolean; link: string }) => is_up && link === 'stream';
        await until('all followers are in sync', async () => (await client.status(cluster.leader.url)).replicas.every(isInSync));
        await control.perform({ kind: 'promote', nodes: id });
        expect(cluster.leader.id).toBe(id);
      },
    }),
    'is-in-force': command({
      body: 'required',
      run: async ({ body }) => ((await control.isInForce(toAction(parse(body)))) ? 'in force' : 'not in force'),
    }),
    settings: command({
      isRead: true,
      run: async () => {
        const { id, url } = cluster.leader;
        const delays = Object.entries((await client.network(url)).nodes).map(([other, { delay }]) => `${other}=${delay}`);
        expect((await client.quorum(url)).write_quorum).toBe(control.settings.quorum);
        const conditions = [...(await Promise.all(nodes.map(nodeText))), ...(control.settings.isDiskSlow ? ['a disk is slow'] : [])];
        return `${id} leads with quorum ${control.settings.quorum} and delays ${delays}\n${conditions.join('\n')}`;
      },
    }),
    'wait-for-drop': command({
      args: { id: text },
      run: ({ id }) => until('a message is dropped', async () => ((await client.network(cluster.leader.url)).nodes[id]?.blocked ?? 0) > 0),
    }),
    availability: command({
      args: { id: text },
      run: ({ id }) => {
        const responds = control.faults.responsive(nodes).some((node) => node.id === id);
        return `${control.faults.cannotFollow(id) ? 'unavailable' : 'available'}, ${responds ? 'responsive' : 'unresponsive'}`;
      },
    }),
    'recover-all': command({ run: () => control.faults.recoverAll() }),
    // A store fails at its next write, so a load runs meanwhile.
    'perform-while-writing': command({
      body: 'required',
      run: async ({ body }) => {
        let isDone = false;
        const done = perform(body).finally(() => {
          isDone = true;
        });
        while (!isDone) await client.put(cluster.leader.url, 'a', '1');
        return done;
      },
    }),
    nemesis: command({
      options: { 'max-away': number },
      body: 'required',
      run: async ({ 'max-away': maxAway, body }) => {
        const done: string[] = [];
        const schedule = { maxAway, episodes: parse(body).map(toEpisode) };
        const onAction = (action: Action) => done.push(describeAction(action));
        // So late that no fault waits for another one.
        const nemesis = new Nemesis({ cluster, control, schedule, plannedLeader: 'n1', nowMs: () => 10_000, signal, onAction });
        const ending = await nemesis.run(0).then(() => `done: ${done.sort().join(', ')}`, String);
        const faults = nemesis.faults.toSorted((a, b) => a.planned_ms - b.planned_ms);
        const lines = faults.map(({ text: fault, nodes: away, of_leader, began_ms, ended_ms, took_effect, effect }) => {
          const facts = [
            away.length > 0 && `${away} away`,
            of_leader && 'the leader',
            began_ms && 'began',
            ended_ms && 'ended',
            took_effect && 'took effect',
          ];
          return `${fault} (${facts.filter(Boolean).join(', ')}): ${effect}`;
        });
        return [...lines, ending].join('\n');
      },
    }),
  };
  for (const { id, url } of nodes) names[`http://${id}`] = url;
  return { ...fixture, commands: { ...fixture.commands, ...commands } };
});
