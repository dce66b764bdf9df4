/**
 * `npm run bench:exec` compares `kvctl exec --engine postgres -- true` with Debian's `pg_virtualenv true`, which starts one server
 * without a replica. The two take turns, and the median counts. It also times a wait for a replica that is up to date.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { median } from './cluster.ts';
import { kvctl } from './command.ts';

const ROUNDS = 7;
const WAITS = 200;

/** Prints the times of /catch-up and of /health, which asks one server one question. */
const WAITING = `
const time = async (path, method) => {
  const begun = performance.now();
  const response = await fetch(process.env.KVCTL_URL + path, { method });
  if (!response.ok) throw new Error(await response.text());
  await response.text();
  return performance.now() - begun;
};
const times = { catchUp: [], health: [] };
for (let turn = 0; turn < ${WAITS}; turn++) {
  times.catchUp.push(await time('/catch-up', 'POST'));
  times.health.push(await time('/health', 'GET'));
}
console.log(JSON.stringify(times));`;

const home = mkdtempSync(join(tmpdir(), 'kvctl-exec-'));

async function exec(...command: string[]): Promise<{ readonly ms: number; readonly stdout: string }> {
  const outcome = await kvctl(['exec', '--quiet', '--engine', 'postgres', '--', ...command], { KVCTL_HOME: home });
  if (outcome.code !== 0) throw new Error(`kvctl exec ended with ${outcome.code}`);
  return outcome;
}

try {
  const [own, debian]: [number[], number[]] = [[], []];
  for (let round = 0; round < ROUNDS; round++) {
    own.push((await exec('true')).ms);
    debian.push((await execa('pg_virtualenv', ['true'])).durationMs);
  }
  const [ownMs, debianMs] = [median(own), median(debian)];
  console.log(`kvctl exec ${ownMs.toFixed(0)} ms, pg_virtualenv ${debianMs.toFixed(0)} ms: ratio ${(ownMs / debianMs).toFixed(2)}`);
  const { stdout } = await exec(process.execPath, '--input-type=module', '--eval', WAITING);
  const { catchUp, health } = JSON.parse(stdout) as Record<'catchUp' | 'health', number[]>;
  const [waitMs, healthMs] = [median(catchUp), median(health)];
  console.log(`/catch-up ${waitMs.toFixed(1)} ms, /health ${healthMs.toFixed(1)} ms: ratio ${(waitMs / healthMs).toFixed(1)}`);
} finally {
  rmSync(home, { recursive: true, force: true });
}
