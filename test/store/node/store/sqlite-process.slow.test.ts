/** A store whose process is killed, has no more space on its disk, or is not alone: each with a process that commits. */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, onTestFinished, test } from 'vitest';
import { openSqliteStore } from '../../../../src/store/node/store/sqlite.ts';
import type { Store } from '../../../../src/store/node/store/store.ts';
import { needs } from '../../../support/capabilities.ts';
import { contentOf, makeTempDirectory, record, scanAll, version } from './model.ts';

const COMMITTER = fileURLToPath(new URL('./committer.ts', import.meta.url));
const TIMEOUT_MS = 180_000;
/** A program that shows the system calls of a process. The test that counts them is skipped if the program is missing or not permitted. */
const TRACER = ['strace', '-f', '-qq', '--seccomp-bpf'] as const;

describe.each([
  { where: 'in a thread of its own', hasWriterThread: true },
  { where: 'in the thread of its user', hasWriterThread: false },
])('a durable store that writes $where', ({ hasWriterThread }) => {
  async function open(dataDir: string): Promise<Store> {
    const store = await openSqliteStore({ dataDir, hasWriterThread });
    onTestFinished(() => store.close());
    return store;
  }

  /** Runs the committer, through `command` if given, and calls back with each line. Returns all lines when it has ended. */
  async function runCommitter(
    args: string[],
    onLine: (line: string, child: ChildProcess) => void = () => {},
    command: string[] = [],
  ): Promise<string[]> {
    const [file, ...rest] = [...command, process.execPath, COMMITTER, hasWriterThread ? 'thread' : 'inline', ...args] as [
      string,
      ...string[],
    ];
    const child = spawn(file, rest, { stdio: ['ignore', 'pipe', 'inherit'] });
    const lines: string[] = [];
    let tail = '';
    child.stdout?.setEncoding('utf8').on('data', (text: string) => {
      const parts = (tail + text).split('\n');
      tail = parts.pop() as string;
      for (const line of parts) {
        lines.push(line);
        onLine(line, child);
      }
    });
    await new Promise((resolve) => child.once('close', resolve));
    return lines;
  }

  function lastAcked(lines: readonly string[]): number {
    return Number(lines.findLast((line) => line.startsWith('acked '))?.slice('acked '.length));
  }

  test('kill -9 in the middle of commits loses nothing that was acknowledged and tears no commit (failure 9)', {
    timeout: TIMEOUT_MS,
  }, async () => {
    const dataDir = await makeTempDirectory();
    const lines = await runCommitter([dataDir, '16'], (line, child) => {
      if (line.startsWith('acked ') && Number(line.slice(6)) >= 500) child.kill('SIGKILL');
    });
    const acked = lastAcked(lines);
    expect(acked).toBeGreaterThanOrEqual(500);
    const store = await open(dataDir);
    const { watermark } = store.position();
    expect(watermark.seq).toBeGreaterThanOrEqual(acked);
    expect(watermark.seq % 5).toBe(0);
    const rows = scanAll(store).flatMap((page) => page.rows);
    expect(store.content()).toEqual(contentOf(rows));
    expect(rows.map((row) => row.version.seq)).toEqual(Array.from({ length: 10 }, (_, i) => watermark.seq - 9 + i));
  });

  test('a disk that takes no more rejects that commit and every later one', { timeout: TIMEOUT_MS }, async (context) => {
    needs(context, 'ulimit');
    const dataDir = await makeTempDirectory();
    const limited = ['sh', '-c', 'ulimit -f 4096 && exec "$@"', 'sh'];
    const lines = await runCommitter([dataDir, '20000'], () => {}, limited);
    expect(lines.at(-2)).toMatch(
      /^failed expected to write .*data\.sqlite, got ".+" because (?:the disk is full|a disk quota is exceeded.*): .+, then restart the node/,
    );
    expect(lines.at(-1)).toMatch(/^again expected to write/);
    const store = await open(dataDir);
    expect(store.position().watermark.seq).toBeGreaterThanOrEqual(lastAcked(lines));
    await store.commit({ records: [record('mended', version(1_000_000))] });
    expect(store.get('mended')).not.toBeNull();
  });

  test('a second process on the same directory is refused and told which one holds it', { timeout: TIMEOUT_MS }, async () => {
    const dataDir = await makeTempDirectory();
    const first = await openSqliteStore({ dataDir, hasWriterThread });
    const [line] = await runCommitter([dataDir, '16', '1']);
    expect(line).toMatch(new RegExp(`^refused expected to be the only process on .* process ${process.pid} holds`));
    await first.commit({ records: [record('a', version(1))] });
    await first.close();
    expect((await open(dataDir)).get('a')).not.toBeNull();
  });

  test('one commit is one sync, however many records it has', { timeout: TIMEOUT_MS }, async (context) => {
    context.skip(!canTrace(), 'needs strace, and the right to trace');
    const dataDir = await makeTempDirectory();
    const trace = join(dataDir, 'trace');
    const syncs = async (commits: string) => {
      const directory = join(dataDir, commits);
      await runCommitter([directory, '16', commits], () => {}, [...TRACER, '-e', 'trace=fsync,fdatasync', '-o', trace]);
      return spawnSync('grep', ['-cE', 'f(data)?sync\\([0-9]+', trace], { encoding: 'utf8' }).stdout.trim();
    };
    expect(Number(await syncs('60')) - Number(await syncs('10'))).toBe(50);
  });

  function canTrace(): boolean {
    const [file, ...options] = TRACER;
    return spawnSync(file, [...options, '-e', 'trace=fsync', 'true']).status === 0;
  }
});
