/** The fixture of golden tests of databases that kvctl did not start (test/golden-tests.md). */
import { syncBuiltinESMExports } from 'node:module';
import os from 'node:os';
import { expect, onTestFinished, vi } from 'vitest';
import { z } from 'zod';
import { executePlan } from '../../../../src/bench/execute/execute-plan.ts';
import { LAB_LOAD } from '../../../../src/bench/plan/load.ts';
import { type Address, parseAddress } from '../../../../src/extensions/databases/address.ts';
import type { ExternalDatabase } from '../../../../src/extensions/databases/existing/existing.ts';
import { openExisting } from '../../../../src/extensions/databases/existing/open.ts';
import { databaseSchema } from '../../../../src/extensions/databases/existing/schema.ts';
import { planDatabase } from '../../../../src/extensions/databases/existing/testbed/plan.ts';
import { DatabaseTestbed } from '../../../../src/extensions/databases/existing/testbed/testbed.ts';
import type { LoadClient } from '../../../../src/store/client/load-client.ts';
import { type CliFixture, cliFixture } from '../../../cli/fixture.ts';
import { type Command, type Commands, command, flag, number, type Output, text } from '../../../support/datadriven/command.ts';
import { DATABASE_RUN, type Mask, mask, SYSTEM_ERRORS } from '../../../support/datadriven/masks.ts';
import type { Fixture } from '../../../support/datadriven/run.ts';

type Variables = Readonly<Record<string, string>>;

/** Of the replicas, in ms. A quorum takes at least as long as the link of its slowest replica holds the log back. */
export const DELAYS = [4, 12] as const;

const ROW = z.tuple([number, z.enum(['single', 'waited', 'observed', 'forecast'])]);

/** What the commands that start servers can use. */
export interface Stage extends Pick<CliFixture, 'home' | 'names'> {
  /** They run after the last case. */
  readonly checks: (() => unknown)[];
  /** Names the ports of the servers, and sets the variables that every command has. */
  use(ports: readonly number[], variables?: Variables): void;
  /** Sets further variables until the next call, because connections are made later. An empty one is removed. */
  setVariables(variables: Variables): void;
}

export function addressOf(url: string): Address {
  const parsed = parseAddress(url);
  if (parsed.ok) return parsed.value;
  throw new Error(parsed.message);
}

/** Returns a line for each finding, and for each item of a list. Whether the primary counts as far away depends on the machine. */
function findingsOf({ found: { address: _, untimed: __, topology, ...found }, levels }: ExternalDatabase): string[] {
  const replicas = found.replicas.map(({ id, name, state }) => `${id} ${name} ${state}`);
  const others = topology?.replicas.slice(replicas.length).map(({ id, name, condition }) => `${id} ${name} ${condition}`) ?? [];
  const obstacle = topology?.obstacle === undefined || found.hidesReplicas ? {} : { obstacle: topology.obstacle };
  const manager = topology?.manager === undefined ? {} : { manager: `${topology.manager.name}: ${topology.manager.sign}` };
  const all = { ...found, replicas: [...replicas, ...others], ...obstacle, ...manager, levels: levels.join(' ') || null };
  return Object.entries(all).flatMap(([name, value]) => {
    const items: unknown[] = Array.isArray(value) && value.length > 0 ? value : [value];
    return items.map((item) => `${name}: ${typeof item === 'string' ? item : JSON.stringify(item)}`);
  });
}

async function measure(database: ExternalDatabase, words: readonly string[], concurrency: number, folder: string): Promise<string> {
  const rows = words.map((word) => ROW.parse(word.split(':'))).map(([quorum, method]) => ({ quorum, method }));
  const plan = planDatabase({
    found: database.found,
    levels: database.levels,
    rows,
    load: { ...LAB_LOAD, writes: 4, concurrency },
    seed: 1,
  });
  const { result, error, remarks } = await executePlan(plan, new DatabaseTestbed(plan, database), {
    signal: new AbortController().signal,
    folder,
  });
  const measured = result.sweeps[0]?.results ?? [];
  // A stall can make one estimate of a lag too short, which lowers the mean but not the median.
  for (const { quorum, avg_latency_ms: mean, median_latency_ms: median } of measured)
    if (mean !== null) expect(Math.max(mean, median ?? 0)).toBeGreaterThan(DELAYS[quorum - 1] ?? 0);
  const { replicas = [], commit_levels: levels = [], forecast, waits_for } = databaseSchema.optional().parse(result.database) ?? {};
  return [
    ...measured.map(({ quorum, successes, fails }) => `quorum ${quorum}: ${successes} ok, ${fails} failed`),
    ...levels.map(({ level, requests, successes }) => `level ${level}: ${successes} of ${requests} ok`),
    ...replicas.map(({ id, noted, received_ms: received }) => `${id}: ${noted} followed${received === undefined ? '' : ', with stages'}`),
    JSON.stringify({ forecast, waits_for, error: error?.message }),
    ...remarks.map((remark) => `${result.verdict}: ${remark}`),
  ].join('\n');
}

