/**
 * Sends the same requests and commands to a released commit and to today's. What succeeded must still succeed, with the same status or
 * exit code, at least the same members, and the same keys and values. `KVCTL_TEST_COMMIT` tests that commit instead of the checkout.
 */
import { spawn } from 'node:child_process';
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parseJson } from '../../src/lib/text.ts';
import { finished, Home, NODE } from '../cli/kvctl.ts';
import { freePorts } from '../cluster/sandbox.ts';
import { releasedSince } from '../released/commits.ts';
import { hasCommit, pack, packOfToday, unpack } from '../support/packed.ts';
import { requireEngine, requireOrSkip } from '../support/require.ts';

/** Earlier commits lack some of these stores. */
const RELEASED = releasedSince('108c129');
const STORES = ['sqlite', 'postgres', 'mariadb', 'redis', 'etcd'] as const;
type Store = (typeof STORES)[number];

/** The differences that are intended, by their reasons. Each is matched against `COMMIT STORE: STEP: WHAT IS MISSING`. */
const CORRECTIONS: Readonly<Record<string, RegExp>> = {
  'the primary of PostgreSQL can show a commit that no standby has': /^108c129 postgres: .*committed = true$/,
  "any local user could read an application's Redis keys without the token": /^108c129 redis: GET \/kv\/theirs:/,
  'a known path with another method is 405, and not 404': /^108c129 \w+: PATCH /,
  'a gateway took these words for their opposites': /^108c129 \w+: GET \/dump\?(?:rows=no|tombstones=yes):/,
  "the user's own threshold was blamed on the machine": /^de57c11 sqlite: run long-tail .*exit code 5$/,
  'a gateway refused a long prefix, which 108c129 accepted': /^de57c11 \w+: list p+: exit code 1$/,
};

const each = (start: string, ends: string): string[] => ends.split(' ').map((end) => start + end);
const LONG = 'p'.repeat(1_100);

/** A request is a method, a path and a body. `SET` goes to Redis itself, and anything else is a command. */
const STEPS: readonly string[] = [
  ...each('PUT /kv/', `a gone a%2Fb a/c %C3%A4 a+b ${'k'.repeat(1_024)} q?quorum=01 q?quorum=0 q?timeout_ms=60000 q?`).map(
    (start) => `${start} {"value":1}`,
  ),
  ...each('PUT /kv/v ', '{"value":null} {"value":1e2,"other":1} {"value":{"__proto__":[]}} {"value":"\\u0000"}'),
  ...each('DELETE /kv/', 'gone never'),
  ...each('GET /kv/', 'a v gone a%2fb a?read=committed a?read=local a?read=linearizable a?timeout_ms=05000 a?min_version=1.1'),
  ...each('GET /kv', `? ?prefix ?prefix=a+ ?prefix=%25 ?prefix=${LONG} ?after=${LONG} ?limit=1 ?limit=0001 ?limit=1000 ?limit=1001`),
  ...each('GET /dump?', 'tombstones tombstones= tombstones=1 tombstones=2 tombstones=yes rows rows=0 rows=10 rows=no'),
  ...each('GET /admin/trace?', 'limit=0 limit=5000 limit=x limit since=0.0 since=99.1 stride=1000000000'),
  ...each('GET /', 'health health?x=1 ready status status?x metrics admin/quorum admin/network admin/replica-status admin/connections'),
  ...each('HEAD /', 'health kv/a'),
  'PATCH /kv/a',
  ...each('POST /catch-up', '? ?timeout_ms=030000'),
  ...each('POST /admin/quorum ', '{"write_quorum":1.0} {"write_quorum":1,"other":1} {"write_quorum":"1"} {"write_quorum":1,"force":true}'),
  ...each('POST /admin/network ', '{} {"seed":0} {"nodes":{}} {"nodes":{"n2":{"delay":"0","loss":0}}}'),
  ...['put c 01', 'put c --string 1e3', 'get c', 'get never', 'del never', 'list --limit 1', `list ${LONG}`],
  ...['quorum', 'quorum 01', 'network --delay 0ms', 'parity --wait 60s', 'status', 'env', 'promote n2 --dry-run'],
  'bench --writes 3 --delay 1 --initial-warmup 0 --fail-on mean>0',
];

const OWN_STEPS: Readonly<Partial<Record<Store, readonly string[]>>> = {
  sqlite: ['run long-tail --set expect={"all":[mean<1]} --set steps=[{"load":{"writes":5}}] --no-report', 'scenarios', 'bench --dry-run'],
  redis: ['SET theirs 1', 'GET /kv/theirs'],
};

