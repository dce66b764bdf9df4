/**
 * Names a case on real processes for each command, each kind of step and each action, and finds those that are gone or have become slow.
 * The short set of .ci/run leaves out the slow files, so a feature that only they test could break unnoticed.
 */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { packageRoot } from '#entry';
import type { Step } from '../../src/bench/plan/plan.ts';
import type { Action } from '../../src/cluster/model/action.ts';
import { COMMANDS } from '../../src/commands.ts';
import { textOf } from './project-files.ts';

/** A file below test/, and a text by which the case is found in it. */
type Case = readonly [file: string, text: string];

const inFile = (file: string, texts: Readonly<Record<string, string>>): Record<string, Case> =>
  Object.fromEntries(Object.entries(texts).map(([name, text]) => [name, [file, text]]));
const inGolden = (file: string, ...names: readonly string[]): Record<string, Case> =>
  inFile(`cli/golden/${file}`, Object.fromEntries(names.map((name) => [name, `\nkvctl ${name}`])));

/** The commands of the last group use no cluster, so their cases have only real files. */
const OF_COMMANDS: Readonly<Record<string, Case>> = {
  ...inGolden('cluster/up.txt', 'up', 'ls', 'status'),
  ...inGolden('cluster/data.txt', 'put', 'get', 'del', 'list', 'network', 'logs'),
  ...inGolden('cluster-faults/faults.txt', 'kill', 'restart', 'pause', 'resume', 'partition', 'heal', 'quorum'),
  ...inGolden('cluster-faults/promote-and-down.txt', 'promote', 'down'),
  ...inFile('cli/scenario.integration.test.ts', { run: "['run', file", report: "['report', folder" }),
  ...inFile('e2e/processes/accidents.test.ts', { bench: "kvctl('bench ", doctor: "'doctor'" }),
  parity: ['e2e/processes/released.test.ts', 'parity'],
  compare: ['cli/scenario-losses.integration.test.ts', "'compare'"],
  token: ['cli/select-cluster.integration.test.ts', "['token', "],
  chaos: ['e2e/processes/chaos.test.ts', "['chaos', "],
  exec: ['e2e/processes/exec.test.ts', "['exec', "],
  env: ['extensions/databases/e2e/databases/contract/cluster.ts', "must('env'"],
  check: ['extensions/programs/e2e/containers/check.test.ts', "['check', "],
  dashboard: ['extensions/pages/dashboard/dashboard.integration.test.ts', "['dashboard', "],

  playground: ['extensions/pages/e2e/browser/playground.test.ts', "['playground', "],
  scenarios: ['cli/files.integration.test.ts', "['scenarios']"],
  'check-history': ['cli/check-history.integration.test.ts', "'check-history'"],
  completion: ['cli/completion.integration.test.ts', "'completion'"],
};

const inScenario = (text: string): Case => ['cli/scenario.integration.test.ts', text];
const inInjector = (kind: string): Case => ['cluster/faults/golden/injector/actions.txt', `{ kind: ${kind},`];

const OF_STEPS_AND_ACTIONS: Readonly<Record<Step['kind'] | Action['kind'], Case>> = {
  measure: inScenario('load: {'),
  'stale-reads': inScenario('stale-reads: {'),
  put: inScenario("'put: {"),
  get: inScenario("'get: {"),
  del: inScenario("'del: {"),
  wait: inScenario("'wait: "),
  parity: inScenario("'parity: "),
  quorum: inScenario("'quorum: "),
  network: inScenario("'network: "),
  kill: inScenario("'kill: "),
  restart: inScenario("'restart: "),
  promote: inScenario("'promote: "),
  pause: inScenario("'pause: "),
  resume: inScenario("'resume: "),
  partition: inScenario("'partition: "),
  heal: inScenario("'heal: "),
  'slow-disk': inScenario("'slow-disk: "),
  'mend-disk': inScenario("'mend-disk: "),
  'one-way': inInjector('one-way'),
  disk: inInjector('disk'),
  clock: inInjector('clock'),
  cluster: ['cli/scenario-losses.integration.test.ts', 'sweep: { followers:'],
  undo: ['e2e/processes/after.test.ts', 'expectSafeQuorum('],
  durability: ['e2e/processes/durability.test.ts', "'--durability'"],
  chaos: ['e2e/processes/chaos.test.ts', "['chaos', "],
};

export function missingRealCases(): string[] {
  const cases = [
    ...Object.keys(COMMANDS).map((name) => [`the command ${name}`, OF_COMMANDS[name]] as const),
    ...Object.entries(OF_STEPS_AND_ACTIONS).map(([kind, found]) => [`the step or action ${kind}`, found] as const),
  ];
  const missing = cases.filter(([, found]) => found === undefined || !runsWithEveryChange(found));
  return missing.map(([subject]) => `scripts/lint/real-cases.ts: ${subject} needs a case on real processes outside the slow files`);
}

function runsWithEveryChange([file, text]: Case): boolean {
  const path = `test/${file}`;
  return !file.includes('.slow.') && existsSync(join(packageRoot, path)) && textOf(path).includes(text);
}
