/**
 * Runs random commands, sometimes two at once, on a cluster with delays, beside a writer and the observer of a dashboard. The rules:
 * - A healthy cluster gets no verdict of failure.
 * - The user's last quorum and delays remain.
 * - A row of a benchmark ran with the settings that it shows, or it is marked.
 * - No acknowledged write is lost.
 */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import type { BenchResult } from '../../../../../src/bench/analysis/schemas/result-schema.ts';
import type { WriteTrace } from '../../../../../src/cluster/model/write-trace.ts';
import { loadState } from '../../../../../src/cluster/state/state-file.ts';
import { Observer } from '../../../../../src/extensions/pages/dashboard/observer.ts';
import { DashboardFeed } from '../../../../../src/extensions/pages/model/dashboard-feed.ts';
import { Prng } from '../../../../../src/lib/prng.ts';
import type { NetworkResponse } from '../../../../../src/store/api/api.ts';
import { succeed } from '../../../../cli/here.ts';
import { MEASURED, type Ran } from '../../../../cli/kvctl.ts';
import { freePorts, until } from '../../../../cluster/sandbox.ts';
import { homeOfTest } from '../../../../e2e/home-per-test.ts';
import { Writer } from '../../../../e2e/processes/in-use/writer.ts';
import { consecutiveSeeds } from '../../../../support/seeds.ts';

const SEEDS = consecutiveSeeds(4);
const STEPS = 3;
const NODES = ['n1', 'n2', 'n3', 'n4'];
const QUORUMS = [1, 2, 3];
/** The ranges do not overlap, so a delay shows which setting it was drawn from. Each is longer than the pause between two writes. */
const DELAYS = ['60-90', '100-130', '140-170'];
const WRITES_PER_SECOND = 20;
const MARKS = ['quorum_changed', 'network_changed', 'leader_changed'];

/** The commands that leave the cluster healthy while they run, so that another one can run beside them. */
const CONCURRENT = ['parity', 'parity --wait', 'status', 'quorum', 'network', 'promote', 'bench'] as const;
const COMMANDS = [...CONCURRENT, 'down and up', 'restart all', 'restart'] as const;

class Session {
  readonly #home = homeOfTest();
  readonly #prng: Prng;
  readonly #typed: string[] = [];
  #quorum = 2;
  #delay = '60-90';
  #runs = 0;

  constructor(seed: number) {
    this.#prng = new Prng(seed);
  }

