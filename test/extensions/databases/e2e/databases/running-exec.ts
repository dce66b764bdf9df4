/** Runs `kvctl exec` with a command that only waits, so that a test can take the place of the application. */
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import { expect, onTestFinished } from 'vitest';
import { succeed } from '../../../../cli/here.ts';
import { NODE } from '../../../../cli/kvctl.ts';
import { home } from '../../../../e2e/home-per-test.ts';
import { CLIENTS, catchUp, type Notes } from './application-clients.ts';

const PRINT_AND_WAIT =
  'console.log(JSON.stringify(Object.fromEntries(Object.entries(process.env).filter(([name]) => /^KVCTL_|_URL$/.test(name))))); process.stdin.resume()';

export interface RunningExec {
  variable(name: string): string;
  /** Connects to the URL in this variable. */
  connect(name: string): Promise<Notes>;
  kvctl(...words: string[]): Promise<string>;
  /** Sends `POST /catch-up`, which must succeed. */
  release(): Promise<void>;
  /** Ends the command, and returns what kvctl has printed to stderr. */
  end(): Promise<string>;
}

export async function startExec(engine: keyof typeof CLIENTS, ...options: string[]): Promise<RunningExec> {
  const child = home.start(['exec', '--engine', engine, ...options, '--wait-timeout', '100s', '--', NODE, '--eval', PRINT_AND_WAIT]);
  const ended = Promise.all([text(child.stderr as NodeJS.ReadableStream), once(child, 'exit')]).then(([stderr]) => stderr);
  const end = (): Promise<string> => {
    child.stdin?.end();
    return ended;
  };
  onTestFinished(async () => void (await end()));
  const started = await Promise.race([once(child.stdout as NodeJS.ReadableStream, 'data'), ended]);
  if (!Array.isArray(started)) throw new Error(started);
  const variables = JSON.parse(`${started[0]}`);
  return {
    variable: (name) => variables[name],
    connect: (name) => CLIENTS[engine](variables[name]),
    kvctl: (...words) => succeed(home, ...words, '-n', variables.KVCTL_NAME),
    release: async () => {
      const response = await catchUp(variables.KVCTL_URL);
      expect(response.status, await response.text()).toBe(200);
    },
    end,
  };
}
