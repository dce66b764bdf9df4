/**
 * Hands out ports to the workers of one test run, each port once. A worker claims a block of ports by creating a directory with its
 * number, which only one process can do.
 */
import { mkdirSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { hash53 } from '../../src/lib/prng.ts';

const BLOCK = 4;
/** Above the ports that browsers block, and below those of temporary clusters (`seldomUsedPort`) and of outgoing connections. */
const DEFAULT_RANGE = '10100-19999';

/** All blocks below this number are claimed. */
let nextBlock = 0;

/** Returns the first of `count` consecutive ports. After the last port of the range, it begins again with the first. */
export function claimPorts(count: number): number {
  const [first, last] = portRange();
  const blocksInRange = Math.floor((last - first + 1) / BLOCK);
  const needed = Math.ceil(count / BLOCK);
  if (needed > blocksInRange) throw new Error(`${first}-${last} has fewer than ${count} ports`);
  // Each run has its own temporary directory. Runs at the same time begin at different ports.
  const offset = hash53(0, tmpdir()) % blocksInRange;
  for (let claimed = 0; ; ) {
    const place = (offset + nextBlock) % blocksInRange;
    if (place === 0) claimed = 0;
    claimed = claimBlock(nextBlock) ? claimed + 1 : 0;
    nextBlock += 1;
    if (claimed === needed) return first + (place - needed + 1) * BLOCK;
  }
}

function claimBlock(number: number): boolean {
  const claims = join(tmpdir(), 'kvctl-test-ports');
  mkdirSync(claims, { recursive: true });
  try {
    mkdirSync(join(claims, `${number}`));
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EEXIST') return false;
    throw error;
  }
}

function portRange(text = process.env['KVCTL_TEST_PORTS'] ?? DEFAULT_RANGE): readonly [first: number, last: number] {
  const [, first, last] = (/^(\d+)-(\d+)$/.exec(text) ?? []).map(Number);
  if (first === undefined || last === undefined || first < 1 || last > 65_535 || last - first < 99) {
    throw new Error(`KVCTL_TEST_PORTS: expected at least a hundred ports, like 20000-21999, got ${JSON.stringify(text)}`);
  }
  return [first, last];
}
