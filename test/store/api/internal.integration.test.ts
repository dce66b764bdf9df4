import { spawnSync } from 'node:child_process';
import { isDeepStrictEqual } from 'node:util';
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { decodeInstall, decodePreVote, decodeReplicate, decodeRows, decodeVote, encodeRequest } from '../../../src/store/api/internal.ts';
import { decodeResponse, encodeResponse } from '../../../src/store/api/internal-responses.ts';
import type {
  InstallRequest,
  InstallResponse,
  NodePosition,
  PeerRequest,
  PeerResponse,
  PositionRequest,
  ReplicateRequest,
  ReplicateResponse,
  RowsRequest,
  RowsResponse,
  VoteRequest,
} from '../../../src/store/core/message.ts';
import type { KvRecord } from '../../../src/store/core/record.ts';
import type { Version } from '../../../src/store/core/version.ts';
import { refusalOf } from '../../support/failure-of.ts';
import { character } from './any-text.ts';
import { replicateRequest, voteRequest } from './replicate-request.ts';

const count = fc.oneof(fc.nat(), fc.constantFrom(0, Number.MAX_SAFE_INTEGER));
const version: fc.Arbitrary<Version> = fc.record({ epoch: count, seq: count });
/** Any UTF-16 text, including NUL, control characters and unpaired surrogates. */
const text16 = fc.array(fc.oneof(fc.integer({ min: 0, max: 0xffff }), fc.constantFrom(0, 0x22, 0x5c, 0x2028, 0xd800, 0xdc00)), {
  maxLength: 20,
});
const anyText = fc.oneof(
  text16.map((codes) => String.fromCharCode(...codes)),
  fc.string({ unit: character }),
  fc.constantFrom('__proto__', 'constructor', '.', '..', '%2F', '"', '\\', '\u2028'),
);
/** A name of a node, a lineage or an address may be any text that is not empty. */
const anyName = anyText.filter((text) => text !== '');
const value = fc.option(
  fc.jsonValue({ stringUnit: character }).map((parsed) => JSON.stringify(parsed)),
  { nil: null },
);
const record: fc.Arbitrary<KvRecord> = fc.record({ key: anyText, value, version, quorum: count, timestampMs: fc.maxSafeInteger() });
const peers = fc
  .array(fc.tuple(anyText, fc.record({ incarnation: anyText, start: count, changes: count })), { maxLength: 4 })
  .map((pairs) => new Map(pairs));
