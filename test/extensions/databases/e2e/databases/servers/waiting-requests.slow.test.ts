/** Goes through the table of operations, while the followers do not respond: a request that waits does not keep its body in memory. */
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { expect, test } from 'vitest';
import { ALL_OPERATIONS, OPERATIONS, type Operation } from '../../../../../../src/store/api/operations.ts';
import { NodesHere } from '../../../../../support/nodes-here.ts';
import { RawConnection, requestText } from '../../../../../support/raw-http.ts';
import { TOKEN } from '../../../../../support/real-node.ts';
import { requireEngine } from '../../../../../support/require.ts';
import { GATEWAY_TOKEN, startBehindGateway } from '../../../gateway-fixture.ts';

const REQUESTS = 20;
const BODY_BYTES = 1_000_000;
/** Each operation takes four full collections of a heap that other test files have filled. */
const ALL_OPERATIONS_LIMIT = { timeout: 360_000 };
const REQUEST_START = 'http.server.request.start';
const WAITING_QUERY = { timeout_ms: '600000', wait_ms: '600000', min_version: '1.999999' };

setFlagsFromString('--expose-gc');
const collectGarbage: () => void = runInNewContext('gc');

function usedBytes(): number {
  // The memory of buffers is counted as free only after the second collection.
  collectGarbage();
  collectGarbage();
  const { heapUsed, external } = process.memoryUsage();
  return heapUsed + external;
}

/** The bodies have a long name, a long unused value, or many names. They differ, because V8 stores equal names once. */
function bodyOf(index: number): string {
  const text = (length: number): string => JSON.stringify(`${Math.random()}`.padEnd(length, 'x'));
  if (index % 3 === 0) return `{"value":"v",${text(BODY_BYTES)}:1}`;
  if (index % 3 === 1) return `{"value":"v","other":${text(BODY_BYTES)}}`;
  return `{"value":"v",${Array.from({ length: BODY_BYTES / 1_000 }, () => `${text(995)}:1`)}}`;
}

/** Returns false if the operation does not wait. */
async function expectBodiesReleased(port: number, token: string, { method, path, query = {}, body }: Operation): Promise<boolean> {
  const parameters = new URLSearchParams(Object.entries(WAITING_QUERY).filter(([name]) => name in query));
  const target = `${path.replace('{key}', 'a')}?${parameters}`;
  const responses: ServerResponse[] = [];
  const onRequest = (message: unknown): void => {
    const { request, response } = message as { request: IncomingMessage; response: ServerResponse };
    if (request.url === target) responses.push(response);
  };
  using cleanup = new DisposableStack();
  subscribe(REQUEST_START, onRequest);
  cleanup.defer(() => unsubscribe(REQUEST_START, onRequest));
  const before = usedBytes();
  // The other bodies have at most 64 KiB, so it takes more of them.
  const isLarge = body === undefined || body === 'value';
  const requests = isLarge ? REQUESTS : 5 * REQUESTS;
  const smallBody = (typeof body === 'object' ? body.example.replace('3', '2') : '{}').padEnd(65_000);
  for (let index = 0; index < requests; index++) {
    const text = requestText(method, target, isLarge ? bodyOf(index) : smallBody, { authorization: `Bearer ${token}` });
    cleanup.adopt(new RawConnection(port).send(text), (connection) => connection.close());
  }
  await expect.poll(() => responses.filter(({ req }) => req.readableEnded).length).toBe(requests);
  if (responses.every(({ headersSent }) => headersSent)) return false;
  const allowedBytes = isLarge ? (REQUESTS * BODY_BYTES) / 4 : requests * smallBody.length;
  expect(usedBytes() - before, `${method} ${path}`).toBeLessThan(allowedBytes);
  return true;
}

async function waitingOperations(port: number, token: string): Promise<string[]> {
  const names: string[] = [];
  for (const [name, operation] of ALL_OPERATIONS) if (await expectBodiesReleased(port, token, operation)) names.push(name);
  return names;
}

async function startLoneLeader(dialect: string): Promise<number> {
  const environment = { DIALECT: dialect, REQUEST_TIMEOUT: '60', QUORUM_TIMEOUT_MS: '600000', FAIL_EARLY_MS: '600000' };
  const nodes = await NodesHere.plan({ followers: 2, quorum: 1, environment });
  await nodes.startAll();
  for (const { id } of nodes.cluster.followers) await nodes.stop(id);
  return nodes.cluster.leader.port;
}

test('the requests that wait in a node do not keep their bodies', ALL_OPERATIONS_LIMIT, async () => {
  const waiting = await waitingOperations(await startLoneLeader('native'), TOKEN);
  expect(waiting).toEqual(expect.arrayContaining(['getKey', 'putKey', 'deleteKey']));
});

test("the waiting writes of a lab's API do not keep their bodies", async () => {
  expect(await expectBodiesReleased(await startLoneLeader('lab-2'), TOKEN, { ...OPERATIONS.putKey, query: {} })).toBe(true);
});

test('the requests that wait in a gateway do not keep their bodies', ALL_OPERATIONS_LIMIT, async (context) => {
  requireEngine(context, 'redis');
  const cluster = await startBehindGateway('redis');
  cluster.gateway.changeNetwork(0, { nodes: { '*': { is_partitioned: true } } });
  const waiting = await waitingOperations(cluster.nodes[0]?.port as number, GATEWAY_TOKEN);
  expect(waiting).toEqual(expect.arrayContaining(['putKey', 'deleteKey', 'getLogStatus', 'catchUp', 'hold']));
});
