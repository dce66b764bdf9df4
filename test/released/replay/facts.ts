/**
 * Reduces what a step did to facts: lines of text on which a program may rely. No fact depends on wording, on chance or on the speed
 * of the machine, except where `isMeasured` says so.
 */
import { parse } from 'csv-parse/sync';
import type { RunResult } from '../../../src/bench/analysis/schemas/result-schema.ts';
import { parseJson } from '../../../src/lib/text.ts';
import type { Answer } from '../../support/raw-http.ts';
import { type Case, type ParsedStep, parseStep } from './cases.ts';
import { columnsOf, documentsIn, figuresOf, isObject, shapeOf, show, valuesOf } from './documents.ts';
import { factsOfPlan, factsOfSteps, isOfUser } from './plans.ts';
import type { Outcome } from './program.ts';
import type { Observation } from './session.ts';

/** The members whose values are compared. */
const STABLE =
  /\.(?:key|value|existed|committed|count|required|write_quorum|previous|quorum_met|next|error|definite|verdict|ops|delay|loss)$/;
const STABLE_IF_MEASURED = / \.(?:write_quorum|error|kind|scenario)$|\.workload\.\w+$|\.sweep\.(?:parameter|values)$/;

/** The members whose existence or type depends on the moment, or on the speed of the machine. */
const OCCASIONAL = [
  ...['connecting_ms', 'is_behind', 'is_blocked', 'fastest_commit_ms', 'pending_version', 'waiting_finding', 'unverified_keys'],
  ...['still_ms', 'is_inconclusive', 'is_settle_bound', 'errors', 'reordering', 'cut_off', 'got', 'caveats', 'findings', 'notices'],
  ...['is_ramp_down', 'is_unreliable', 'batch_ci95_ms', 'timed_out', 'log_positions'],
];
const OF_OCCASIONAL = new RegExp(`\\.(?:${OCCASIONAL.join('|')})\\b`);
/** In the APIs of the lab assignments, an error is a sentence instead of a code. */
const WORDED_ERROR = /\.error = "\S* /;

/** The other members of a log follow from the lines that happen to be in it. */
const OF_EVERY_LOG_LINE = /\[\]\.(?:level|time|node|msg): /;

const MET_ON_ANY_MACHINE = ['lost==0', 'parity==match', 'failed==0'];
const OF_SLOW_MACHINES = ['unreliable_mean', 'slow_machine', 'missed_threshold', 'unchecked'];
const OF_SPEED = /\b(?:p|mean|avg|med|min|max|floor|rate|gap|settle|share|distance|level|failed_max|(?:overhead|replication)\w*)\b/;
const RUNS = ['bench', 'run', 'chaos'];
const INVALID_EXIT_CODES = [2, 104];
const INVALID_STATUSES = [400, 405, 413, 415, 431];

const isRun = ({ words }: ParsedStep): boolean => RUNS.includes(words[0] ?? '') && !words.includes('--dry-run');

/** Returns true if the step shows measurements or a passing state. compare.ts names the members that may then be null or empty. */
export function isMeasured(step: ParsedStep): boolean {
  const [command = '', path = ''] = step.words;
  if (step.verb !== 'kvctl') return /^\/(?:status|admin\/trace|admin\/replica-status)\b/.test(path);
  return isRun(step) || ['status', 'parity', 'check', 'env'].includes(command);
}

export function factsOfCase({ steps }: Case, observations: readonly Observation[]): string[][] {
  return steps.map(({ text }, index) => {
    const facts = factsOfStep(parseStep(text), observations[index] ?? {});
    return [...new Set(facts)].filter((fact) => !OF_OCCASIONAL.test(fact) && !WORDED_ERROR.test(fact));
  });
}

