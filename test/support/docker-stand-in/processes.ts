/** The default runtime of the stand-in for Docker: a container is a process of Node on this machine, which listens on its published port. */
import { spawn } from 'node:child_process';
import { mkdirSync, rmSync } from 'node:fs';
import { constants, hostname, tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { resolveEntry } from '#entry';
import { NODE } from '../../cli/kvctl.ts';
import { killAtExit } from '../kill-at-exit.ts';
import { DockerFailure, type Runtime } from './engine.ts';

/**
 * Docker takes a port before the program starts, so that of two containers with one port the second fails to start. Among the tests of a
 * run, a directory does that. Returns a function that releases the port.
 */
function allocate(port: number): () => void {
  const claim = join(tmpdir(), `published-${port}`);
  if (mkdirSync(claim, { recursive: true }) === undefined)
    throw new DockerFailure(`Error response from daemon: Bind for 127.0.0.1:${port} failed: port is already allocated`);
  return () => rmSync(claim, { recursive: true, force: true });
}

/** Without a command it runs a node, as kvctl's image does. */
export const runAsProcess: Runtime = ({ command, environment, ports, mounts }, print) => {
  const [port] = ports;
  const release = port === undefined ? null : allocate(port);
  const env = {
    DATA_DIR: mounts.get('/data') ?? '/data',
    TMPDIR: tmpdir(),
    HOSTNAME: hostname(),
    ...environment,
    HOST: '127.0.0.1',
    PORT: `${port ?? ''}`,
  };
  const child = spawn(NODE, command?.slice(1) ?? [resolveEntry('node/main')], { cwd: tmpdir(), env, stdio: ['ignore', 'pipe', 'pipe'] });
  killAtExit(child);
  for (const stream of [child.stdout, child.stderr]) createInterface(stream).on('line', print);
  const ended = new Promise<number>((resolve) => {
    child.on('close', (code, signal) => {
      release?.();
      resolve(code ?? 128 + constants.signals[signal ?? 'SIGKILL']);
    });
  });
  return { ended, signal: (signal) => void child.kill(signal) };
};
