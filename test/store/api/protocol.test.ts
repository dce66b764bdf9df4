import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { encodeRequest, FROM_HEADER, INTERNAL_PATHS, STREAM_PROTOCOL, TO_HEADER } from '../../../src/store/api/internal.ts';
import { encodeStreamResponse } from '../../../src/store/api/internal-responses.ts';
import { describeApi } from '../../../src/store/api/openapi.ts';
import { PROTOCOL } from '../../../src/store/api/protocol.ts';
import type { PeerRequest, PeerResponse } from '../../../src/store/core/message.ts';
import { isUpdating } from '../../support/datadriven/golden-tests.ts';

/** One message of each kind with all its optional fields, so that a new kind or field does not compile until it is added here. */
type Examples<Message extends { readonly t: string }> = { readonly [Kind in Message['t']]: Required<Extract<Message, { t: Kind }>> };

const version = { epoch: 2, seq: 7 };
const record = { key: 'k', value: '"v"', version, quorum: 3, timestampMs: 1000 };
const page = { since: version, coversTo: version, head: version };
const peers = new Map([['n2', { incarnation: 'i', start: 4, changes: 5 }]]);
const history = [{ epoch: 2, leader: 'n1', seq: 6, completeTo: version, isForced: false, certainForQuorum: 3 }];
const quorum = { quorum: 3, setAt: version };
const sender = { from: 'n1', lineage: 'l', epoch: 2, incarnation: 'i' };
const candidate = { ...sender, start: 4, members: [{ id: 'n1', url: 'http://n1' }] };
const leader = { ...candidate, hasLeft: true, successor: 'n2', isAlone: true };
const stream = { order: 9, head: version, committedThrough: version, quorum, kMin: 1, peers };
const node = { incarnation: 'i', start: 4, watermark: version, isBlank: false, changes: 5 };
const replicated = { t: 'replicated', ...node, cursor: version, movedInEpoch: 2, isCounted: true, newest: version } as const;
const promises = { lineage: 'l', leftoverEpoch: 1, promisedEpoch: 2, promisedTo: 'n1', ledEpoch: 1 };

const REQUESTS: Examples<PeerRequest> = {
  replicate: { t: 'replicate', ...leader, ...stream, records: [record], page, history },
  install: { t: 'install', ...leader, history, after: version, rows: new Map(Object.entries({ k: record, gone: null })) },
  preVote: { t: 'preVote', from: 'n1', isHandover: true, isSuccessor: true },
  vote: { t: 'vote', ...candidate, peers, isBootstrap: true, refills: true },
  rows: { t: 'rows', ...sender, since: version, limit: 10, maxBytes: 100 },
};

const RESPONSES: Examples<PeerResponse> = {
  replicated,
  installed: { t: 'installed', answer: replicated, suspects: [{ key: 'k', version }], checkedTo: version },
  position: { t: 'position', node: 'n2', ...node, ...promises, quorum, kMin: 1, hasCaughtUp: true, peers, contact: 'heard' },
  rows: { t: 'rows', page, rows: [record], start: 4 },
  refused: { t: 'refused', code: 'stale_epoch', epoch: 3, message: 'why' },
};

/** Returns a line for each administrative call and each schema that it uses, without the texts for readers. */
function administrativeCalls(): string[] {
  const { paths, components } = JSON.parse(JSON.stringify(describeApi('/')));
  const withoutTexts = (name: string, value: unknown): unknown =>
    name === 'examples' || (['description', 'summary'].includes(name) && typeof value === 'string') ? undefined : value;
  const lineOf = ([name, value]: [string, unknown]): string => `${name} ${JSON.stringify(value, withoutTexts)}`;
  const calls = Object.entries(paths)
    .filter(([path]) => path.startsWith('/admin/') || path === '/proof')
    .map(lineOf);
  const isUsed = ([name]: [string, unknown]): boolean => calls.some((line) => line.includes(`/schemas/${name}"`));
  return [...calls, ...Object.entries(components.schemas).filter(isUsed).map(lineOf)];
}

test('the messages between nodes and the administrative calls are those that were recorded for the number of the protocol', () => {
  const lines = [
    `headers ${FROM_HEADER} ${TO_HEADER} ${STREAM_PROTOCOL}`,
    ...Object.values(REQUESTS).map((request) => `${INTERNAL_PATHS[request.t]} ${encodeRequest(request)}`),
    ...Object.values(RESPONSES).map((response) => `response ${encodeStreamResponse(9, response)}`),
    ...administrativeCalls(),
  ];
  const file = new URL(`testdata/protocol-${PROTOCOL}.txt`, import.meta.url);
  // An update writes the file of a new number, and never changes that of an existing one.
  if (isUpdating() && !existsSync(file)) writeFileSync(file, `${lines.join('\n')}\n`);
  const advice = 'raise PROTOCOL, unless no release has its number; then delete the recording, and run `npm run test:update`';
  expect(lines, advice).toEqual(readFileSync(file, 'utf8').trimEnd().split('\n'));
});
