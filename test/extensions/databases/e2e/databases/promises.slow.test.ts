/**
 * Brings real clusters of every store into random states, and holds what kvctl promises against what then happens. Each seed asks for a
 * dry run and promotes, or follows one plan of `status`. Then it reads every acknowledged key.
 */
import { expect, test } from 'vitest';
import { decodePlans, type NextStep, type Plans } from '../../../../../src/lib/next-step.ts';
import { Prng } from '../../../../../src/lib/prng.ts';
import { ENGINES, type StoreName } from '../../../../../src/store/api/store.ts';
import { type RanHere, runHere } from '../../../../cli/here.ts';
import { freePorts, until } from '../../../../cluster/sandbox.ts';
import { homeOfTest } from '../../../../e2e/home-per-test.ts';
import { pick, takeSteps } from '../../../../support/follow-advice.ts';
import { requireEngine } from '../../../../support/require.ts';
import { selectedSeeds } from '../../../../support/seeds.ts';

const SEEDS = selectedSeeds([1, 2, 3, 4, 5, 6]);
/** Three quarters of the seeds use kvctl's store. */
const storeOf = (seed: number): StoreName => ENGINES[(seed - 1) % 16] ?? (seed % 3 === 0 ? 'memory' : 'sqlite');

class Round {
  readonly #home = homeOfTest();
  readonly #prng: Prng;
  readonly #store: StoreName;
  readonly #nodes: string[];
  readonly #story: string[] = [];
  readonly #acknowledged: string[] = [];
  /** The nodes that are killed or paused. */
  readonly #down = new Set<string>();

  constructor(prng: Prng, store: StoreName) {
    this.#prng = prng;
    this.#store = store;
    this.#nodes = Array.from({ length: this.#isDatabase ? 3 : pick(prng, [3, 4, 5, 5]) }, (_, index) => `n${index + 1}`);
  }