function factsOfStep(step: ParsedStep, { outcome, responses, files = {}, scenario, stored }: Observation): string[] {
  const ofKeys = stored === undefined ? [] : [`stored = ${show(stored)}`];
  if (responses !== undefined) {
    const status = `status ${responses.map((response) => response.status).join(', ') || 'none'}`;
    if (!step.isGuard && responses.every(isInvalid)) return [`refused with ${status}`];
    return [status, ...responses.flatMap((response) => factsOfResponse(step, response)), ...ofKeys];
  }
  if (outcome === undefined) return factsOfSteps(scenario?.steps ?? []);
  if (!step.isGuard && INVALID_EXIT_CODES.includes(outcome.exitCode ?? 0)) return [`refused with exit ${outcome.exitCode}`];
  const ofFiles = Object.entries(files).flatMap(([path, text]) => namesOf(step, path).flatMap((name) => factsOfFile(name, text)));
  const ofOutput = factsOfOutput(step, outcome.stdout).filter((fact) => step.words[0] !== 'logs' || OF_EVERY_LOG_LINE.test(fact));
  const facts = [exitOf(step, outcome), ...ofOutput, ...figuresOfSavedRun(step, outcome.stdout), ...ofFiles, ...ofKeys];
  // Only the last leader of a load has a trace, and it may have taken over after the last write.
  return hasNewLeader(outcome.stdout) ? facts.filter((fact) => !/trace\.ndjson|\.waited_for/.test(fact)) : facts;
}

/** `report` and `compare` compute from saved data, so every number is a fact. */
function figuresOfSavedRun({ words }: ParsedStep, stdout: string): string[] {
  if (words[0] !== 'report' && words[0] !== 'compare') return [];
  const document: unknown = words.includes('csv') ? parse(stdout, { columns: true, cast: true }) : parseJson(stdout);
  return figuresOf(document, 'figures ');
}

function hasNewLeader(stdout: string): boolean {
  const { sweeps = [] } = (parseJson(stdout) ?? {}) as Partial<RunResult>;
  return sweeps.some(({ results }) => results.some(({ leaders = [] }) => leaders.length > 1));
}

function isInvalid({ status, text }: Answer): boolean {
  return INVALID_STATUSES.includes(status) || (status === 404 && text.includes('"not_found"'));
}

function exitOf(step: ParsedStep, { exitCode, stdout }: Outcome): string {
  // A busy machine makes a run inconclusive, or lets it miss a threshold.
  const dependsOnSpeed = isRun(step) && !step.isStrict && !failsOnAnyMachine(stdout) && [0, 5, 99].includes(exitCode ?? 1);
  return dependsOnSpeed ? 'exit 0, 5 or 99' : `exit ${exitCode}`;
}

function failsOnAnyMachine(stdout: string): boolean {
  const { findings = [], expectations = [] } = (parseJson(stdout) ?? {}) as Partial<RunResult>;
  if (findings.some(({ kind, accepted_by: rule }) => rule === undefined && !OF_SLOW_MACHINES.includes(kind))) return true;
  return expectations.some(({ threshold, is_met: isMet }) => !isMet && !OF_SPEED.test(threshold));
}

