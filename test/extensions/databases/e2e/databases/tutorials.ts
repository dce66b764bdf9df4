/** Types the commands of a tutorial on a database with the default delays. After each, it asks for the status at once, and follows its advice. */
import { readFileSync } from 'node:fs';
import { expect } from 'vitest';
import type { EngineName } from '../../../../../src/store/api/store.ts';
import { traitsOf } from '../../../../../src/traits/traits.ts';
import { runHere, succeed } from '../../../../cli/here.ts';
import type { Home } from '../../../../cli/kvctl.ts';
import { freePorts } from '../../../../cluster/sandbox.ts';
import { homeOfTest } from '../../../../e2e/home-per-test.ts';

/** By page: what a reader may try before the cluster is removed, besides the faults in the page's tables. */
const EXPERIMENTS = {
  'first-cluster.md': ['network --delay 3000 --node n6', 'kill n6', 'restart n6', 'network --delay 0-1000'],
  'recovery.md': ['restart leader', 'put greeting again'],
};
export const TUTORIALS = Object.keys(EXPERIMENTS) as (keyof typeof EXPERIMENTS)[];
const REMEDY = /`kvctl ((?:restart|resume|heal|promote|quorum|up)\b[^`]*)`/g;

interface Step {
  readonly line: string;
  /** True if the page shows an error. */
  readonly mayFail?: boolean;
}

export async function followTutorial(engine: EngineName, page: (typeof TUTORIALS)[number]): Promise<void> {
  const [first, ...steps] = stepsOf(engine, page);
  expect([first?.line, steps.length > 8]).toEqual(['up', true]);
  const reader = new Reader(homeOfTest());
  await reader.type({ line: `up --engine ${engine} --port ${await freePorts(30)} --wait-timeout 100s` });
  expect(await reader.readAdvice()).toEqual([]);
  const followed = new Set<string>();
  for (const [index, step] of steps.entries()) {
    await reader.type(step);
    const isTypedLater = (line: string): boolean => steps.slice(index + 1).some((later) => later.line === line);
    for (const plan of await reader.readAdvice()) {
      if (plan.every(isTypedLater) || followed.has(`${plan}`)) continue;
      followed.add(`${plan}`);
      await reader.tryPlan(plan, step);
    }
  }
  await reader.type({ line: 'parity --wait 60s' });
  await reader.type({ line: 'down --purge' });
}

/** Returns the commands for the page's first cluster, without what docs/engines.md lists as not supported. */
function stepsOf(engine: EngineName, page: (typeof TUTORIALS)[number]): Step[] {
  const [text = ''] = readFileSync(new URL(`../../../../../docs/${page}`, import.meta.url), 'utf8').split(
    /## (?:Automatic failover|Follow a write)/,
  );
  const shown = [...text.matchAll(/^\$ kvctl (.*)\n(kvctl: )?/gm)].map(([, line = '', error]) => ({
    line: line.replace(/ --min-version \S+/, ''),
    mayFail: error !== undefined,
  }));
  const faults = [...text.matchAll(/\| `kvctl ([^`]*)` \| `kvctl ([^`]*)` \|/g)].flatMap(([, ...lines]) => lines);
  const { mostQuorum, onlyQuorum } = traitsOf(engine);
  const skipped = mostQuorum === null && onlyQuorum === null ? /^down/ : /^(?:down|quorum)/;
  return [...shown.filter(({ line }) => !skipped.test(line)), ...[...faults, ...EXPERIMENTS[page]].map((line) => ({ line }))];
}

class Reader {
  readonly #home: Home;
  #story = '';
  #isPartitioned = false;

  constructor(home: Home) {
    this.#home = home;
  }

  async type({ line, mayFail = false }: Step): Promise<string> {
    const { exitCode, stdout, stderr } = await runHere(this.#home, line.split(' '));
    this.#story += `$ kvctl ${line}\n${stderr}${stdout}`;
    if (/^(?:partition|heal)/.test(line)) this.#isPartitioned = line.startsWith('partition');
    if (!mayFail) expect(exitCode, this.#story).toBe(0);
    if (!this.#isPartitioned) expect(stdout + stderr, this.#story).not.toMatch(/kvctl heal|cut off/);
    return stdout;
  }

  /** Returns the alternatives that `status` offers. If it advises to wait, this waits. */
  async readAdvice(): Promise<string[][]> {
    const text = await this.type({ line: 'status' });
    expect(text, this.#story).not.toMatch(/--force|stuck/);
    if (!/stopped| down |paused|cut off/.test(text)) expect(text, this.#story).not.toMatch(/kvctl (?:quorum|promote|restart)/);
    const trouble = async (): Promise<unknown> => (await this.#status()).trouble;
    if (text.includes('ask again')) await expect.poll(trouble, { timeout: 60_000, message: this.#story }).toBeNull();
    const plans = text.split(/\n|, or /).map((plan) => [...plan.matchAll(REMEDY)].map(([, line = '']) => line));
    return plans.filter((plan) => plan.length > 0);
  }

  /** Expects that a write succeeds after the plan, and then brings the fault back. */
  async tryPlan(plan: readonly string[], fault: Step): Promise<void> {
    const { write_quorum: quorum } = await this.#status();
    for (const line of plan) await this.type({ line });
    await this.readAdvice();
    await this.type({ line: 'put probe 1 --timeout 60s' });
    if (plan[0]?.startsWith('quorum')) await this.type({ line: `quorum ${quorum}` });
    else await this.type(fault);
    await this.readAdvice();
  }

  async #status(): Promise<{ trouble: unknown; write_quorum: number }> {
    return JSON.parse(await succeed(this.#home, 'status', '-o', 'json'));
  }
}