const members = fc.array(fc.record({ id: anyName, url: anyName }), { maxLength: 6 });
const page = fc.record({ since: version, coversTo: version, head: version });
const opening = { epoch: count, leader: anyText, seq: count, completeTo: version, isForced: fc.boolean() };
const history = fc.array(fc.oneof(fc.record(opening), fc.record({ ...opening, certainForQuorum: count })), { maxLength: 4 });
const quorumSetting = fc.record({ quorum: count, setAt: version });
const nullableCount = fc.option(count, { nil: null });
const nullableText = fc.option(anyText, { nil: null });
/** What each message of a leader, or of who wants to be one, begins with. */
const leader = { from: anyName, lineage: anyName, epoch: count, incarnation: nullableText, start: nullableCount, members };
const replicate: fc.Arbitrary<ReplicateRequest> = fc.record({
  t: fc.constant('replicate'),
  ...leader,
  order: count,
  head: version,
  committedThrough: version,
  quorum: quorumSetting,
  kMin: count,
  peers: fc.option(peers, { nil: null }),
  records: fc.array(record, { maxLength: 8 }),
  page: fc.option(page, { nil: null }),
  history: fc.option(history, { nil: null }),
});
const install: fc.Arbitrary<InstallRequest> = fc.record({
  t: fc.constant('install'),
  ...leader,
  history,
  after: version,
  rows: fc
    .tuple(fc.array(record, { maxLength: 4 }), fc.array(anyText, { maxLength: 4 }))
    .map(([found, absent]) => new Map([...absent.map((key) => [key, null] as const), ...found.map((row) => [row.key, row] as const)])),
});
const vote: fc.Arbitrary<VoteRequest> = fc.record({ t: fc.constant('vote'), ...leader, peers, isBootstrap: fc.boolean() });
const preVote: fc.Arbitrary<PositionRequest> = fc.record({ t: fc.constant('preVote'), from: anyName, isHandover: fc.boolean() });
const wellFormed = anyText.filter((text) => text.isWellFormed());
const rowsAbove: fc.Arbitrary<RowsRequest> = fc.record({
  ...{ t: fc.constant('rows'), from: fc.constant('n3'), lineage: wellFormed, epoch: fc.constant(7), incarnation: wellFormed },
  ...{ since: version, limit: fc.integer({ min: 1, max: 1000 }), maxBytes: fc.integer({ min: 1, max: 1000 }) },
});
const replicated: fc.Arbitrary<ReplicateResponse> = fc.record({
  t: fc.constant('replicated'),
  incarnation: anyText,
  start: count,
  watermark: version,
  cursor: version,
  movedInEpoch: count,
  isBlank: fc.boolean(),
  isCounted: fc.boolean(),
  newest: version,
  changes: count,
});
const installed: fc.Arbitrary<InstallResponse> = fc.record({
  t: fc.constant('installed'),
  answer: replicated,
  suspects: fc.array(fc.record({ key: anyText, version }), { maxLength: 5 }),
  checkedTo: version,
});
const rows: fc.Arbitrary<RowsResponse> = fc.record({
  t: fc.constant('rows'),
  page,
  rows: fc.array(record, { maxLength: 5 }),
  start: count,
});
const position: fc.Arbitrary<NodePosition> = fc.record({
  t: fc.constant('position'),
  quorum: fc.option(quorumSetting, { nil: null }),
  node: anyText,
  incarnation: anyText,
  start: count,
  lineage: fc.option(anyName, { nil: null }),
  isBlank: fc.boolean(),
  promisedEpoch: count,
  promisedTo: nullableText,
  watermark: version,
  kMin: nullableCount,
  ledEpoch: count,
  hasCaughtUp: fc.boolean(),
  changes: count,
  peers,
});

describe('an internal message', () => {
  test.each<[string, fc.Arbitrary<PeerRequest>, (text: string) => PeerRequest]>([
    ['replicate', replicate, decodeReplicate],
    ['install', install, decodeInstall],
    ['vote', vote, decodeVote],
    ['preVote', preVote, decodePreVote],
    ['rows', rowsAbove, (text) => decodeRows('n3', text)],
  ])('of the kind %s comes out of its text as it went in, whatever its keys and values are', async (_kind, messages, decode) => {
    await fc.assert(
      fc.property(messages, (message) => {
        expect(decode(encodeRequest(message))).toEqual(message);
      }),
      { numRuns: 50 },
    );
  });

  test('keeps no text, and no record, in memory', () => {
    const program = `
      const { encodeRequest } = await import(${JSON.stringify(import.meta.resolve('../../../src/store/api/internal.ts'))});
      const { replicateRequest } = await import(${JSON.stringify(import.meta.resolve('./replicate-request.ts'))});
      for (let seq = 1; seq <= 40; seq++) {
        const value = JSON.stringify(String(seq).padEnd(1_000_000, 'x'));
        encodeRequest(replicateRequest({ records: [{ key: 'k', value, version: { epoch: 1, seq }, quorum: 1, timestampMs: 3 }] }));
      }`;
    const run = spawnSync(process.execPath, ['--max-old-space-size=32', '--input-type=module', '--eval', program], { encoding: 'utf8' });
    expect(run.status, run.stderr).toBe(0);
  });

  test('that answers comes out as it went in', async () => {
    await fc.assert(
      fc.property(fc.oneof(replicated, position, installed, rows), (answer: PeerResponse) => {
        if (answer.t === 'refused') return;
        expect(decodeResponse(encodeResponse(answer))).toEqual(answer);
      }),
    );
  });
});

