import { spawnSync } from 'node:child_process';
import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type { KvctlError } from '../../../src/lib/errors.ts';
import { decodeFence, decodeInstall, decodeLook, decodeReplicate, decodeRows, encodeRequest } from '../../../src/store/api/internal.ts';
import { decodeResponse, encodeResponse } from '../../../src/store/api/internal-responses.ts';
import type {
  FenceRequest,
  InstallRequest,
  InstallResponse,
  LookRequest,
  NodePosition,
  PeerRequest,
  PeerResponse,
  ReplicateRequest,
  ReplicateResponse,
  RowsRequest,
  RowsResponse,
} from '../../../src/store/core/message.ts';
import type { KvRecord } from '../../../src/store/core/record.ts';
import type { Version } from '../../../src/store/core/version.ts';
import { expand, expectPlay } from '../../support/play.ts';
import { character } from './any-text.ts';
import { fenceRequest, replicateRequest } from './replicate-request.ts';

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
const record: fc.Arbitrary<KvRecord> = fc.record({ key: anyText, value, version, need: count, timestampMs: fc.maxSafeInteger() });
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
const fence: fc.Arbitrary<FenceRequest> = fc.record({ t: fc.constant('fence'), ...leader, peers, isBirth: fc.boolean() });
const look: fc.Arbitrary<LookRequest> = fc.record({ t: fc.constant('look'), from: anyName, isHandover: fc.boolean() });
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
  kMin: nullableCount,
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
const rows: fc.Arbitrary<RowsResponse> = fc.record(
  { t: fc.constant('rows'), page, rows: fc.array(record, { maxLength: 5 }), start: count },
  { requiredKeys: ['t', 'page', 'rows'] },
);
const standing: fc.Arbitrary<NodePosition> = fc.record({
  t: fc.constant('standing'),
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
    ['fence', fence, decodeFence],
    ['look', look, decodeLook],
    ['rows', rowsAbove, (text) => decodeRows('n3', text)],
  ])('of the kind %s comes out of its text as it went in, whatever its keys and values are', (_kind, messages, decode) => {
    fc.assert(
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
        encodeRequest(replicateRequest({ records: [{ key: 'k', value, version: { epoch: 1, seq }, need: 1, timestampMs: 3 }] }));
      }`;
    const run = spawnSync(process.execPath, ['--max-old-space-size=32', '--input-type=module', '--eval', program], { encoding: 'utf8' });
    expect(run.status, run.stderr).toBe(0);
  });

  test('that answers comes out as it went in', () => {
    fc.assert(
      fc.property(fc.oneof(replicated, standing, installed, rows), (answer: PeerResponse) => {
        if (answer.t === 'refused') return;
        expect(decodeResponse(encodeResponse(answer))).toEqual(answer);
      }),
    );
  });
});

const BODIES: Readonly<Record<string, readonly [text: string, decode: (text: string) => object]>> = {
  replicate: [encodeRequest(replicateRequest()), decodeReplicate],
  install: [JSON.stringify({ ...fenceRequest(), after: '0.0', history: [], absent: [], records: [] }), decodeInstall],
  fence: [encodeRequest(fenceRequest()), decodeFence],
  look: ['{"from":"n1"}', decodeLook],
  rows: ['', (query) => decodeRows('n1', query)],
  answer: [
    '{"t":"replicated","incarnation":"i","start":1,"watermark":"1.1","cursor":"1.1","cursorEpoch":1,"kMin":null,"newest":"1.1","changes":1}',
    decodeResponse,
  ],
};

test.each(['replicate', 'fence'])('a request to %s is refused if a member is missing or of another type', (kind) => {
  const [text = '', decode = JSON.parse] = BODIES[kind] ?? [];
  // An older kvctl does not say when the quorum was set.
  const { quorumSetAt: _, isBirth: __, ...body } = JSON.parse(text);
  for (const name of Object.keys(body))
    for (const wrong of [undefined, true, -1, 1.5, 1e300, {}, [[]], [null], [1]])
      expect(() => decode(JSON.stringify({ ...body, [name]: wrong })), `${name}: ${wrong}`).toThrow(/^expected /);
});

test('internal.txt', () =>
  expectPlay('test/store/api/internal.txt', async (input) => {
    const [, kind = '', isPart, rest = ''] = /^(\w+) (with )?(.*)$/.exec(expand(input)) ?? [];
    const [usual = '', decode = JSON.parse] = BODIES[kind] ?? [];
    try {
      const members = Object.entries(decode(isPart ? `${usual.slice(0, -1)},${rest}}` : rest));
      const before = isPart ? JSON.stringify(decode(usual)) : '';
      const changed = members.filter(([name, value]) => !before.includes(`"${name}":${JSON.stringify(value)}`));
      return JSON.stringify(Object.fromEntries(changed));
    } catch (error) {
      const { code, message } = error as KvctlError;
      return `${code}: ${message.replace(/, got .*; \/replicate and \/internal speak .*/, ', got …')}`;
    }
  }));

test('answers keep the names that other versions of kvctl know', () => {
  const [known = ''] = BODIES['answer'] ?? [];
  expect(JSON.parse(encodeResponse(decodeResponse(known) as ReplicateResponse))).toEqual({
    ...JSON.parse(known),
    isBlank: false,
    isCounted: false,
  });
  const at = { epoch: 1, seq: 2 };
  const encoded = JSON.parse(encodeResponse({ t: 'rows', page: { since: at, coversTo: at, head: at }, rows: [] }));
  expect(encoded).toEqual({ t: 'changes', page: { since: '1.2', covers_to: '1.2', head: '1.2' }, records: [] });
});
