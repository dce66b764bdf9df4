/**
 * Faults in a cluster of three processes, as a play. `do` carries out an action, `look` shows what is in force at the nodes, and `nemesis` plays faults that
 * are all due at once, each with the action that ends it. At first n1 and n2 behave like an older kvctl whose files are gone.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { resolveEntry } from '#entry';
import type { Episode } from '../../../src/bench/plan/chaos-schedule.ts';
import { Nemesis } from '../../../src/bench/testbeds/cluster/nemesis.ts';
import { startTemporaryCluster } from '../../../src/bench/testbeds/cluster/open-cluster.ts';
import { FaultInjector } from '../../../src/cluster/faults/injector.ts';
import { type Action, describeAction, type FaultKind, TRAITS } from '../../../src/cluster/model/action.ts';
import { parseSpec } from '../../../src/cluster/spec/spec.ts';
import { expectStory } from '../../cli/story.ts';
import { homeOfTest } from '../../e2e/home-per-test.ts';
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

function actionOf([kind = '', ...words]: readonly string[]): Action {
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

function episodeOf(text: string, atMs: number): Episode {
  const [begin = [], end] = text.split(' > ').map((action) => action.split(' '));
  const kind = begin[0] as FaultKind;
  const victims = TRAITS[kind].chaos === 'away' ? begin.slice(1, 2) : [];
  return { atMs, forMs: 100, fault: { kind, text: begin.join(' '), begin: actionOf(begin), end: end ? actionOf(end) : null, victims } };
}

test('each action says what became of it, and its setting stays in force until another one ends it', { timeout: 120_000 }, async () => {
  const home = homeOfTest();
  vi.stubEnv('KVCTL_HOME', home.path);
  onTestFinished(() => void vi.unstubAllEnvs());
  writeFileSync(join(home.path, 'older.mjs'), OLDER);
  const { signal } = new AbortController();
  const spec = parseSpec({ followers: 2, quorum: 1, delay: '1', port: await freePorts(3), settings: { FAULT_INJECTION: 'on' } });
  const cluster = Object.assign(await startTemporaryCluster(spec, { signal, entry: join(home.path, 'older.mjs') }), { entry: undefined });
  const { client, nodes } = cluster;
  let injector: FaultInjector;

  const nodeText = async ({ id, url }: (typeof nodes)[number]) => {
    if (injector.isUnavailable(id)) return `${id} away`;
    const [faults, { cut_from: cut = [] }] = await Promise.all([client.faults(url), client.status(url)]);
    const hours = Math.round((faults.wall_clock_ms - Date.now()) / HOUR_MS);
    const found = [
      cut.length > 0 && `cut from ${cut}`,
      faults.disk_delay && `disk ${faults.disk_delay}`,
      hours !== 0 && `clock ${hours} h`,
    ];
    return `${id} ${found.filter(Boolean).join(' and ') || 'sound'}`;
  };
  const events = {
    begin: async () => {
      injector = await FaultInjector.begin(cluster, signal);
    },
    do: async (...words: string[]) => {
      const done = await injector.perform(actionOf(words)).catch((error: Error) => error);
      if (done instanceof Error) return `refused: ${done.message}`;
      const links = done.pairs.map((pair) => ` ${pair.join('-')}`).join('');
      return `${done.detail.replace(/epoch \d+ \(\d/, 'epoch … (…')} [${done.nodes}${links}]${done.isSeen ? '' : ', not seen'}`;
    },
    /** On a busy machine a promotion may be refused, because others did not answer in time. */
    promote: (id: string) => until(`${id} leads`, () => injector.perform(actionOf(['promote', id])).then(() => cluster.leader.id === id)),
    shows: async (...words: string[]) => `${words.join(' ')} is ${(await injector.shows(actionOf(words))) ? '' : 'not '}in force`,
    look: async () => {
      const { id, url } = cluster.leader;
      const delays = Object.entries((await client.network(url)).nodes).map(([other, { delay }]) => `${other}=${delay}`);
      expect((await client.quorum(url)).write_quorum).toBe(injector.quorum);
      const conditions = [...(await Promise.all(nodes.map(nodeText))), ...(injector.isDiskSlow ? ['a disk is slow'] : [])];
      return `${id} leads with quorum ${injector.quorum} and delays ${delays}: ${conditions.join(', ')}`;
    },
    drop: (id: string) =>
      until('a message is dropped', async () => ((await client.network(cluster.leader.url)).nodes[id]?.blocked ?? 0) > 0),
    mend: () => injector.mendAll().catch((error: Error) => error.message),
    /** A store fails at its next write. */
    writing: async (...words: string[]) => {
      let detail: string | null = null;
      void events.do(...words).then((text) => (detail = text));
      await until('the store has failed', () => client.put(cluster.leader.url, 'a', '1').then(() => detail !== null));
      return detail;
    },
    nemesis: async (maxAway: string, ...texts: string[]) => {
      const done: string[] = [];
      const schedule = { maxAway: Number(maxAway), episodes: texts.map(episodeOf) };
      const onAction = (action: Action) => done.push(describeAction(action));
      // So late that no fault waits for another one.
      const nemesis = new Nemesis({ cluster, injector, schedule, plannedLeader: 'n1', nowMs: () => 10_000, signal, onAction });
      const ending = await nemesis.run(0).then(() => `done: ${done.sort().join(', ')}`, String);
      const faults = nemesis.faults.toSorted((a, b) => a.planned_ms - b.planned_ms);
      const lines = faults.map(({ text, nodes: away, of_leader, began_ms, ended_ms, took_effect, effect }) => {
        const facts = [
          away.length > 0 && `${away} away`,
          of_leader && 'the leader',
          began_ms && 'began',
          ended_ms && 'ended',
          took_effect && 'seen',
        ];
        return `${text} (${facts.filter(Boolean).join(', ')}): ${effect}`;
      });
      return [...lines, ending].join('\n');
    },
  };
  await expectStory('test/cluster/plays/injector.txt', {
    home,
    events,
    places: Object.fromEntries(nodes.map(({ id, url }) => [`http://${id}`, url])),
  });
});
