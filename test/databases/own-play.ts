/**
 * Plays of databases that kvctl did not start (see patient-play.ts). A command is variables, a verb and its words.
 * S0, S1 and so on are the addresses of the servers, P0 and P1 their ports, and HOME is the home directory.
 */
import { chmodSync, mkdirSync, writeFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import os from 'node:os';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, vi } from 'vitest';
import { executePlan } from '../../src/bench/execute/execute-plan.ts';
import { LAB_LOAD } from '../../src/bench/plan/load.ts';
import { type MeasuringMethod, planDatabase } from '../../src/bench/testbeds/database/plan.ts';
import { DatabaseTestbed } from '../../src/bench/testbeds/database/testbed.ts';
import { type Address, parseAddress } from '../../src/databases/address.ts';
import { openExisting } from '../../src/databases/databases.ts';
import type { ExternalDatabase } from '../../src/databases/existing.ts';
import type { KvctlError } from '../../src/lib/errors.ts';
import type { LoadClient } from '../../src/store/client/load-client.ts';
import { runHere } from '../cli/here.ts';
import { home } from '../e2e/home-per-test.ts';
import { expectPatientPlay, fill } from '../support/patient-play.ts';
import { wordsOf } from '../support/play.ts';

export type Verbs = Readonly<Record<string, (rest: string) => unknown>>;

/** Of the replicas, in ms. A quorum takes at least as long as the link of its slowest replica holds the log back. */
export const DELAYS = [4, 12] as const;

/** The verbs by which an administrator sends something to the port that is the first word. `ask` shows the result. */
export function administration(send: (text: string, port: number) => Promise<unknown>): Verbs {
  const ask = (rest: string) => send(rest.replace(/^\d+ /, ''), Number.parseInt(rest, 10));
  return { ask, on: async (rest) => void (await ask(rest)) };
}

export function addressOf(url: string): Address {
  const parsed = parseAddress(url);
  if (parsed.ok) return parsed.value;
  throw new Error(parsed.message);
}

/** Returns a text for each member, and for each item of a list. */
function factsOf(members: object): string[] {
  return Object.entries(members).flatMap(([name, value]) => {
    const items: unknown[] = Array.isArray(value) && value.length > 0 ? value : [value];
    return items.map((item) => `${name}: ${typeof item === 'string' ? item : JSON.stringify(item)}`);
  });
}

async function bench(words: readonly string[]): Promise<string> {
  const { exitCode, marked } = await runHere(home, ['bench', ...words], { env: process.env as Record<string, string> });
  return `[${exitCode}] ${marked.trimEnd().replace(/\n! usage: .*/s, '')}`;
}

function commonVerbs(steady: (text: string) => string): Verbs {
  let database: ExternalDatabase;
  let pending: Promise<unknown>;
  let firstUrl = '';
  let first: string[] | undefined;
  const writers = new Map<string, LoadClient>();
  const opened: ExternalDatabase[] = [];
  const ask = async (way: string, request: (writer: LoadClient) => ReturnType<LoadClient['get']>) => {
    const writer = writers.get(way) ?? (/\d/.test(way) ? database.writer(Number(way)) : (database.writerAt?.(way) as LoadClient));
    writers.set(way, writer);
    const { ok, status, error, acks } = await request(writer);
    const { reason } = database.refusal.signal;
    return [ok, status, error, acks === null ? null : `acks: ${acks}`, reason?.message].filter((part) => part != null).join(' | ');
  };
  return {
    /** Shows what differs from the first time. Without a URL it takes the first one. */
    open: async (url) => {
      firstUrl ||= url;
      for (const earlier of opened.splice(0)) await earlier.close();
      writers.clear();
      database = await openExisting(addressOf(url || firstUrl));
      opened.push(database);
      const { address: _, topology, ...found } = database.found;
      // Whether the primary counts as far away depends on the machine.
      const limits = found.limits.filter((limit) => !limit.startsWith('the primary is '));
      const replicas = found.replicas.map(({ id, name, state }) => `${id} ${name} ${state}`);
      const others = topology?.replicas.slice(replicas.length).map(({ id, name, condition }) => `${id} ${name} ${condition}`) ?? [];
      const obstacle = topology?.obstacle === undefined || found.hidesReplicas ? {} : { obstacle: topology.obstacle };
      const lines = factsOf({
        ...found,
        replicas: [...replicas, ...others],
        limits,
        ...obstacle,
        levels: database.levels.join(' ') || null,
      }).map(steady);
      const changed = lines.filter((line) => !first?.includes(line));
      first ??= lines;
      return fill(changed) || 'as at first';
    },
    prepare: () => database.prepare?.(),
    /** Takes the words after `kvctl bench --database`. For runs that are refused. */
    bench: (rest) => bench(['--out', join(home.path, 'run'), '--database', ...rest.split(' ')]),
    /** Takes a quorum or a level. */
    put: (way) => ask(way, (writer) => writer.put('k', '"it\'s"', null)),
    /** The same, but only `end` waits for the result. */
    begin: (way) => {
      pending = ask(way, (writer) => writer.put('k', '1', null));
    },
    end: () => pending,
    get: (way) => ask(way, (writer) => writer.get('k')),
    lags: async () => {
      const lags = (await database.lags?.(new AbortController().signal)) ?? [];
      return Object.fromEntries([...lags].map(([id, ms]) => [id, ms !== null && ms >= 0 ? 'stored' : ms]));
    },
    standing: () => database.standing(),
    close: async () => (await opened.pop()?.close()) ?? [],
    /** Takes the number of concurrent writes, and rows like `1:waited`. Closes the database. */
    measure: async (rest) => {
      const [concurrency, ...words] = rest.split(' ');
      const rows = words.map((word) => ({
        quorum: Number.parseInt(word, 10),
        method: word.slice(2).replace('noted', 'single') as MeasuringMethod,
      }));
      const load = { ...LAB_LOAD, writes: 4, concurrency: Number(concurrency) };
      const plan = planDatabase({ found: database.found, levels: database.levels, rows, load, seed: 1 });
      const testbed = new DatabaseTestbed(plan, opened.pop() as ExternalDatabase);
      const { result, error } = await executePlan(plan, testbed, { signal: new AbortController().signal, folder: home.path });
      const measured = result.sweeps[0]?.results ?? [];
      for (const { quorum, avg_latency_ms: mean } of measured) expect(mean).toBeGreaterThan(DELAYS[quorum - 1] ?? 0);
      const { replicas = [], commit_levels: levels = [], forecast, waits_for } = result.database ?? {};
      return fill([
        ...measured.map(({ quorum, successes, fails }) => `quorum ${quorum}: ${successes} ok, ${fails} failed`),
        ...levels.map(({ level, requests, successes }) => `level ${level}: ${successes} of ${requests} ok`),
        ...replicas.map(
          ({ id, noted, received_ms: received }) => `${id}: ${noted} followed${received === undefined ? '' : ', with stages'}`,
        ),
        JSON.stringify({ forecast, waits_for, error: error?.message }),
      ]);
    },
    /** Takes the words after `kvctl bench --dry-run --database`. */
    plan: (rest) => bench(['--dry-run', '--database', ...rest.split(' ')]),
    file: (rest) => {
      const [name = '', ...lines] = wordsOf(rest);
      mkdirSync(dirname(join(home.path, name)), { recursive: true });
      writeFileSync(join(home.path, name), lines.join('\n'), { mode: 0o600 });
      if (name === 'public') chmodSync(join(home.path, name), 0o644);
    },
  };
}

