/** Runs the cases of one file with one kvctl. Each case begins with an empty directory, and without keys. */
import { execFileSync } from 'node:child_process';
import { cpSync, existsSync, mkdtempSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { parse } from 'yaml';
import { listNames, loadState } from '../../../src/cluster/state/state-file.ts';
import { Home } from '../../cli/kvctl.ts';
import { freePorts } from '../../cluster/sandbox.ts';
import { expand } from '../../support/datadriven/masks.ts';
import type { Answer } from '../../support/raw-http.ts';
import { type Case, type CaseFile, parseStep, TESTDATA } from './cases.ts';
import type { Line } from './paragraphs.ts';
import { type Outcome, Program } from './program.ts';
import { deleteKeys, request, sendBytes, storedEntries } from './requests.ts';

/** What a step did. It is empty for a step that only prepares others. */
export interface Observation {
  readonly outcome?: Outcome;
  readonly responses?: readonly Answer[];
  /** The files that a command created, with the text of those that programs read. */
  readonly files?: Readonly<Record<string, string>>;
  readonly scenario?: { readonly steps: readonly unknown[] } | null;
  /** The keys and values of the shared cluster after the step. */
  readonly stored?: readonly (readonly [string, unknown])[];
}

const PORTS = 24;

export async function* runCases(root: string, file: CaseFile, cases: readonly Case[]): AsyncGenerator<[Case, Observation[]]> {
  if (cases.length === 0) return;
  using home = new Home();
  using program = new Program(root);
  await using session = new Session(file, program, home, await freePorts(PORTS));
  await session.start();
  for (const each of cases) {
    const observations = await session.run(each).catch((cause: unknown) => {
      throw new Error(`the case at ${each.source} could not run`, { cause });
    });
    yield [each, observations];
  }
}

class Session implements AsyncDisposable {
  readonly #file: CaseFile;
  readonly #program: Program;
  readonly #home: Home;
  readonly #port: number;
  readonly #names: Record<string, string>;
  #cwd: string;

  constructor(file: CaseFile, program: Program, home: Home, port: number) {
    this.#file = file;
    this.#program = program;
    this.#home = home;
    this.#port = port;
    this.#cwd = home.path;
    this.#names = { $PORT: `${port}`, $N1: `http://127.0.0.1:${port}`, $N2: `http://127.0.0.1:${port + 1}` };
  }

  async start(): Promise<void> {
    const { cluster, engine } = this.#file;
    if (cluster === null) return;
    await this.#succeed('up', ...cluster, '--port', `${this.#port}`, '--wait-timeout', '120s');
    this.#names['$TOKEN'] = loadState('default', this.#home.path).token;
    if (engine !== null) this.#names['$DATABASE'] = /\bDATABASE_URL='?([^'\s]+)/.exec(await this.#succeed('env'))?.[1] ?? '';
  }

  async run({ steps }: Case): Promise<Observation[]> {
    const hasCluster = this.#file.cluster !== null;
    this.#cwd = mkdtempSync(join(this.#home.path, 'case-'));
    for (const step of this.#file.beforeEach) {
      const { outcome, responses } = await this.#observe(step);
      const hasFailed = outcome?.exitCode || responses?.some(({ status }) => status >= 300);
      if (hasFailed) throw new Error(`${step.text} failed: ${JSON.stringify(outcome ?? responses)}`);
    }
    const observations: Observation[] = [];
    for (const step of steps) {
      const observed = await this.#observe(step);
      observations.push(hasCluster ? { ...observed, stored: await storedEntries(this.#port) } : observed);
    }
    await (hasCluster ? deleteKeys(this.#port) : this.#removeClusters());
    return observations;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#removeClusters();
  }

  async #observe(step: Line): Promise<Observation> {
    const parsed = parseStep(step.text);
    const words = parsed.words.map((word) => this.#expand(word));
    const body = this.#expand(step.body.join('\n'));
    const [first = '', second = '', encoding = 'utf8'] = words;
    switch (parsed.verb) {
      case 'kvctl':
        return this.#observeCommand(words, parsed.variables);
      case 'send':
        return { responses: await sendBytes(this.#port, Number(first), body) };
      case 'included-scenario': {
        const path = join(this.#program.root, 'scenarios', `${first}.yaml`);
        return { scenario: existsSync(path) ? parse(readFileSync(path, 'utf8')) : null };
      }
      case 'file':
        writeFileSync(join(this.#cwd, first), body === '' ? second : `${body}\n`, encoding as BufferEncoding);
        return {};
      case 'copy':
        cpSync(join(TESTDATA, first), join(this.#cwd, second), { recursive: true });
        return {};
      case 'redis-cli':
        execFileSync('redis-cli', ['-e', '-u', this.#expand('$DATABASE'), ...words], { stdio: 'pipe' });
        return {};
      default:
        return { responses: [await request(this.#port, parsed.verb, words, body, this.#names['$TOKEN'])] };
    }
  }

  async #observeCommand(words: readonly string[], variables: Readonly<Record<string, string>>): Promise<Observation> {
    const before = filesIn(this.#cwd);
    const expanded = Object.entries(variables).map(([name, value]) => [name, this.#expand(value)]);
    const outcome = await this.#kvctl(words, Object.fromEntries(expanded));
    const textOf = (path: string): string => (/\.(?:json|ndjson|csv)$/.test(path) ? readFileSync(join(this.#cwd, path), 'utf8') : '');
    const created = [...filesIn(this.#cwd).difference(before)];
    return { outcome, files: Object.fromEntries(created.map((path) => [path, textOf(path)])) };
  }

  #kvctl(words: readonly string[], { STDIN = '', ...variables }: Readonly<Record<string, string>> = {}): Promise<Outcome> {
    const env = this.#home.env({ KVCTL_WARM_UP_WRITES: '20', BROWSER: 'true', ...variables });
    return this.#program.run({ words, cwd: this.#cwd, env, stdin: STDIN });
  }

  async #succeed(...words: string[]): Promise<string> {
    const { exitCode, stdout, stderr } = await this.#kvctl(words);
    if (exitCode !== 0) throw new Error(`kvctl ${words.join(' ')} exited with ${exitCode}: ${stderr}`);
    return stdout;
  }

  async #removeClusters(): Promise<void> {
    // The first releases lack `down --all`.
    for (const name of listNames(this.#home.path)) await this.#succeed('down', '--purge', '-n', name);
  }

  #expand(text: string): string {
    return expand(text, this.#names);
  }
}

function filesIn(directory: string): Set<string> {
  const files = readdirSync(directory, { recursive: true, withFileTypes: true }).filter((entry) => !entry.isDirectory());
  return new Set(files.map(({ parentPath, name }) => relative(directory, join(parentPath, name))));
}
