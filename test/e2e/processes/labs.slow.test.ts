/**
 * Nodes with the environments of the labs, which tell them little: faults and restarts of the six services of lab 5, and followers that know neither their name
 * nor the others. test/store/node/plays/lab-N.txt has what each lab's calls answer.
 */
import { isDeepStrictEqual } from 'node:util';
import { describe, expect, test } from 'vitest';
import { until } from '../../cluster/sandbox.ts';
import { LabCluster } from '../../support/lab-compose.ts';
import { type Answer, call, JSON_BODY } from '../../support/raw-http.ts';
import { RealNode, type RealNodes } from '../../support/real-node.ts';

interface Told {
  readonly status: number;
  readonly body: unknown;
}

const told = ({ status, text }: Answer): Told => ({ status, body: text === '' ? null : JSON.parse(text) });
const get = async (node: RealNode, path: string): Promise<Told> => told(await call(node.port, { path }));
const send = async (node: RealNode, method: string, path: string, body: unknown): Promise<Told> =>
  told(await call(node.port, { method, path, body: JSON.stringify(body), headers: JSON_BODY }));
const A_STRING = expect.stringMatching(/^.{10,}$/s);

/** Waits until every node of a lab gives this answer. A follower with a long delay takes longer. */
async function readEverywhere(lab: RealNodes, path: string, bodyOf: (node: RealNode) => unknown): Promise<void> {
  for (const node of lab.nodes) {
    const wanted = { status: 200, body: bodyOf(node) };
    let last: Told | null = null;
    const isThere = async () => {
      last = await get(node, path);
      return isDeepStrictEqual(last, wanted);
    };
    // If the wait fails, the following expectation shows the difference.
    await until(`${node.id} has ${path}`, isThere).catch(() => undefined);
    expect(last, node.id).toEqual(wanted);
  }
}

const roleOf = (lab: RealNodes, node: RealNode) => (node === lab.leader ? 'leader' : 'follower');

const kill = (...nodes: (RealNode | undefined)[]) => Promise.all(nodes.map((node) => node?.kill()));

test('lab-5: a program per role, one follower down works, three down fail, and a restart keeps data, versions and names', async () => {
  await using lab = await LabCluster.start('lab-5');
  expect((await lab.leader.status())?.notices[0]).toMatch(
    /answers POST \/write, GET \/read\?key=, GET \/data \(lab-5\), because of FOLLOWER_URLS without a role/,
  );
  const [first, second, third] = lab.followers as [RealNode, RealNode, RealNode];
  const write = (node: RealNode, key: unknown, value: unknown) => send(node, 'POST', '/write', { key, value });
  const names = new Map(lab.nodes.map((node) => [node, node === lab.leader ? 'n1' : node.environment.FOLLOWER_ID]));
  const versionOf = ({ body }: Told) => (body as { version: number }).version;
  const answer = await write(lab.leader, 'city', 'Chișinău');
  const version = versionOf(answer);
  expect(answer).toEqual({ status: 200, body: { status: 'success', key: 'city', value: 'Chișinău', version: expect.any(Number) } });
  const readCity = () =>
    readEverywhere(lab, '/read?key=city', (node) => ({ key: 'city', value: 'Chișinău', version, node: names.get(node) }));
  await readCity();
  for (const node of lab.nodes)
    expect(await get(node, '/health')).toEqual({ status: 200, body: { status: 'healthy', role: roleOf(lab, node), id: names.get(node) } });

  await readEverywhere(lab, '/data', () => ({ city: { value: 'Chișinău', version } }));

  await first.kill();
  const one = await write(lab.leader, 'one', 'down');
  expect(one).toMatchObject({ status: 200, body: { version: version + 1 } });
  await kill(second, third);
  expect(await write(lab.leader, 'three', 'down')).toEqual({ status: 503, body: { error: A_STRING } });
  expect((await get(lab.leader, '/read?key=one')).status).toBe(200);

  await lab.leader.kill();
  for (const node of [lab.leader, first, second, third]) node.start();
  await lab.isReady();
  await readCity();
  expect(versionOf(await write(lab.leader, 'again', 'up'))).toBeGreaterThan(versionOf(one));
});

describe('a follower that was told neither its name nor the others', () => {
  test('answers before its leader came, and comes back blank by itself after a crash, with the leader’s address found out', async () => {
    await using lab = await LabCluster.plan('lab-4', { DIALECT: 'lab-4', STORE: 'memory', HOST: '0.0.0.0' });
    const [first, second, third] = lab.followers as [RealNode, RealNode, RealNode];
    first.start();
    await first.reaches('runs', ({ node }) => node === 'unnamed');
    expect(await get(first, '/health')).toMatchObject({ status: 200, body: { role: 'follower' } });
    expect(await get(first, '/kv/city')).toMatchObject({ status: 404 });
    expect(await send(first, 'PUT', '/kv/city', { value: 'x' })).toMatchObject({ status: 403 });
    for (const node of lab.nodes) if (node !== first) node.start();
    await lab.isReady();
    expect(await send(lab.leader, 'PUT', '/kv/city', { value: 'Chișinău' })).toMatchObject({ status: 200 });
    // Each of the three blank nodes needs answers from three others that are not blank. The leader, whose address
    // is 0.0.0.0, cannot be asked, so there are only two.
    await kill(first, second, third);
    for (const node of [first, second, third]) node.start();
    for (const node of [first, second, third])
      await node.reaches('holds everything again', ({ is_blank, keys }) => !is_blank && keys === 1);
    await readEverywhere(lab, '/kv/city', () => ({ key: 'city', value: 'Chișinău', version: 1 }));
    expect((await first.status())?.members[0]).toEqual({ id: 'n1', url: `http://127.0.0.1:${lab.leader.port}` });
    expect((await first.status())?.node).toBe('n2');
  });

  test('takes the quorum of each start as the leader, as the experiment of lab-5 does', async () => {
    await using lab = await LabCluster.plan('lab-5');
    for (const node of lab.nodes) node.start();
    await lab.isReady();
    for (const quorum of [1, 3]) {
      await kill(lab.leader);
      lab.leader.start({ WRITE_QUORUM: `${quorum}` });
      await lab.leader.reaches(`leads with quorum ${quorum}`, ({ phase, write_quorum }) => phase === 'open' && write_quorum === quorum);
    }
  });

  test('is not counted twice by a leader that was given two addresses of it', async () => {
    await using lab = await LabCluster.plan('lab-1');
    const [first] = lab.followers as [RealNode];
    const FOLLOWERS = `127.0.0.1:${first.port},localhost:${first.port}`;
    const leader = new RealNode({ ...lab.leader.environment, FOLLOWERS, WRITE_QUORUM: '2' });
    try {
      first.start();
      await first.reaches('runs', () => true);
      leader.start();
      await until('the follower complains', () => first.complaints.some((line) => line.includes('two addresses of the leader')));
      // The leader asks ten times a second. It stays closed because one of the two is always refused.
      const askedUntilMs = ((await leader.status())?.uptime_ms ?? 0) + 1_000;
      await leader.reaches('has asked again and again', ({ uptime_ms }) => uptime_ms > askedUntilMs);
      expect(await leader.status()).toMatchObject({ phase: 'looking', waiting_for: expect.stringMatching(/missing: n[23]$/) });
    } finally {
      await leader.kill();
    }
  });
});
