import { spawnSync } from 'node:child_process';
import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { KvctlError } from '../../../src/lib/errors.ts';
import { decodeFence, decodeInstall, decodeLook, decodeReplicate, decodeRows, encodeRequest } from '../../../src/store/api/internal.ts';
import { decodeAnswer, encodeAnswer } from '../../../src/store/api/internal-answers.ts';
import type {
  FenceRequest,
  InstallAnswer,
  InstallRequest,
  LookRequest,
  NodePosition,
  PeerAnswer,
  PeerRequest,
  ReplicateAnswer,
  ReplicateRequest,
  RowsAnswer,
  RowsRequest,
} from '../../../src/store/core/message.ts';
import type { KvRecord } from '../../../src/store/core/record.ts';
import type { Version } from '../../../src/store/core/version.ts';
import { fenceRequest, replicateRequest } from './replicate-request.ts';

const count = fc.oneof(fc.nat(), fc.constantFrom(0, Number.MAX_SAFE_INTEGER));
const version: fc.Arbitrary<Version> = fc.record({ epoch: count, seq: count });
/** Any UTF-16 text, including NUL, control characters and unpaired surrogates. */
const text16 = fc.array(fc.oneof(fc.integer({ min: 0, max: 0xffff }), fc.constantFrom(0, 0x22, 0x5c, 0x2028, 0xd800, 0xdc00)), {
  maxLength: 20,
});
const anyText = fc.oneof(
  text16.map((codes) => String.fromCharCode(...codes)),
  fc.string({ unit: 'binary' }),
  fc.constantFrom('__proto__', 'constructor', '.', '..', '%2F', '"', '\\', '\u2028'),
);
/** A name of a node, a lineage or an address may be any text that is not empty. */
const anyName = anyText.filter((text) => text !== '');
const value = fc.option(
  fc.jsonValue({ noUnicodeString: false }).map((parsed) => JSON.stringify(parsed)),
  { nil: null },
);
const record: fc.Arbitrary<KvRecord> = fc.record({ key: anyText, value, version, need: count, timestampMs: fc.maxSafeInteger() });
const peers = fc
  .array(fc.tuple(anyText, fc.record({ incarnation: anyText, start: count, changes: count })), { maxLength: 4 })
  .map((pairs) => new Map(pairs));
const members = fc.array(fc.record({ id: anyName, url: anyName }), { maxLength: 6 });
const page = fc.record({ since: version, coversTo: version, head: version });
const history = fc.array(fc.record({ epoch: count, leader: anyText, seq: count, completeTo: version, isForced: fc.boolean() }), {
  maxLength: 4,
});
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
const replicated: fc.Arbitrary<ReplicateAnswer> = fc.record({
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
const installed: fc.Arbitrary<InstallAnswer> = fc.record({
  t: fc.constant('installed'),
  answer: replicated,
  suspects: fc.array(fc.record({ key: anyText, version }), { maxLength: 5 }),
  checkedTo: version,
});
const rows: fc.Arbitrary<RowsAnswer> = fc.record({ t: fc.constant('rows'), page, rows: fc.array(record, { maxLength: 5 }) });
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
      { numRuns: 200 },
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
      fc.property(fc.oneof(replicated, standing, installed, rows), (answer: PeerAnswer) => {
        if (answer.t === 'refused') return;
        expect(decodeAnswer(encodeAnswer(answer))).toEqual(answer);
      }),
    );
  });
});

const FENCE_FIELDS = ['from', 'lineage', 'epoch', 'incarnation', 'members'];
const WRONG_EVERYWHERE: readonly unknown[] = [true, -1, 1.5, 1e300, {}, [[]], [null], [1], 'no version'];

/** Returns the JSON text of `body` with one field replaced, or removed if `wrong` is undefined. */
const withField = (body: object, name: string, wrong: unknown) => JSON.stringify({ ...body, [name]: wrong });

function codeOf(decode: () => unknown): string {
  try {
    return `no refusal: ${JSON.stringify(decode())}`;
  } catch (error) {
    return error instanceof KvctlError ? error.code : String(error);
  }
}

