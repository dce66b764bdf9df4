/** A valid request for each operation that is not a GET, and the mistakes that a user can make in it. */
import type { OperationName, Operations } from '../../../src/store/api/operations.ts';

type Members = Readonly<Record<string, unknown>>;
type Pairs = readonly (readonly [string, unknown])[];
type Part = 'query' | 'body';

export type ChangeName = { [Name in OperationName]: Operations[Name]['method'] extends 'GET' ? never : Name }[OperationName];

/** A value for each parameter. The valid request has the whole body, and no query. */
export type Sample = Readonly<Record<Part, Members>>;

const WRITE = { quorum: 1, timeout_ms: 60_000, if_version: 'none' };
const CATCH_UP = { timeout_ms: 60_000, skip_delay: true };

export const SAMPLES: Readonly<Record<ChangeName, Sample>> = {
  putKey: { query: WRITE, body: { value: 'new' } },
  deleteKey: { query: WRITE, body: {} },
  setQuorum: { query: {}, body: { write_quorum: 2, force: false } },
  promote: { query: {}, body: { dry_run: true, force: true, quorum: 2, gather: 'all', timeout_ms: 60_000 } },
  setNetwork: { query: {}, body: { seed: 7, nodes: { n2: { delay: '1' } } } },
  freezeNetwork: { query: { after_writes: 1_000_000 }, body: {} },
  thawNetwork: { query: {}, body: {} },
  markRollbacksSeen: { query: {}, body: { seen: 0 } },
  setCompiler: { query: { mode: 'usual' }, body: {} },
  setFaults: { query: {}, body: { clock_offset_ms: 1, disk: null, disk_delay: '1' } },
  catchUp: { query: CATCH_UP, body: {} },
  hold: { query: CATCH_UP, body: {} },
  endHold: { query: {}, body: {} },
  getStamps: { query: {}, body: { keys: ['a'] } },
  turnSnapshotsOn: { query: {}, body: {} },
  collectSnapshot: { query: {}, body: {} },
};

export interface Variation extends Readonly<Record<Part, Pairs>> {
  readonly headers?: Readonly<Record<string, string>>;
  /** What the server may do instead of refusing the request: name this in `ignored`, or act as for the valid request. */
  readonly mayReport?: string;
  readonly mayObey?: true;
}

const CONDITIONS = { dry_run: true, dryRun: true, if_version: '9.9', 'if-version': '9.9', 'If-Match': '"9.9"', 'If-None-Match': '*' };
const JSON_TYPES = ['application/json; utf-8', 'APPLICATION/JSON;charset=UTF-8', 'application/json;;'];
const OTHER_TYPES = ['', 'text/plain', 'application/x-www-form-urlencoded', 'application/a+json', 'application/json, application/json'];

export function validRequest({ body }: Sample): Variation {
  return { query: [], body: Object.entries(body), mayObey: true };
}

export function* variationsOf(sample: Sample): Generator<Variation> {
  const valid = validRequest(sample);
  /** Returns the valid request with these pairs instead of the parameter. */
  const replacing = (name: string, part: Part, ...pairs: Pairs): Variation => {
    const rest = { query: [], body: valid.body.filter(([other]) => other !== name) };
    const [sent = ''] = pairs[0] ?? [];
    return { ...rest, [part]: [...rest[part], ...pairs], ...(!(sent in CONDITIONS) && { mayReport: sent }) };
  };
  for (const part of ['query', 'body'] as const) {
    for (const [name, value] of Object.entries(sample[part])) {
      yield replacing(name, part === 'query' ? 'body' : 'query', [name, value]);
      yield replacing(name, part, [name.slice(0, -1), value]);
      yield replacing(name, part, [name, value], [name, value]);
      // A value has no wrong type.
      if (name !== 'value') yield replacing(name, part, [name, [[]]]);
    }
    for (const [name, value] of Object.entries({ ...CONDITIONS, unknown: 1 })) {
      if (!(name in sample[part])) yield replacing(name, part, [name, value]);
    }
  }
  for (const [name, value] of Object.entries(CONDITIONS)) yield { query: [], body: valid.body, headers: { [name]: `${value}` } };
  yield { query: [], body: valid.body, headers: { 'X-Dry-Run': 'true' } };
  yield { query: [], body: valid.body, headers: { 'X-Dry-Run-Mode': 'true' } };
  for (const name of ['options[dry_run]', 'options.dry_run', '--dry-run']) yield { query: [[name, true]], body: valid.body };
  yield { query: [], body: [...valid.body, ['params', { all: [{ if_version: '9.9' }] }]] };
  for (const type of [...JSON_TYPES, ...OTHER_TYPES]) {
    const headers = { 'content-type': type };
    yield { ...valid, headers };
    yield { ...replacing('if_version', 'body', ['if_version', '9.9']), headers };
  }
}

export function queryText({ query }: Variation): string {
  const textOf = (value: unknown): string => (typeof value === 'string' ? value : JSON.stringify(value));
  return query.map(([name, value]) => `${name}=${encodeURIComponent(textOf(value))}`).join('&');
}

/** Unlike JSON.stringify, it can repeat a member. */
export function bodyText({ body }: Variation): string {
  return `{${body.map(([name, value]) => `"${name}":${JSON.stringify(value)}`).join(',')}}`;
}