const BODIES = {
  replicate: [encodeRequest(replicateRequest()), decodeReplicate],
  install: [JSON.stringify({ ...voteRequest(), after: '0.0', history: [], absent: [], records: [] }), decodeInstall],
  vote: [encodeRequest(voteRequest()), decodeVote],
  preVote: ['{"from":"n1"}', decodePreVote],
  rows: ['', (query: string) => decodeRows('n1', query)],
  answer: [
    '{"t":"replicated","incarnation":"i","start":1,"watermark":"1.1","cursor":"1.1","movedInEpoch":1,"newest":"1.1","changes":1}',
    decodeResponse,
  ],
} as const;

test.each(['replicate', 'vote'] as const)('a request to %s is refused if a member is missing or of another type', (kind) => {
  const [text, decode] = BODIES[kind];
  const { isBootstrap: _, ...body } = JSON.parse(text);
  for (const name of Object.keys(body))
    for (const wrong of [undefined, true, -1, 1.5, 1e300, {}, [[]], [null], [1]])
      expect(() => decode(JSON.stringify({ ...body, [name]: wrong })), `${name}: ${wrong}`).toThrow(/^expected /);
});

const decoded = (kind: keyof typeof BODIES, text: string): object => BODIES[kind][1](text);

/** Replaces members of a valid message, and returns those that are decoded differently then. */
function changeBy(kind: keyof typeof BODIES, members: string): object {
  const [valid] = BODIES[kind];
  const before = new Map(Object.entries(decoded(kind, valid)));
  const after = Object.entries(decoded(kind, `${valid.slice(0, -1)},${members}}`));
  return Object.fromEntries(after.filter(([name, member]) => !isDeepStrictEqual(member, before.get(name))));
}

