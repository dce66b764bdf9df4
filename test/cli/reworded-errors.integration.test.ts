/** No decision of the command line may depend on the sentences of a node. A proxy in front of real nodes replaces them. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { request as forward } from 'undici';
import { expect, onTestFinished, test } from 'vitest';
import { homeOfTest } from '../e2e/home-per-test.ts';
import { NodesHere } from '../support/nodes-here.ts';
import { TOKEN } from '../support/real-node.ts';
import { runHere } from './here.ts';

const SENTENCE = /("(?:message|finding|waiting_for|waiting_finding)":)"(?:[^"\\]|\\.)*"/g;
const OTHER_WORDS = 'Andere Worte';

async function proxyOf(target: string, reword: (body: string) => string): Promise<string> {
  const server = createServer(async (request, response) => {
    const { method = '', url, headers } = request;
    try {
      const answer = await forward(`${target}${url}`, { method, headers, body: await text(request) });
      response.statusCode = answer.statusCode;
      response.end(reword(await answer.body.text()));
    } catch {
      response.destroy();
    }
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

test('with other words in every error, exit codes, error codes and next steps stay the same', async () => {
  const home = homeOfTest();
  const nodes = await NodesHere.plan({ followers: 2, quorum: 2, environment: { STORE: 'sqlite', QUORUM_TIMEOUT_MS: '300' } });
  await nodes.startAll();
  let isReworded = false;
  const leader = await proxyOf(nodes.nodeOf('n1').url, (body) => (isReworded ? body.replace(SENTENCE, `$1"${OTHER_WORDS}"`) : body));
  /** Returns the error code and the advised actions, which must be the same with both wordings. */
  const decisionOf = async (line: string, token = TOKEN): Promise<string> => {
    const decisions = [];
    for (isReworded of [false, true]) {
      const { exitCode, stdout, stderr } = await runHere(home, [...line.split(' '), '--leader', leader, '-o', 'json'], {
        env: { KVCTL_TOKEN: token },
      });
      const { error = 'ok', definite, trouble, next = trouble?.next ?? [] } = JSON.parse(stdout);
      expect(stdout.includes(OTHER_WORDS), stdout).toBe(isReworded);
      decisions.push({ exitCode, error, definite, next, advice: stderr.match(/`[^`]+`|--token-file|^warning/gm) });
    }
    expect(decisions[1], line).toEqual(decisions[0]);
    return [decisions[0]?.error, ...(decisions[0]?.next ?? []).flat().map(({ action }: { action: string }) => action)].join(' ');
  };

  expect(await decisionOf('quorum 1', '')).toBe('unauthorized');
  expect(await decisionOf('put a 1 --if-version 1.9')).toBe('version_differs');
  for (const id of ['n2', 'n3']) await nodes.stop(id);
  await nodes.nodeOf('n1').reaches('has lost its followers', ({ replicas }) => replicas.every(({ is_up: isUp }) => !isUp));
  expect(await decisionOf('put a 1')).toBe('quorum_not_met restart');
  expect(await decisionOf('get a')).toBe('key_not_found');
  expect(await decisionOf('quorum 0')).toBe('quorum_not_met restart quorum');
  await nodes.start('n1');
  expect(await decisionOf('promote n1 --dry-run')).toBe('not_open restart');
  expect(await decisionOf('put a 1')).toBe('not_open restart');
  expect(await decisionOf('status')).toBe('ok restart');
});
