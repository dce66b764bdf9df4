/**
 * Faults in a cluster of three processes. `do` carries out an action, `look` shows what is in force at the nodes, and `nemesis` injects faults that
 * are all due at once, each with the action that ends it. At first n1 and n2 behave like an older kvctl whose files are gone.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, vi } from 'vitest';
import { resolveEntry } from '#entry';
import type { Episode } from '../../../src/bench/plan/chaos-schedule.ts';
import { Nemesis } from '../../../src/bench/testbeds/cluster/nemesis.ts';
import { startTemporaryCluster } from '../../../src/bench/testbeds/cluster/open-cluster.ts';
import { ClusterControl } from '../../../src/cluster/faults/control.ts';
import { type Action, describeAction, type FaultKind, TRAITS } from '../../../src/cluster/model/action.ts';
import { parseSpec } from '../../../src/cluster/spec/spec.ts';
import { cliFixture } from '../../cli/fixture.ts';
import { command, number, text } from '../../support/datadriven/command.ts';
import { goldenTests } from '../../support/datadriven/golden-tests.ts';
import { freePorts, until } from '../sandbox.ts';

const HOUR_MS = 3_600_000;
const OLDER = `import { Server } from 'node:http';
const { emit } = Server.prototype;
Server.prototype.emit = function (event, request, response) {
  const lacksFile = event === 'request' && request.url.startsWith('/admin/') && process.env.NODE_ID !== 'n3';
  if (!lacksFile) return emit.apply(this, arguments);
  response.writeHead(500).end('{"error":"internal","message":"no such module","definite":false,"detail":{}}');
};
await import(${JSON.stringify(resolveEntry('node/main'))});`;

const KINDS = Object.keys(TRAITS);

function actionOf([kind = '', ...words]: readonly string[]): Action {
  expect(KINDS, 'the kind of an action').toContain(kind);
  const [nodes = '', value = ''] = words;
  const constant = { kind: 'constant', value: Number(value) };
  const change = { nodes, delay: { all: constant, perNode: new Map() }, loss: null };
  const own = {
    quorum: { quorum: Number(nodes) },
    network: { change },
    partition: { groups: words },
    'one-way': { groups: words },
    heal: { groups: words },
  };
  const ofNodes = { nodes, by: constant, offsetMs: Number(value) * HOUR_MS, failure: value, isAlone: value === 'alone' };
  return { kind, ...(own[kind as keyof typeof own] ?? ofNodes) } as Action;
}

function episodeOf(line: string, atMs: number): Episode {
  const [begin = [], end] = line.split(', then ').map((action) => action.split(' '));
  const kind = begin[0] as FaultKind;
  const victims = TRAITS[kind].chaos === 'away' ? begin.slice(1, 2) : [];
  return { atMs, forMs: 100, fault: { kind, text: begin.join(' '), begin: actionOf(begin), end: end ? actionOf(end) : null, victims } };
}

goldenTests(import.meta, async () => {
  const fixture = cliFixture();
  const { home, names } = fixture;
  vi.stubEnv('KVCTL_HOME', home.path);
  onTestFinished(() => void vi.unstubAllEnvs());
  writeFileSync(join(home.path, 'older.mjs'), OLDER);
  const { signal } = new AbortController();
  const spec = parseSpec({ followers: 2, quorum: 1, delay: '1', port: await freePorts(3), settings: { FAULT_INJECTION: 'on' } });
  const cluster = Object.assign(await startTemporaryCluster(spec, { signal, entry: join(home.path, 'older.mjs') }), { entry: undefined });
  const { client, nodes } = cluster;
  let control: ClusterControl;

  const nodeText = async ({ id, url }: (typeof nodes)[number]) => {
    if (control.faults.cannotFollow(id)) return `${id} away`;
    const [faults, { cut_from: cut = [] }] = await Promise.all([client.faults(url), client.status(url)]);
    const hours = Math.round((faults.wall_clock_ms - Date.now()) / HOUR_MS);
    const found = [
      cut.length > 0 && `cut from ${cut}`,
      faults.disk_delay && `disk ${faults.disk_delay}`,
      hours !== 0 && `clock ${hours} h`,
    ];
    return `${id} ${found.filter(Boolean).join(' and ') || 'sound'}`;
  };
  const perform = async (words: readonly string[]): Promise<string> => {
    const done = await control.perform(actionOf(words));
    const links = done.pairs.map((pair) => ` ${pair.join('-')}`).join('');
    return `${done.detail.replace(/epoch \d+ \(\d/, 'epoch <number> (<number>')} [${done.nodes}${links}]${done.isObserved ? '' : ', not seen'}`;
  };
  const commands = {
    begin: command({
      run: async () => {
        control = await ClusterControl.open(cluster, signal);
      },
    }),
    do: command({ rest: 'WORD', run: ({ rest }) => perform(rest) }),
    promote: command({
      args: { id: text },
      run: async ({ id }) => {
        const isInSync = ({ is_up, link }: { is_up: boolean; link: string }) => is_up && link === 'stream';
        await until('all followers are in sync', async () => (await client.status(cluster.leader.url)).replicas.every(isInSync));
        await control.perform(actionOf(['promote', id]));
        expect(cluster.leader.id).toBe(id);
      },
    }),
    shows: command({ rest: 'WORD', run: async ({ rest }) => ((await control.isInForce(actionOf(rest))) ? 'in force' : 'not in force') }),
    look: command({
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
    mend: command({ run: () => control.faults.recoverAll() }),
    // A store fails at its next write, so a load runs meanwhile.
    'do-while-writing': command({
      rest: 'WORD',
      run: async ({ rest }) => {
        let isDone = false;
        const done = perform(rest).finally(() => {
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
        const schedule = { maxAway: maxAway, episodes: body.split('\n').map(episodeOf) };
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
            took_effect && 'seen',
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
