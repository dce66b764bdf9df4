/** The commands with which a student repeats a failure. */

import { expect, test } from 'vitest';
import { aboutCommands, repeatRace, repeatRequests, startCommand } from '../../../../../src/extensions/programs/grader/report/reproduce.ts';
import { type LabExchange, requestRow } from '../../../../../src/extensions/programs/labs/api/exchange.ts';
import { LAB_1 } from '../../../../../src/store/api/labs/lab-1.ts';
import { LAB_2 } from '../../../../../src/store/api/labs/lab-2.ts';

const WRITE = {
  node: 'leader',
  method: 'POST',
  url: 'http://leader/write',
  body: '{}',
  contentType: 'text/plain',
  status: 200,
  answer: '',
};
const READ = { node: 'f1', method: 'GET', url: 'http://f1/read', body: null };
const rowAt = (sentMs: number, more: Partial<LabExchange> = {}) => requestRow({ ...WRITE, sentMs, endMs: sentMs + 5, ...more }, 0);
const setting = (QUORUM: string, ...stopped: string[]) => ({ settings: { environment: { QUORUM, MAX_DELAY: '150' }, stopped } });
const COMPOSE = { command: 'docker-compose', directory: '', files: ['my lab.yml'], profiles: ['all'], leader: 'boss', ports: {} };

test('writes that were under way together are sent together, after what kvctl had set, stopped and waited for', async () => {
  const rows = [
    rowAt(0, { body: '"it\'s"', status: 500, answer: '<h1>Server\nError</h1>' }),
    rowAt(4, { status: null, answer: 'no connection' }),
    // A body that is cut would be another request.
    rowAt(9, { body: 'x'.repeat(70_000) }),
    rowAt(10, { node: 'f1' }),
    rowAt(11, { node: 'f1', ...setting('3', 'f4', 'f5') }),
    rowAt(12, { ...READ, ...setting('3', 'f5'), headers: { 'X-From': 'f1' } }),
    rowAt(13, { node: 'f1', ...setting('3', 'f5') }),
    rowAt(1_018, { ...READ, ...setting('1') }),
    rowAt(60_000, { ...READ, ...setting('1') }),
  ];
  const mapping = {
    ...LAB_2,
    remove: { ...LAB_2.read, method: 'DELETE' as const },
    followerRead: { ...LAB_1.read, headers: { 'X-From': 'copy' } },
  };
  const nodes = { mapping, leader: 'http://leader', followers: ['http://f1'], compose: { ...COMPOSE, internal: ['back'] } };
  const paragraphs = [
    ...repeatRequests(rows, {}),
    ...aboutCommands(nodes),
    ...repeatRace([rowAt(0)], nodes, { writes: 1, gap_ms: 12, is_deleted: true }),
  ];
  await expect(`${paragraphs.join('\n\n')}\n`).toMatchFileSnapshot('golden/reproduce/commands.md');
  const [sentence, script] = repeatRace([], nodes, { writes: 6, gap_ms: 0, is_deleted: false });
  expect(sentence).toMatch(/^This script writes 6 times each of 20 new keys/);
  expect(script).toMatch(/seq 6.*\n.*\n.*PUT.*\n {2}done\ndone\n/);
});

test.each([
  ['my lab.yml', "docker-compose -f 'my lab.yml' --profile all up --build"],
  ['compose.yml', 'docker-compose --profile all up --build'],
  ['docker-compose.yaml', 'docker-compose --profile all up --build'],
  ['my-compose.yml', 'docker-compose -f my-compose.yml --profile all up --build'],
])('%s is started by `%s`', (file, command) => {
  expect(startCommand({ ...COMPOSE, files: [file] })).toBe(command);
});