/** The steps of `kvctl bench --database`, one by one. */
function databaseCommands(stage: Stage, masks: readonly Mask[]): Commands {
  let database: ExternalDatabase;
  let isOpen = false;
  let first: { readonly url: string; readonly findings: readonly string[] } | undefined;
  let pending: Promise<Output>;
  const writers = new Map<string, LoadClient>();
  const close = async (): Promise<readonly string[]> => {
    if (!isOpen) return [];
    isOpen = false;
    return database.close();
  };
  stage.checks.unshift(close);
  /** @param way a quorum or a level */
  const request = async (way: string, send: (writer: LoadClient) => ReturnType<LoadClient['get']>): Promise<Output> => {
    const writer = writers.get(way) ?? (/\d/.test(way) ? database.writer(Number(way)) : (database.writerAt?.(way) as LoadClient));
    writers.set(way, writer);
    const { ok, status, error, acks } = await send(writer);
    expect(status, 'only a success has a status').toBe(ok ? 200 : 0);
    const lines = [acks === null ? '' : `acks: ${acks}`, database.refusal.signal.reason?.message ?? ''];
    return { status: ok ? 'ok' : `failed: ${error}`, text: lines.join('\n') };
  };
  return {
    open: command({
      args: { url: text.optional() },
      hasVariables: true,
      isRead: true,
      run: async ({ url = first?.url ?? '', variables }) => {
        stage.setVariables(variables);
        await close();
        writers.clear();
        database = await openExisting(addressOf(url));
        isOpen = true;
        const findings = findingsOf(database).map((line) => mask(line, stage.names, masks));
        const changed = findings.filter((line) => !first?.findings.includes(line));
        first ??= { url, findings };
        return changed.join('\n') || 'as at first';
      },
    }),
    prepare: command({ run: async () => void (await database.prepare?.()) }),
    put: command({
      args: { way: text },
      options: { background: flag },
      run: ({ way, background }) => {
        pending = request(way, (writer) => writer.put('k', '"it\'s"', null));
        return background ? undefined : pending;
      },
    }),
    response: command({ run: () => pending }),
    get: command({ args: { way: text }, isRead: true, run: ({ way }) => request(way, (writer) => writer.get('k')) }),
    lags: command({
      isRead: true,
      run: async () => {
        const lags = (await database.lags?.(new AbortController().signal)) ?? [];
        return JSON.stringify(Object.fromEntries([...lags].map(([id, ms]) => [id, ms !== null && ms >= 0 ? 'stored' : ms])));
      },
    }),
    standing: command({ isRead: true, run: async () => JSON.stringify(await database.status()) }),
    close: command({ run: async () => (await close()).join('\n') }),
    // The run closes the database.
    measure: command({
      options: { concurrency: number.default(1) },
      rest: 'QUORUM:METHOD',
      run: ({ concurrency, rest }) => {
        isOpen = false;
        return measure(database, rest, concurrency, stage.home.path);
      },
    }),
  };
}

/** @param commandsOf returns the commands that start servers */
export function existingFixture(commandsOf: (stage: Stage) => Commands, serverMasks: readonly Mask[] = []): Fixture {
  const { home, names, env, commands } = cliFixture();
  const environment = process.env;
  // The threads of `npm run test:mutants` cannot change the variable that Node reads for this.
  const homedir = vi.spyOn(os, 'homedir').mockReturnValue(home.path);
  syncBuiltinESMExports();
  onTestFinished(() => {
    process.env = environment;
    homedir.mockRestore();
    syncBuiltinESMExports();
  });
  let usual: Variables = {};
  const stage: Stage = {
    home,
    names,
    checks: [],
    use: (ports, variables = {}) => {
      for (const [index, port] of ports.entries()) Object.assign(names, { [`$S${index}`]: `127.0.0.1:${port}`, [`$P${index}`]: `${port}` });
      usual = variables;
      Object.assign(env, variables);
      stage.setVariables({});
    },
    setVariables: (variables) => {
      const own = Object.entries({ ...usual, ...variables }).filter(([, value]) => value !== '');
      process.env = { ...environment, ...Object.fromEntries(own) };
    },
  };
  // The variables of an earlier `open` must not reach the command line.
  const kvctl: Command = {
    usage: 'WORD…',
    bind: (call) => {
      stage.setVariables({});
      return (commands['kvctl'] as Command).bind(call);
    },
  };
  const masks = [...DATABASE_RUN, ...SYSTEM_ERRORS, ...serverMasks];
  return {
    names,
    masks,
    commands: { ...commands, kvctl, ...commandsOf(stage), ...databaseCommands(stage, masks) },
    checkOutput: ({ text: output }) => expect(output, 'no output has a password').not.toMatch(/s3cret|wr0ng/),
    checkEnd: async () => {
      for (const check of stage.checks) await check();
    },
  };
}