/** What differs between runs, and between the versions of servers and of Node. */
const UNSTEADY = [
  /(?<=kvctl_bench[_:/])[\da-f]{8}/g,
  /(?<=self.signed certificate|does not match certificate).*/g,
  /(?<=NOAUTH|NOPERM)[^;\n]*|[A-Z][A-Z, ]+ command denied[^;\n]*/g,
];
/** The version, the free space and the counters of a real server. */
const UNKNOWN = /(?<=SQL |DB )\d+\.[\d.]*|(Redis|Valkey) [\d.]+|(?<="freeBytes":)\d+|\d+(?= commits succeeded)/g;

interface Stage {
  readonly ports: readonly number[];
  readonly verbs: Verbs;
  /** The variables unless an input sets them. An empty one is removed. */
  readonly usual?: Readonly<Record<string, string>>;
}

export async function expectOwnPlay(name: string, { ports, verbs: more, usual }: Stage): Promise<void> {
  const steady = (text: string) => {
    const patterns = name.startsWith('scripted') ? UNSTEADY : [...UNSTEADY, UNKNOWN];
    const masked = patterns.reduce((each, pattern) => each.replace(pattern, '…'), text);
    const named = ports.reduce((each, port, at) => each.replace(new RegExp(`(?<=[:=])${port}\\b`, 'g'), `P${at}`), masked);
    return named.replaceAll(home.path, 'HOME').replaceAll('127.0.0.1:P', 'S');
  };
  const verbs = { ...commonVerbs(steady), ...more };
  const environment = process.env;
  const inherited = Object.entries(environment).filter(([variable]) => !/^(PG|MYSQL|REDIS|VALKEY|ETCD)/.test(variable));
  // The threads of `npm run test:mutants` cannot change the variable that Node reads for this.
  const homedir = vi.spyOn(os, 'homedir').mockReturnValue(home.path);
  syncBuiltinESMExports();
  onTestFinished(() => {
    process.env = environment;
    homedir.mockRestore();
    syncBuiltinESMExports();
  });
  const run = (command: string) => {
    const placed = command.replace(/\bS(?=\d\b)/g, '127.0.0.1:P').replace(/\bP(\d)\b/g, (_, at) => `${ports[at]}`);
    const [, variables = '', verb = '', rest = ''] = /^((?:[A-Z_]+=\S* )*)(\S+) ?(.*)$/.exec(placed.replaceAll('HOME', home.path)) ?? [];
    const set: Record<string, string> = { ...usual, ...Object.fromEntries(wordsOf(variables).map((word) => word.split(/=(.*)/, 2))) };
    // They hold for the following commands, because connections are made later.
    if (['open', 'connect', 'plan'].includes(verb))
      process.env = Object.fromEntries([...inherited, ...Object.entries(set).filter(([, value]) => value !== '')]);
    return Promise.try(verbs[verb] as Verbs[string], rest).catch(({ code, message }: KvctlError) => `${code}: ${message}`);
  };
  await expectPatientPlay(`test/databases/own/${name}.txt`, run, steady);
  await run('close');
}
