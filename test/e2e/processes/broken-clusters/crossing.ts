/**
 * Crosses the commands with a state of a broken cluster. A command that fails gives the cause of `status`, and its advice works.
 *
 * These tests mostly wait for timeouts, and `runHere` allows only one at a time in a worker. So the states are divided among several files.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { advisedCommands, USES } from '../../../cli/broken-clusters.ts';
import { runHere, succeed } from '../../../cli/here.ts';
import { finished, type Home, type Ran } from '../../../cli/kvctl.ts';
import { freePorts, until } from '../../../cluster/sandbox.ts';
import { homeOfTest } from '../../home-per-test.ts';

export const LONG_DELAY = 'network --delay 60s';
const KEEPS_STATE = /^(put|get|del|list|parity|status|ls|logs|token|network$|quorum$)/;
/** These need a majority, or the votes of all nodes with a write, which is more than a write needs. So they name that as their cause. */
const NEEDS_MORE_THAN_A_WRITE = /^(promote|quorum \d)/;
const BENCHMARK_LACKS_MAJORITY = 'restoring the quorum after the benchmark needs 3 of 5 nodes';
const LONG = { timeout: 900_000 };

async function type(home: Home, line: string): Promise<Ran> {
  const words = line.replace('keys.csv', join(home.path, 'keys.csv')).split(' ');
  // A benchmark has a process of its own.
  return words[0] === 'bench' ? home.kvctl(words) : runHere(home, words);
}

async function startCluster(home: Home, port: number): Promise<void> {
  await succeed(home, 'down', '--purge');
  await succeed(
    home,
    ...`up --followers 4 --quorum 2 --delay 0 --port ${port} --set QUORUM_TIMEOUT_MS=2000 --wait-timeout 100s`.split(' '),
  );
  await succeed(home, 'put', 'a', '1', '--quorum', '4', '--timeout', '60s');
  writeFileSync(join(home.path, 'keys.csv'), 'key,value\nd,4\n');
}

/** Returns why writes fail according to `status`. It does not diagnose delays, but lists them. */
async function causeOfStatus(home: Home): Promise<string> {
  const { trouble, settings } = JSON.parse(await succeed(home, 'status', '-o', 'json'));
  return trouble === null ? `${settings.links.n2?.delay} ms` : trouble.finding.replace(/^[^:]*: /, '');
}

/** Returns the part of the output in which a failure is explained: from the error, or else from the verdict of a benchmark. */
function explanationOf({ stdout, stderr }: Ran): string {
  const start = Math.max(stderr.lastIndexOf('kvctl: '), stderr.lastIndexOf('every write fails'));
  return start === -1 ? stdout : stderr.slice(start);
}

async function typeAdvice(home: Home, commands: readonly string[], story: string): Promise<void> {
  for (const command of commands) {
    const { exitCode, stderr } = await type(home, command.replace(/^kvctl /, ''));
    const hasFoundNoValue = command.startsWith('kvctl get') && stderr.includes('has no value');
    expect(hasFoundNoValue ? 0 : exitCode, `${story}\nadvises ${command}, which prints\n${stderr}`).toBe(0);
  }
}

/** @param faults the commands that bring a cluster of five nodes with quorum 2 into the state */
export function testBrokenCluster(faults: readonly string[]): void {
  test('a command that fails gives the cause of status, and no advice that is refused', LONG, async () => {
    const home = homeOfTest();
    const port = await freePorts(5);
    const breakCluster = async (): Promise<void> => {
      await startCluster(home, port);
      for (const fault of faults) await type(home, fault);
    };
    const typedAdvice = new Set<string>();
    let failures = 0;
    let isAsBroken = false;
    for (const line of Object.values(USES).flat()) {
      if (!isAsBroken) await breakCluster();
      const ran = await type(home, line);
      isAsBroken = KEEPS_STATE.test(line);
      if (ran.exitCode === 0) continue;
      failures += 1;
      const explanation = explanationOf(ran);
      const story = `kvctl ${line}\n${ran.stdout}${ran.stderr}`;
      // The table of `parity` names the state of each follower that it could not read.
      const isOwnCause =
        NEEDS_MORE_THAN_A_WRITE.test(line) || explanation.includes(BENCHMARK_LACKS_MAJORITY) || (line === 'parity' && ran.stdout !== '');
      const isCutOffFollower = line.startsWith('restart') && faults.includes('partition n1');
      const isSlowCatchUp = line.startsWith('restart') && faults.includes(LONG_DELAY);
      if (!isOwnCause && !isCutOffFollower && !isSlowCatchUp)
        expect(explanation.replaceAll(/\s+/g, ' '), story).toContain(await causeOfStatus(home));
      if (line.startsWith('put --from') && !`${faults}`.includes('n1'))
        expect(explanation, story).toMatch(/entry 1: [\s\S]*may still be committed/);
      expect(explanation, story).not.toMatch(/\b(GET|POST|PUT|DELETE) \/|the end of its log/);
      for (const [index, commands] of advisedCommands(explanation).entries()) {
        if (typedAdvice.has(`${commands}`) || isSlowCatchUp) continue;
        typedAdvice.add(`${commands}`);
        if (index > 0) {
          await breakCluster();
          await type(home, line);
        }
        await typeAdvice(home, commands, story);
        isAsBroken = false;
      }
    }
    expect(failures).toBeGreaterThanOrEqual(4);
  });

  // While a benchmark has the cluster, kvctl refuses to change a delay.
  if (faults.includes(LONG_DELAY)) return;

  test('a benchmark that meets this fault during its run ends with the cause of status', LONG, async () => {
    const home = homeOfTest();
    await startCluster(home, await freePorts(5));
    const running = finished(home.start('bench --quorums 2,3 --duration 20s --rate 5 --initial-warmup 0'.split(' ')));
    await until('the load has begun', async () => (await succeed(home, 'list')).includes('kvctl_bench_'), 60_000);
    for (const fault of faults) await type(home, fault);
    const ran = await running;
    const story = ran.stdout + ran.stderr;
    expect(ran.exitCode, story).not.toBe(0);
    expect(story).not.toMatch(/\b(GET|POST|PUT|DELETE) \//);
    if (!explanationOf(ran).includes(BENCHMARK_LACKS_MAJORITY)) expect(explanationOf(ran), story).toContain(await causeOfStatus(home));
    const [commands = []] = advisedCommands(explanationOf(ran));
    await typeAdvice(home, commands, story);
    expect(JSON.parse(await succeed(home, 'status', '-o', 'json')).trouble, story).toBeNull();
  });
}