  async play(): Promise<void> {
    const port = await freePorts(NODES.length);
    await succeed(this.#home, ...`up --followers 3 --quorum ${this.#quorum} --delay ${this.#delay} --port ${port}`.split(' '));
    const writer = this.#startClients();
    await until('the writer has begun', () => writer.ledger.length > 0);
    for (let step = 0; step < STEPS; step += 1) {
      await (this.#prng.next() < 0.4 ? this.#runTwo() : this.#run(this.#pick(COMMANDS)));
      await this.#checkSettings();
    }
    await writer.stop();
    const listed = await succeed(this.#home, 'list', 'once-', '-o', 'ndjson');
    const lost = writer.ledger.filter((key) => !listed.includes(`"${key}"`));
    expect(lost, this.#after('acknowledged writes are lost')).toEqual([]);
  }

  #startClients(): Writer {
    const find = () => loadState('default', this.#home.path);
    const observer = new Observer({ find, feed: new DashboardFeed(), rate: () => 0, lostIn: () => null, onLines: () => undefined });
    const ended = new AbortController();
    const observing = observer.run(ended.signal);
    const writer = new Writer(() => observer.leaderUrl, WRITES_PER_SECOND);
    onTestFinished(async () => {
      ended.abort();
      await Promise.all([observing, writer.stop()]);
    });
    return writer;
  }

  /** The second command starts with the first, or when that has ended or begun to measure. */
  async #runTwo(): Promise<void> {
    let hasEnded = false;
    const first = this.#run(this.#pick(['bench', 'bench', 'parity --wait'])).finally(() => {
      hasEnded = true;
    });
    const startsLater = this.#prng.next() < 0.7;
    const isDue = () => !startsLater || hasEnded || loadState('default', this.#home.path).run !== undefined;
    const second = until('the second command is due', isDue).then(() => this.#run(this.#pick(CONCURRENT), true));
    await Promise.allSettled([first, second]);
    await Promise.all([first, second]);
  }

  async #run(command: (typeof COMMANDS)[number], isBesideOther = false): Promise<unknown> {
    switch (command) {
      case 'bench':
        return this.#bench();
      case 'parity --wait':
        return this.#type('parity --wait 20s');
      case 'quorum': {
        const quorum = this.#pick(QUORUMS);
        if (await this.#change(`quorum ${quorum}`, isBesideOther)) this.#quorum = quorum;
        return;
      }
      case 'network': {
        const delay = this.#pick(DELAYS);
        if (await this.#change(`network --delay ${delay}`, isBesideOther)) this.#delay = delay;
        return;
      }
      case 'promote':
      case 'restart':
        return this.#type(`${command} ${this.#pick(NODES)}`);
      case 'down and up':
        await this.#type('down');
        return this.#type('up');
      default:
        return this.#type(command);
    }
  }

  /** Returns false if a benchmark had the cluster, so that the change was refused. */
  async #change(line: string, isBesideOther: boolean): Promise<boolean> {
    const { exitCode, stderr } = await this.#type(line, isBesideOther ? [0, 1] : [0]);
    if (exitCode === 1) expect(stderr, this.#after(`${line} fails`)).toContain('while a benchmark');
    return exitCode === 0;
  }

  async #bench(): Promise<void> {
    this.#runs += 1;
    const folder = join(this.#home.path, `run-${this.#runs}`);
    const quorums = this.#pick(['1', '3', '1,3', '1,2,3']);
    const delay = this.#pick(['', ` --delay ${this.#pick(DELAYS)}`]);
    const line = `bench --quorums ${quorums}${delay} --writes 40 --initial-warmup 20 --out run-${this.#runs} -o json`;
    const { exitCode, stdout, stderr } = await this.#type(line, [...MEASURED, 1]);
    expect(stdout, this.#after(stderr)).not.toBe('');
    const { results, cluster } = JSON.parse(stdout) as BenchResult;
    expect(results.map(({ row }) => row.replace('quorum=', '')).join(), this.#after(stderr)).toBe(quorums);
    // A promotion really fails the writes that are in flight.
    const wasPromoted = results.some(({ fails, caveats }) => fails > 0 && caveats.some(({ code }) => code === 'leader_changed'));
    if (!wasPromoted) expect(MEASURED, this.#after(stderr + JSON.stringify(results))).toContain(exitCode);
    const [shortest = 0, longest = 0] = cluster.delay.split('-').map(Number);
    for (const { row, settle_ms: settleMs, caveats } of results) {
      expect(settleMs, this.#after(`the followers of ${row} are never in sync`)).not.toBeNull();
      if (caveats.some(({ code }) => MARKS.includes(code))) continue;
      const writes = measuredWrites(folder, row);
      expect([...new Set(writes.map(({ need }) => `quorum=${need}`))], this.#after('a row shows another quorum')).toEqual([row]);
      const delays = writes.flatMap(({ followers }) => Object.values(followers));
      const outside = delays.filter(({ delayMs }) => delayMs < shortest || delayMs > longest);
      expect(outside.length, this.#after(`${row} shows other delays`)).toBe(0);
    }
  }

  async #checkSettings(): Promise<void> {
    const { write_quorum: quorum } = JSON.parse(await succeed(this.#home, 'quorum', '-o', 'json'));
    const { nodes } = JSON.parse(await succeed(this.#home, 'network', '-o', 'json')) as NetworkResponse;
    const delays = [...new Set(Object.values(nodes).map(({ delay }) => delay))];
    expect({ quorum, delays }, this.#after("the user's settings are gone")).toEqual({ quorum: this.#quorum, delays: [this.#delay] });
  }

  async #type(line: string, exitCodes: readonly (number | null)[] = [0]): Promise<Ran> {
    this.#typed.push(line);
    const ran = await this.#home.kvctl(line.split(' '));
    expect(exitCodes, `${this.#after(`${line} fails`)}\n${ran.stderr}${ran.stdout.slice(0, 1000)}`).toContain(ran.exitCode);
    return ran;
  }

  #after(finding: string): string {
    return `${finding}, after: ${this.#typed.join('; ')}`;
  }

  #pick<const Item>(items: readonly Item[]): Item {
    return items[Math.floor(this.#prng.next() * items.length)] as Item;
  }
}

/** Returns what the leader recorded about the writes that the client of a row has measured. */
function measuredWrites(folder: string, row: string): WriteTrace[] {
  const linesOf = (file: string) => readFileSync(join(folder, file), 'utf8').trim().split('\n');
  const samples = linesOf('samples.ndjson').map((line) => JSON.parse(line));
  const versions = samples.filter((sample) => sample.row === row).map(({ version }) => version);
  const trace = linesOf('trace.ndjson').map((line): WriteTrace => JSON.parse(line));
  return trace.filter(({ version }) => versions.includes(version));
}

test.for(SEEDS)('commands stay true while the cluster is in use, with seed %i', { timeout: 300_000 }, (seed) => new Session(seed).play());