describe('a malformed internal message is refused', () => {
  const body = JSON.parse(encodeRequest(replicateRequest())) as Record<string, unknown>;
  /** Further values that a field may have without being a mistake. */
  const allowed: Readonly<Record<string, (wrong: unknown) => boolean>> = {
    from: (wrong) => typeof wrong === 'string' && wrong !== '',
    lineage: (wrong) => typeof wrong === 'string' && wrong !== '',
    incarnation: (wrong) => typeof wrong === 'string' || wrong === null,
    start: (wrong) => wrong === null,
    // An older kvctl does not say it.
    quorumSetAt: (wrong) => wrong === undefined,
    peers: (wrong) => wrong === null || (Array.isArray(wrong) && wrong.length === 0),
    page: (wrong) => wrong === null,
    history: (wrong) => wrong === null || (Array.isArray(wrong) && wrong.length === 0),
  };

  const messages = {
    replicate: { body, decode: decodeReplicate },
    fence: { body: JSON.parse(encodeRequest(fenceRequest())), decode: decodeFence },
  };
  const fields = [
    ...Object.keys(body).map((name) => ['replicate', name] as const),
    ...FENCE_FIELDS.map((name) => ['fence', name] as const),
  ];

  test.each(fields)('when, of a %s, %s is missing or of another type', (kind, name) => {
    const { body, decode } = messages[kind];
    for (const wrong of [undefined, null, ...WRONG_EVERYWHERE]) {
      if (allowed[name]?.(wrong)) continue;
      expect([wrong, codeOf(() => decode(withField(body, name, wrong)))]).toEqual([wrong, 'bad_request']);
    }
  });

  test.each([
    ['no list', 'k'],
    ['an object', { key: 'k' }],
    ['null', null],
    ['an empty list', []],
    ['too short', ['k', '1', 1, 2, 1]],
    ['without a key', [null, '1', 1, 2, 1, 3]],
    ['with a number as key', [1, '1', 1, 2, 1, 3]],
    ['with a value that was parsed', ['k', { a: 1 }, 1, 2, 1, 3]],
    ['with a number as value', ['k', 1, 1, 2, 1, 3]],
    ['with a negative epoch', ['k', '1', -1, 2, 1, 3]],
    ['with half a seq', ['k', '1', 1, 2.5, 1, 3]],
    ['with a seq beyond what can be counted', ['k', '1', 1, 2 ** 53, 1, 3]],
    ['with a text as need', ['k', '1', 1, 2, '1', 3]],
    ['without a time', ['k', '1', 1, 2, 1, null]],
    ['with half a millisecond', ['k', '1', 1, 2, 1, 3.5]],
  ])('when a record is %s', (_what, row) => {
    expect(codeOf(() => decodeReplicate(JSON.stringify({ ...body, records: [row] })))).toBe('bad_request');
  });

  test('when a time is infinite, because it would go on to the others as null', () => {
    const infinite = JSON.stringify({ ...body, records: [['k', '1', 1, 2, 1, 3]] }).replace(',3]]', ',1e400]]');
    expect(infinite).toContain('1e400');
    expect(codeOf(() => decodeReplicate(infinite))).toBe('bad_request');
  });

  test.each(['0', '1.', '.1', '1.2.3', '-1.0', '1.-1', '01.1', '1e1.1', ' 1.1', '1.9007199254740992', '1,1', ''])(
    'when %j stands for a version',
    (wrong) => {
      for (const name of ['head', 'committedThrough']) {
        expect(codeOf(() => decodeReplicate(withField(body, name, wrong)))).toBe('bad_request');
      }
      const page = { since: '0.0', covers_to: '1.1', head: '1.1' };
      for (const name of Object.keys(page)) {
        expect(codeOf(() => decodeReplicate(JSON.stringify({ ...body, page: { ...page, [name]: wrong } })))).toBe('bad_request');
      }
    },
  );

  test.each(['', 'null', '1', '"x"', '[]', '[{}]', '{', 'nonsense', '{"from":"n1"'])('when it is %j', (text) => {
    for (const decode of [decodeReplicate, decodeLook, decodeFence]) expect(codeOf(() => decode(text))).toBe('bad_request');
  });

  test.each([
    { key: 'k', value: 'v' },
    { key: 'k', value: 'v', timestamp: 1.5 },
    { value: 'v', key: 1 },
  ])('when a lab’s own leader sends it: %j', (message) => {
    const refusal = () => decodeReplicate(JSON.stringify(message));
    expect(refusal).toThrow("expected a message of kvctl's own internal protocol");
    expect(refusal).toThrow(`got ${JSON.stringify(Object.keys(message))} as a lab's own program sends it`);
    expect(refusal).toThrow('cannot be mixed');
    expect(() => decodeReplicate(JSON.stringify({ ...message, lineage: 'l' }))).not.toThrow('cannot be mixed');
  });

  test('when it is nested deeper than the stack', () => {
    expect(codeOf(() => decodeReplicate(`{"from":${'['.repeat(100_000)}${']'.repeat(100_000)}}`))).toBe('bad_request');
  });

  test('without showing more than the start of it', () => {
    expect(() => decodeReplicate(withField(body, 'head', 'x'.repeat(100_000)))).toThrow(/^.{1,300}$/);
  });
});

