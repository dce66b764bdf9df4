/** The default runtime of the stand-in for Docker: a container is a process of Node on this machine, which listens on its published port. */
import { spawn } from 'node:child_process';
import { constants, tmpdir } from 'node:os';
import { createInterface } from 'node:readline';
import { resolveEntry } from '#entry';
import { NODE } from '../../cli/kvctl.ts';
import { killAtExit } from '../kill-at-exit.ts';
import type { Runtime } from './engine.ts';

/** Without a command it runs a node, as kvctl's image does. */
export const runAsProcess: Runtime = ({ command, environment, ports, mounts }, print) => {
  const env = { DATA_DIR: mounts.get('/data') ?? '/data', ...environment, HOST: '127.0.0.1', PORT: `${ports[0] ?? ''}` };
  const child = spawn(NODE, command?.slice(1) ?? [resolveEntry('node/main')], { cwd: tmpdir(), env, stdio: ['ignore', 'pipe', 'pipe'] });
  killAtExit(child);
  for (const stream of [child.stdout, child.stderr]) createInterface(stream).on('line', print);
  const ended = new Promise<number>((resolve) => {
    child.on('close', (code, signal) => resolve(code ?? 128 + constants.signals[signal ?? 'SIGKILL']));
  });
  return { ended, signal: (signal) => void child.kill(signal) };
};