function factsOfResponse(step: ParsedStep, { headers, text }: Answer): string[] {
  const [type = 'none'] = headers['content-type']?.split(';') ?? [];
  const names = Object.keys(headers).filter((name) => !/^(?:date|connection|keep-alive|transfer-encoding|content-.*)$/.test(name));
  const metrics = text.match(/(?<=^# TYPE )(?!process_|nodejs_).*/gm) ?? [];
  const ofBody = type.endsWith('ndjson') ? factsOfDump(text) : factsOfJson(step, parseJson(text), 'body ');
  return [
    `header content-type: ${type}`,
    ...names.map((name) => `header ${name}`),
    ...metrics.map((metric) => `metric ${metric}`),
    ...finiteGaugesIn(text).map((name) => `metric ${name} is finite`),
    ...ofBody,
  ];
}

/** Returns the gauges of kvctl whose values are all numbers. An alert does not fire on NaN. */
function finiteGaugesIn(text: string): string[] {
  const gauges = text.match(/(?<=^# TYPE )kvctl_\w+(?= gauge$)/gm) ?? [];
  return gauges.filter((name) => {
    const samples = text.split('\n').filter((line) => line.split(/[ {]/)[0] === name);
    const values = samples.map((line) => Number(line.split(' ').at(-1)));
    return values.length > 0 && values.every(Number.isFinite);
  });
}

/** Redis dumps its keys in any order, and the deleted keys include those of earlier cases. */
function factsOfDump(text: string): string[] {
  const lines = documentsIn(text).filter(isObject);
  const [header, ...rows] = lines;
  const entries = rows.filter((row) => 'value' in row).map(({ key, value }) => [key, value]);
  return [
    ...shapeOf(lines, 'body '),
    ...valuesOf(header, 'body [0]', STABLE),
    `body entries = ${show(entries.sort())}`,
    `body has deleted keys = ${rows.length > entries.length}`,
  ];
}

function factsOfOutput(step: ParsedStep, stdout: string): string[] {
  const { words } = step;
  const [command, argument = ''] = words;
  const format = words.includes('-o') ? words[words.indexOf('-o') + 1] : undefined;
  if (format === 'csv') return columnsOf(stdout, 'stdout');
  if (format === 'ndjson') return factsOfJson(step, documentsIn(stdout), 'stdout ');
  if (format === undefined && command === 'get') return [`stdout = ${show(stdout)}`];
  if (format === undefined && command === 'env') return (stdout.match(/\b[A-Z_]{1,40}(?==)/g) ?? []).map((name) => `stdout sets ${name}`);
  const document = parseJson(stdout);
  if (!isObject(document)) return [];
  if (!words.includes('--dry-run') || command === 'promote') return factsOfJson(step, document, 'stdout ');
  // The figures of an included scenario may be tuned.
  const isIncluded = command === 'run' && !argument.endsWith('.yaml');
  return [...shapeOf(document, 'stdout '), ...(isIncluded ? [] : factsOfPlan(document))];
}

function factsOfJson(step: ParsedStep, document: unknown, source: string): string[] {
  if (document === undefined) return [];
  const shape = shapeOf(document, source);
  if (isMeasured(step)) return [...shape, ...valuesOf(document, source, STABLE_IF_MEASURED), ...factsOfRun(document)];
  const values = valuesOf(document, source, STABLE);
  // A follower learns only from a later message that a write is committed.
  const mayAskFollower = step.words.includes('--node') || step.words[0] === 'n2';
  return [...shape, ...values.filter((fact) => !mayAskFollower || !fact.includes('.committed = '))];
}

function factsOfRun(document: unknown): string[] {
  const { steps = [], expectations = [] } = document as Partial<RunResult>;
  const done = steps.filter((step) => step.status === 'done' && isOfUser(step));
  const met = expectations.filter(({ threshold, is_met }) => is_met && MET_ON_ANY_MACHINE.includes(threshold));
  return [...done.map(({ step }) => `completes ${show(step)}`), ...met.map(({ step, threshold }) => `meets ${show(step)} ${threshold}`)];
}

/** Returns the name of a file without what differs between runs, or none if only some runs write the file. */
function namesOf(step: ParsedStep, path: string): string[] {
  const name = path.replace(/\d{8}T\d{6}Z/, 'TIME').replace(/(?<=^runs\/latest)\/.*/, '');
  if (!isRun(step)) return [name];
  // The measurements decide whether messages were reordered, and which figure a report compares.
  return name.includes('reordering.') ? [] : [name.replace(/\/(?:lost|outage|throughput|latency)-by-/, '/FIGURE-by-')];
}

function factsOfFile(name: string, text: string): string[] {
  const exists = `file ${name}`;
  // spec.json is only for kvctl, and the members of a chart are its layout.
  if (/\/spec\.json$|\.vl\.json$/.test(name)) return [exists];
  if (name.endsWith('.csv')) return [exists, ...columnsOf(text, name)];
  if (name.endsWith('.ndjson')) return [exists, ...shapeOf(documentsIn(text), `${name} `)];
  return name.endsWith('.json') ? [exists, ...shapeOf(parseJson(text), `${name} `)] : [exists];
}