test('a malformed message is refused, and unknown members are dropped', () => {
  expect(refusalOf(() => decoded('replicate', '{'))).toMatchInlineSnapshot(
    `"bad_request: expected an internal message as JSON, got something else"`,
  );
  expect(refusalOf(() => decoded('preVote', '[{}]'))).toMatchInlineSnapshot(
    `"bad_request: expected an object, got [{}]; /internal is only for the messages between kvctl's own nodes"`,
  );
  expect(refusalOf(() => decoded('vote', 'null'))).toMatchInlineSnapshot(
    `"bad_request: expected an object, got null; /internal is only for the messages between kvctl's own nodes"`,
  );
  expect(refusalOf(() => decoded('replicate', `{"from":${'['.repeat(100000)}${']'.repeat(100000)}}`))).toMatchInlineSnapshot(
    `"bad_request: expected a string as from, got something that is nested too deeply to be shown; /internal is only for the messages between kvctl's own nodes"`,
  );
  expect(changeBy('replicate', '"key":"k","hasLeft":true,"successor":"n2","isAlone":true')).toMatchInlineSnapshot(`
    {
      "hasLeft": true,
      "isAlone": true,
      "successor": "n2",
    }
  `);
  expect(changeBy('replicate', '"hasLeft":1,"isAlone":1')).toMatchInlineSnapshot(`{}`);
  expect(changeBy('vote', '"refills":true,"isBootstrap":1')).toMatchInlineSnapshot(`
    {
      "refills": true,
    }
  `);
  expect(changeBy('preVote', '"isSuccessor":true,"isHandover":1')).toMatchInlineSnapshot(`
    {
      "isSuccessor": true,
    }
  `);
  expect(refusalOf(() => changeBy('vote', '"members":[{"id":"n1","url":""}]'))).toMatchInlineSnapshot(
    `"bad_request: expected a name as url, got ""; /internal is only for the messages between kvctl's own nodes"`,
  );
  expect(refusalOf(() => changeBy('replicate', '"head":"01.1"'))).toMatchInlineSnapshot(
    `"bad_request: expected a version (epoch.seq) as head, got "01.1"; /internal is only for the messages between kvctl's own nodes"`,
  );
  expect(refusalOf(() => changeBy('replicate', '"head":"1.9007199254740992"'))).toMatchInlineSnapshot(
    `"bad_request: expected a version (epoch.seq) as head, got "1.9007199254740992"; /internal is only for the messages between kvctl's own nodes"`,
  );
  expect(refusalOf(() => changeBy('replicate', '"page":{"since":"0.0","covers_to":"1.","head":"1.1"}'))).toMatchInlineSnapshot(
    `"bad_request: expected a version (epoch.seq) as covers_to, got "1."; /internal is only for the messages between kvctl's own nodes"`,
  );
  expect(refusalOf(() => changeBy('replicate', '"records":["k"]'))).toMatchInlineSnapshot(
    `"bad_request: expected a record as [key, value, epoch, seq, quorum, timestamp], got "k"; /internal is only for the messages between kvctl's own nodes"`,
  );
  expect(refusalOf(() => changeBy('replicate', '"records":[[1,"1",1,2,1,3]]'))).toMatchInlineSnapshot(
    `"bad_request: expected a record as [key, value, epoch, seq, quorum, timestamp], got [1,"1",1,2,1,3]; /internal is only for the messages between kvctl's own nodes"`,
  );
  expect(refusalOf(() => changeBy('replicate', '"records":[["k",1,1,2,1,3]]'))).toMatchInlineSnapshot(
    `"bad_request: expected a record as [key, value, epoch, seq, quorum, timestamp], got ["k",1,1,2,1,3]; /internal is only for the messages between kvctl's own nodes"`,
  );
  expect(refusalOf(() => changeBy('replicate', '"records":[["k","1",-1,2,1,3]]'))).toMatchInlineSnapshot(
    `"bad_request: expected a record as [key, value, epoch, seq, quorum, timestamp], got ["k","1",-1,2,1,3]; /internal is only for the messages between kvctl's own nodes"`,
  );
  expect(refusalOf(() => changeBy('replicate', '"records":[["k","1",1,2.5,1,3]]'))).toMatchInlineSnapshot(
    `"bad_request: expected a record as [key, value, epoch, seq, quorum, timestamp], got ["k","1",1,2.5,1,3]; /internal is only for the messages between kvctl's own nodes"`,
  );
  expect(refusalOf(() => changeBy('replicate', '"records":[["k","1",1,2,"1",3]]'))).toMatchInlineSnapshot(
    `"bad_request: expected a record as [key, value, epoch, seq, quorum, timestamp], got ["k","1",1,2,"1",3]; /internal is only for the messages between kvctl's own nodes"`,
  );
  expect(refusalOf(() => changeBy('replicate', '"records":[["k","1",1,2,1,1e400]]'))).toMatchInlineSnapshot(
    `"bad_request: expected a record as [key, value, epoch, seq, quorum, timestamp], got ["k","1",1,2,1,null]; /internal is only for the messages between kvctl's own nodes"`,
  );
  expect(refusalOf(() => changeBy('install', '"history":[[-1,"n1",1,"1.1"]]'))).toMatchInlineSnapshot(
    `"bad_request: expected an opening as [epoch, leader, seq, complete to, is forced], got [-1,"n1",1,"1.1"]; /internal is only for the messages between kvctl's own nodes"`,
  );
  expect(refusalOf(() => changeBy('install', '"history":[[1,1,1,"1.1"]]'))).toMatchInlineSnapshot(
    `"bad_request: expected an opening as [epoch, leader, seq, complete to, is forced], got [1,1,1,"1.1"]; /internal is only for the messages between kvctl's own nodes"`,
  );
  expect(refusalOf(() => changeBy('install', '"history":[[1,"n1",-1,"1.1"]]'))).toMatchInlineSnapshot(
    `"bad_request: expected an opening as [epoch, leader, seq, complete to, is forced], got [1,"n1",-1,"1.1"]; /internal is only for the messages between kvctl's own nodes"`,
  );
  expect(refusalOf(() => changeBy('install', '"history":[[1,"n1",1,1.1]]'))).toMatchInlineSnapshot(
    `"bad_request: expected an opening as [epoch, leader, seq, complete to, is forced], got [1,"n1",1,1.1]; /internal is only for the messages between kvctl's own nodes"`,
  );
  expect(refusalOf(() => changeBy('vote', '"peers":[[1,"i",1,1]]'))).toMatchInlineSnapshot(
    `"bad_request: expected what a node stored as [node, incarnation, start, changes], got [1,"i",1,1]; /internal is only for the messages between kvctl's own nodes"`,
  );
  expect(refusalOf(() => changeBy('vote', '"peers":[["n1",1,1,1]]'))).toMatchInlineSnapshot(
    `"bad_request: expected what a node stored as [node, incarnation, start, changes], got ["n1",1,1,1]; /internal is only for the messages between kvctl's own nodes"`,
  );
  expect(refusalOf(() => changeBy('vote', '"peers":[["n1","i",-1,1]]'))).toMatchInlineSnapshot(
    `"bad_request: expected what a node stored as [node, incarnation, start, changes], got ["n1","i",-1,1]; /internal is only for the messages between kvctl's own nodes"`,
  );
  expect(refusalOf(() => changeBy('vote', '"peers":[["n1","i",1]]'))).toMatchInlineSnapshot(
    `"bad_request: expected what a node stored as [node, incarnation, start, changes], got ["n1","i",1]; /internal is only for the messages between kvctl's own nodes"`,
  );
  expect(refusalOf(() => changeBy('install', '"absent":["a",1]'))).toMatchInlineSnapshot(
    `"bad_request: expected a list of strings as absent, got ["a",1]; /internal is only for the messages between kvctl's own nodes"`,
  );
  expect(decoded('rows', 'since=1.1&epoch=1&limit=1000&max_bytes=4194304')).toMatchInlineSnapshot(`
    {
      "epoch": 1,
      "from": "n1",
      "incarnation": "",
      "limit": 1000,
      "lineage": "",
      "maxBytes": 4194304,
      "since": {
        "epoch": 1,
        "seq": 1,
      },
      "t": "rows",
    }
  `);
  expect(refusalOf(() => decoded('rows', 'since=1.1&epoch=1&limit=1&max_bytes=0'))).toMatchInlineSnapshot(
    `"bad_request: expected max_bytes to be an integer from 1 to 4194304, got "0""`,
  );
  expect(refusalOf(() => decoded('rows', 'epoch=1'))).toMatchInlineSnapshot(
    `"bad_request: expected since as a version (epoch.seq) and a node's name in the header kvctl-from"`,
  );
});