  get #isDatabase(): boolean {
    return this.#store !== 'sqlite' && this.#store !== 'memory';
  }

  /** Writes a key that only the quorum has, and then takes nodes away. */
  async breakCluster(): Promise<void> {
    const followers = this.#nodes.slice(1);
    const quorum = this.#store === 'etcd' ? 1 : pick(this.#prng, [0, 1, 1, this.#store === 'mariadb' ? 1 : 2]);
    const store = `${this.#isDatabase ? '--engine' : '--store'} ${this.#store}`;
    const size = `--followers ${followers.length} --quorum ${quorum}`;
    await this.#must(`up ${store} ${size} --delay 0 --port ${await freePorts(20)} --wait-timeout 100s`);
    await this.#write('everywhere');
    if (this.#store === 'etcd') return this.#breakOneMember();
    const lagging = followers.slice(quorum).filter(() => this.#prng.next() < 0.7);
    if (lagging.length > 0) await this.#must(`partition ${lagging}`);
    await this.#write('on-the-quorum');
    const faults = this.#nodes.filter((id) => this.#prng.next() < (id === 'n1' ? 0.8 : 0.3)).map((id) => [this.#drawFault(), id] as const);
    // The lagging nodes must not get the key from a leader that is about to be killed.
    for (const [fault, id] of faults) if (fault === 'kill') await this.#inject(fault, id);
    if (this.#prng.next() < 0.8) await this.#must('heal');
    for (const [fault, id] of faults) if (fault === 'partition') await this.#inject(fault, id);
    for (const [fault, id] of faults) if (fault === 'pause') await this.#inject(fault, id);
  }

  /** Promotes a node while the faults last, so that others miss the promotion, and then takes more nodes away. */
  async replaceLeader(): Promise<void> {
    const running = this.#nodes.slice(1).filter((id) => !this.#down.has(id));
    if (running.length === 0 || this.#store === 'etcd') return;
    const { forced } = verdictOf(await this.#type(`promote ${pick(this.#prng, running)} --force -o json`));
    if (forced) this.#acknowledged.length = 0;
    for (const id of running) if (this.#prng.next() < 0.4) await this.#inject(pick(this.#prng, ['kill', 'pause']), id);
  }

  async promote(): Promise<void> {
    const candidates = this.#nodes.filter((id) => !this.#down.has(id));
    if (candidates.length === 0) return this.followAdvice();
    const node = pick(this.#prng, candidates);
    const force = pick(this.#prng, ['', '', ' --force', ' --force', ' --force --gather none']);
    const quorum = pick(this.#prng, ['', '', '', ' --quorum 1', ' --quorum 2']);
    const line = `promote ${node}${force}${quorum} -o json`;
    const predicted = verdictOf(await this.#type(`${line} --dry-run`));
    const actual = verdictOf(await this.#type(line));
    expect(predicted, this.#told('the dry run has another verdict')).toEqual(actual);
    if (actual.forced === false) await this.#expectAllKeys(` --node ${node}`);
  }

  async followAdvice(): Promise<void> {
    let plans: Plans = [];
    await until('status advises more than waiting', async () => {
      const { trouble, nodes } = await this.#status();
      const isStopped = nodes.every(({ state }: { state: string }) => state === 'stopped');
      plans = isStopped ? [[{ kind: 'restart', nodes: [] }]] : decodePlans(trouble?.next ?? []);
      return !plans.flat().some(({ kind }) => kind === 'wait' || kind === 'status');
    });
    const steps = plans.length === 0 ? [] : pick(this.#prng, plans);
    this.#story.push(`advised: ${JSON.stringify(plans)}`);
    await takeSteps(
      steps,
      (line) => this.#type(line),
      () => this.#told('a command fails'),
    );
    await expect.poll(async () => (await this.#status()).trouble, { message: this.#told('the advice is not enough') }).toBeNull();
    await this.#write('afterwards');
    const isMemoryGone = this.#store === 'memory' && steps.some((step) => step.kind === 'restart' && step.nodes.length === 0);
    if (!steps.some(announcesLoss) && !isMemoryGone) await this.#expectAllKeys('');
  }

  /** After a second fault, the elections of etcd could change the state at any time. */
  async #breakOneMember(): Promise<void> {
    const id = pick(this.#prng, this.#nodes);
    const fault = this.#drawFault();
    await this.#inject(fault, id);
    // A partition of the leader cuts the links of all members, so none is elected.
    if (fault === 'partition' && id === 'n1') return;
    await until('another member leads', async () => ![null, id].includes((await this.#status()).leader));
  }

  #drawFault(): string {
    return pick(this.#prng, ['kill', 'kill', 'pause', 'partition']);
  }

  async #inject(fault: string, id: string): Promise<void> {
    // A replica of Redis acknowledges from memory.
    await this.#must(`${fault} ${id}${fault === 'kill' && this.#store === 'redis' ? ' --signal TERM' : ''}`);
    if (fault !== 'partition') this.#down.add(id);
  }

  async #write(key: string): Promise<void> {
    await this.#must(`put ${key} 1 --timeout 60s`);
    this.#acknowledged.push(key);
  }

  async #expectAllKeys(options: string): Promise<void> {
    for (const key of this.#acknowledged)
      expect((await this.#type(`get ${key}${options}`)).stdout, this.#told(`${key} is lost`)).toBe('1\n');
  }

  async #status() {
    return JSON.parse((await runHere(this.#home, ['status', '-o', 'json'])).stdout);
  }

  async #must(line: string): Promise<void> {
    expect((await this.#type(line)).exitCode, this.#told('a command fails')).toBe(0);
  }

  async #type(line: string): Promise<RanHere> {
    const ran = await runHere(this.#home, line.split(' '));
    this.#story.push(`$ kvctl ${line}${ran.exitCode === 0 ? '' : `\n${ran.stderr}`}`);
    return ran;
  }

  #told(finding: string): string {
    return [finding, ...this.#story, ''].join('\n');
  }
}

function verdictOf({ exitCode, stdout }: RanHere): { exitCode: number | null; forced?: boolean; quorum?: number } {
  if (exitCode !== 0) return { exitCode };
  const { forced, write_quorum: quorum } = JSON.parse(stdout);
  return { exitCode, forced, quorum };
}

function announcesLoss(step: NextStep): boolean {
  return step.kind === 'renew' || step.kind === 'refill' || (step.kind === 'promote' && step.isForced === true);
}

const rounds = SEEDS.map((seed) => ({ seed, store: storeOf(seed), promise: pick(new Prng(seed).fork('promise'), ['dry run', 'advice']) }));

test.for(rounds)('seed $seed: on $store, the $promise comes true', { timeout: 300_000 }, async ({ seed, store, promise }, context) => {
  if (store !== 'sqlite' && store !== 'memory') requireEngine(context, store);
  const round = new Round(new Prng(seed), store);
  await round.breakCluster();
  if (new Prng(seed).fork('replacement').next() < 0.5) await round.replaceLeader();
  await (promise === 'advice' ? round.followAdvice() : round.promote());
});