/** Members whose values do not depend on time or chance. */
const STABLE = /\.(?:key|value|existed|committed|count|required|write_quorum|previous)$/;
/** Members that are null or empty in some runs, so that what is below them cannot be compared. */
const VARYING = /\.(?:caveats|notices|gap|ci95_ms|comparisons|parity_method|overlaps|reasons)$/;

function factsOf(value: unknown, path: string): string[] {
  if (STABLE.test(path)) return [`${path} = ${JSON.stringify(value)}`];
  if (VARYING.test(path) || typeof value !== 'object' || value === null) return [path];
  return [path, ...Object.entries(value).flatMap(([name, member]) => factsOf(member, Array.isArray(value) ? path : `${path}.${name}`))];
}

function factsOfText(text: string): string[] {
  const whole = parseJson(text);
  const documents = whole === undefined ? text.split('\n').flatMap((line) => parseJson(line) ?? []) : [whole];
  return [`${documents.length} documents`, ...factsOf(documents, 'body')];
}

/** What each step showed, beginning with its status. It is empty if the step was refused as invalid, and so may succeed later. */
type Transcript = ReadonlyMap<string, readonly string[]>;

async function record(commit: string | undefined, store: Store): Promise<Transcript> {
  const program = await once(programs, `${commit}`, async () => {
    const directory = mkdtempSync(join(tmpdir(), 'kvctl-compatibility-'));
    unpack(commit === undefined ? await packOfToday() : pack(directory, commit), join(directory, 'kvctl'));
    return join(directory, 'kvctl', 'bin', 'kvctl');
  });
  using home = new Home();
  const kvctl = (line: string) => finished(spawn(NODE, [program, ...line.split(' ')], { cwd: home.path, env: home.env() }));
  const port = await freePorts(20);
  try {
    const up = await kvctl(
      `up --followers 2 --quorum 1 --delay 0 --wait-timeout 120s --port ${port} --${store === 'sqlite' ? 'store' : 'engine'} ${store}`,
    );
    expect(up.exitCode, up.stderr).toBe(0);
    const token = (await kvctl('token')).stdout.trim();
    const run = async (step: string): Promise<string[]> => {
      if (step.startsWith('SET')) {
        const [, url = ''] = /\bDATABASE_URL='?([^'\s]+)/.exec((await kvctl('env')).stdout) ?? [];
        expect((await finished(spawn('redis-cli', ['-u', url, ...step.split(' ')]))).stdout).toBe('OK\n');
        return [];
      }
      if (/^[a-z]/.test(step)) {
        const { exitCode, stdout } = await kvctl(`${step} -o json`);
        return exitCode === 2 ? [] : [`exit code ${exitCode}`, ...factsOfText(stdout)];
      }
      const [method = '', path = '', body = null] = step.split(' ');
      const headers = { 'content-type': 'application/json', ...(path.startsWith('/admin') ? { authorization: `Bearer ${token}` } : {}) };
      const response = await fetch(`http://127.0.0.1:${port}${path}`, { method, headers, body });
      const facts = factsOfText(await response.text());
      if (response.ok) return [`status ${response.status}`, ...facts];
      return response.status === 404 && path.startsWith('/kv/') ? ['status 404'] : [];
    };
    const transcript = new Map<string, readonly string[]>();
    for (const step of [...STEPS, ...(OWN_STEPS[store] ?? [])]) transcript.set(step, await run(step));
    return transcript;
  } finally {
    await kvctl('down --purge');
  }
}

const programs = new Map<string, Promise<string>>();
const transcripts = new Map<string, Promise<Transcript>>();

function once<T>(known: Map<string, T>, name: string, make: () => T): T {
  const value = known.get(name) ?? make();
  known.set(name, value);
  return value;
}

test.for(STORES.flatMap((store) => RELEASED.map((commit) => [store, commit] as const)))(
  'what worked with %s at %s still works',
  async ([store, commit], ctx) => {
    requireOrSkip(ctx, 'history', hasCommit(commit), `this clone lacks the commit ${commit}`);
    if (store !== 'sqlite') requireEngine(ctx, store);
    const before = await record(commit, store);
    const now = await once(transcripts, store, () => record(process.env.KVCTL_TEST_COMMIT, store));
    const successes = [...before.values()].filter(([status]) => status === 'status 200' || status === 'exit code 0');
    expect(successes.length).toBeGreaterThan(0.7 * STEPS.length);
    const differences = [...before].flatMap(([step, facts]) => {
      const missing = [...new Set(facts)].filter((fact) => !now.get(step)?.includes(fact));
      return (missing[0] === facts[0] ? missing.slice(0, 1) : missing).map((fact) => `${commit} ${store}: ${step.slice(0, 60)}: ${fact}`);
    });
    expect(differences.filter((difference) => !Object.values(CORRECTIONS).some((pattern) => pattern.test(difference)))).toEqual([]);
  },
);
