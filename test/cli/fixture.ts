/** The fixture of golden tests of the command line (test/golden-tests.md). Commands run in this process, with a new state directory. */

import { chmodSync, mkdirSync, truncateSync, writeFileSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { onTestFinished } from 'vitest';
import { z } from 'zod';
import { down } from '../../src/cluster/lifecycle/down.ts';
import { clusterPaths } from '../../src/cluster/state/paths.ts';
import { readableStates } from '../../src/cluster/state/state-file.ts';
import { assignmentsOf, type Command, type Commands, command, number, text } from '../support/datadriven/command.ts';
import { MEASURED } from '../support/datadriven/masks.ts';
import type { Fixture } from '../support/datadriven/run.ts';
import { engines } from '../support/engines.ts';
import { runHere } from './here.ts';
import { expectSound } from './invariants.ts';
import { Home } from './kvctl.ts';

export interface CliFixture extends Fixture {
  readonly home: Home;
  readonly names: Record<string, string>;
  /** The variables of every `kvctl`. */
  readonly env: Record<string, string>;
}

const READS = ['get', 'list', 'logs', 'ls', 'parity', 'status'];
/** The search for the leader prints this line if the machine stalls. */
const WAIT_FOR_RESPONSE = /^! waiting for a response from .*\n/gm;

function terminalOf(size: string | undefined): { columns: number; rows: number } | undefined {
  if (size === undefined) return undefined;
  const [columns, rows] = z.tuple([number, number]).parse(size.split('x'));
  return { columns, rows };
}

function kvctlCommand(home: Home, env: Readonly<Record<string, string>>): Command {
  return command({
    rest: 'WORD',
    hasVariables: true,
    isRead: ({ rest }) => READS.includes(`${rest[0]}`) && !rest.includes('--follower'),
    run: async ({ rest: words, variables: { STDIN: stdin, TERMINAL: size, ...variables }, headLines }) => {
      const ran = await runHere(home, words, { env: { ...env, ...variables }, stdin, terminal: terminalOf(size), lines: headLines });
      expectSound(words, ran);
      return { status: ran.exitCode === 0 ? null : `exit ${ran.exitCode}`, text: ran.marked.replace(WAIT_FOR_RESPONSE, '') };
    },
  });
}

/** Writes its body, with a line break at the end. `bytes` cuts the file or fills it with zeros. */
export function fileCommand(home: Home): Command {
  return command({
    args: { path: text },
    options: {
      mode: z
        .string()
        .regex(/^[0-7]{3}$/)
        .default('600'),
      encoding: z.enum(['utf8', 'latin1']).default('utf8'),
      bytes: number.optional(),
    },
    body: 'optional',
    run: ({ path, mode, encoding, bytes, body }) => {
      const file = resolve(home.path, path);
      mkdirSync(dirname(file), { recursive: true });
      writeFileSync(file, `${body}\n`, encoding);
      chmodSync(file, mode);
      if (bytes !== undefined) truncateSync(file, bytes);
    },
  });
}

/** Stops the clusters that `kvctl up` has started. A state file that a test wrote may name this process. */
async function remove(home: Home, env: Readonly<Record<string, string>>): Promise<void> {
  for (const { name, nodes, target, project } of readableStates(home.path)) {
    const hasProcesses = nodes.some(({ pid }) => pid !== null) && nodes.every(({ pid }) => pid !== process.pid);
    if (hasProcesses) await down(name, { engines, home: home.path });
    // Only a failed test leaves containers, and the Docker of its PATH has them.
    if (target === 'compose' && project === clusterPaths(name, home.path).project)
      await runHere(home, ['down', '--purge', '-n', name], { env });
  }
  home[Symbol.dispose]();
}

/** @param commandsOf returns further commands */
export function cliFixture(commandsOf: (fixture: CliFixture) => Commands = () => ({})): CliFixture {
  const home = new Home();
  const env = { TERM: 'xterm' };
  onTestFinished(() => remove(home, env));
  const commands = {
    kvctl: kvctlCommand(home, env),
    file: fileCommand(home),
    export: command({ rest: 'VARIABLE=VALUE', run: ({ rest }) => void Object.assign(env, assignmentsOf(rest)) }),
  };
  const fixture: CliFixture = { home, env, names: { $HOME: home.path }, masks: MEASURED, commands };
  return { ...fixture, commands: { ...commands, ...commandsOf(fixture) } };
}

/** Returns the names of the addresses and ports of nodes, of which the first has this port. */
export function namesOfNodes(port: number, count = 3): Record<string, string> {
  const urls = Array.from({ length: count }, (_, index) => [`http://n${index + 1}`, `http://127.0.0.1:${port + index}`]);
  return { ...Object.fromEntries(urls), $PORTS: `${port}-${port + count - 1}`, $PORT: `${port}` };
}
