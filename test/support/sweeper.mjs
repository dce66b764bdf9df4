// Waits for the end of the process that started it, which closes its stdin, and then ends every process that has the given directory in its
// environment, and removes the directory. A node has it there as part of the path of its data. run-directory.ts starts this.
import { execFileSync } from 'node:child_process';
import { globSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';

// Other systems do without the sources, which may be broken during a run.
const identities = process.platform === 'win32' ? await import('../../src/io/process.ts') : null;

const [, , directory = ''] = process.argv;
if (directory === '') throw new Error('expected the directory of a run');
process.stdin.resume().on('end', () => {
  // A process that is being ended may still start another one, so it repeats until there is none.
  for (let round = 0; round < 20 && endAll(); round++);
  rmSync(directory, { recursive: true, force: true, maxRetries: 5 });
});

function endAll() {
  const left = processes();
  for (const pid of left) {
    try {
      process.kill(pid, 'SIGKILL');
    } catch {
      // It ended meanwhile.
    }
  }
  return left.length > 0;
}

/** @returns {number[]} */
function processes() {
  if (identities !== null) return recordedNodes();
  if (process.platform !== 'linux') {
    const lines = execFileSync('ps', ['-Eww', '-A', '-o', 'pid=,command='], { encoding: 'utf8', maxBuffer: 1e8 }).split('\n');
    return lines
      .filter((line) => line.includes(`=${directory}`))
      .map((line) => Number.parseInt(line, 10))
      .filter((pid) => pid !== process.pid);
  }
  return readdirSync('/proc')
    .filter((name) => /^\d+$/.test(name) && Number(name) !== process.pid)
    .filter((pid) => {
      try {
        return readFileSync(`/proc/${pid}/environ`, 'latin1').includes(`=${directory}`);
      } catch {
        return false;
      }
    })
    .map(Number);
}

/**
 * Windows does not show the environment of a process, but ends all children with their parent, except the detached nodes.
 * @returns {number[]}
 */
function recordedNodes() {
  return globSync('**/clusters/*/state.json', { cwd: directory }).flatMap((file) => {
    try {
      /** @type {{ nodes: { pid: number, start_time: string }[] }} */
      const { nodes } = JSON.parse(readFileSync(join(directory, file), 'utf8'));
      return nodes.flatMap((node) => identities?.sameProcess(node)?.pid ?? []);
    } catch {
      // A test has damaged the file.
      return [];
    }
  });
}