test('an answer counts as an acknowledgement only if it says so outright, and only errors of the protocol are refusals', () => {
  expect(changeBy('answer', '"isCounted":1,"isBlank":"true"')).toMatchInlineSnapshot(`{}`);
  expect(
    decoded('answer', '{"error":"stale_epoch","message":"n2 promised epoch 3","definite":false,"detail":{"epoch":3}}'),
  ).toMatchInlineSnapshot(`
    {
      "code": "stale_epoch",
      "epoch": 3,
      "message": "n2 promised epoch 3",
      "t": "refused",
    }
  `);
  expect(decoded('answer', '{"error":"stale_epoch","message":"n2 promised"}')).toMatchInlineSnapshot(`
    {
      "code": "stale_epoch",
      "epoch": 0,
      "message": "n2 promised",
      "t": "refused",
    }
  `);
  expect(refusalOf(() => decoded('answer', '{"error":"unauthorized","message":"no"}'))).toMatchInlineSnapshot(
    `"bad_request: expected an answer of the protocol, got {"error":"unauthorized","message":"no"}"`,
  );
  expect(refusalOf(() => decoded('answer', '{"error":"__proto__","message":"no"}'))).toMatchInlineSnapshot(
    `"bad_request: expected an answer of the protocol, got {"error":"__proto__","message":"no"}"`,
  );
  expect(refusalOf(() => decoded('answer', '{"t":"replicate"}'))).toMatchInlineSnapshot(
    `"bad_request: expected an answer of the protocol, got {"t":"replicate"}"`,
  );
});