test('answers keep the names that other versions of kvctl know', () => {
  const at = { epoch: 1, seq: 2 };
  const stored = { incarnation: 'i', start: 3, watermark: at, cursor: at, movedInEpoch: 4, kMin: 5, newest: at, changes: 6 };
  expect(JSON.parse(encodeAnswer({ t: 'replicated', ...stored, isBlank: false, isCounted: true }))).toEqual({
    t: 'replicated',
    incarnation: 'i',
    start: 3,
    watermark: '1.2',
    cursor: '1.2',
    cursorEpoch: 4,
    kMin: 5,
    isBlank: false,
    isCounted: true,
    newest: '1.2',
    changes: 6,
  });
  const page = { since: at, coversTo: at, head: at };
  expect(JSON.parse(encodeAnswer({ t: 'rows', page, rows: [] }))).toEqual({
    t: 'changes',
    page: { since: '1.2', covers_to: '1.2', head: '1.2' },
    records: [],
  });
});

describe('an invalid response', () => {
  test('of the protocol is told apart from a refusal of the protocol', () => {
    const refusal = { error: 'stale_epoch', message: 'n2 promised epoch 3', definite: false, detail: { epoch: 3 } };
    expect(decodeAnswer(JSON.stringify(refusal))).toEqual({ t: 'refused', code: 'stale_epoch', epoch: 3, message: 'n2 promised epoch 3' });
    expect(decodeAnswer(JSON.stringify({ ...refusal, detail: undefined }))).toMatchObject({ t: 'refused', epoch: 0 });
    for (const error of ['unauthorized', 'internal', 'not_found', 'draining', 'too_large', '__proto__', 1, null, undefined]) {
      expect(codeOf(() => decodeAnswer(JSON.stringify({ ...refusal, error })))).toBe('bad_request');
    }
    expect(codeOf(() => decodeAnswer('{}'))).toBe('bad_request');
    expect(codeOf(() => decodeAnswer('{"t":"replicate"}'))).toBe('bad_request');
  });

  test.each(['', 'null', '[]', 'HTTP', '"replicated"', '{"t":"replicated"}', '{"t":"standing"}', '{"error":"stale_epoch"}'])(
    'whole, %j, is a failed call',
    (text) => {
      expect(codeOf(() => decodeAnswer(text))).toBe('bad_request');
    },
  );

  test('counts as an ack only if it says so outright', () => {
    const answer = {
      t: 'replicated',
      incarnation: 'i',
      start: 1,
      watermark: '1.1',
      cursor: '1.1',
      cursorEpoch: 1,
      kMin: null,
      newest: '1.1',
      changes: 1,
    };
    for (const odd of [undefined, null, 1, 'true', {}]) {
      expect(decodeAnswer(JSON.stringify({ ...answer, isCounted: odd, isBlank: odd }))).toMatchObject({ isCounted: false });
    }
  });
});
