/**
 * The watchdog process (watchdog.ts). Its stdin is a pipe from its owner, and closes when that kvctl ends. The watchdog then runs its
 * arguments, which are `kvctl down --purge` or `kvctl bench --restore`.
 */
import { once } from 'node:events';
import { retryUntilSuccess } from '../../io/wait.ts';

await once(process.stdin.resume(), 'end');
// execa is loaded only now. Most watchdogs never get here, and loading it earlier would take processor time while the nodes start.
const { execa } = await import('execa');
// A program like initdb may still be writing to the directory, or a failover may be under way.
await retryUntilSuccess(() => execa(process.execPath, process.argv.slice(2), { stdio: 'ignore' }), { withinMs: 15_000, everyMs: 1_000 });
