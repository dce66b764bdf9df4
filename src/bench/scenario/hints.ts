/** The hints in the errors of a scenario file: the field that a wrong name probably means, and an example of a valid value. */
import type { STEP_KINDS } from './schema.ts';

/** For each field, its names in k6, Docker Compose, the lab assignments, the HTTP API and the command line. */
const OTHER_NAMES: Readonly<Record<string, readonly string[]>> = {
  concurrency: ['vus', 'clients', 'threads', 'workers'],
  writes: ['iterations', 'requests', 'count'],
  expect: ['thresholds', 'expectations', 'assert', 'checks'],
  followers: ['replicas', 'nodes'],
  quorum: ['write_quorum'],
  delay: ['latency', 'min_delay', 'max_delay', 'min_delay_ms', 'max_delay_ms'],
  store: ['engine'],
  settings: ['set'],
  name: ['title'],
  wait: ['sleep'],
  kill: ['stop', 'crash', 'down'],
  restart: ['start', 'up'],
  resume: ['unpause'],
  put: ['write', 'set'],
  get: ['read'],
  del: ['delete'],
  load: ['bench', 'workload'],
  network: ['delay', 'loss'],
  within: ['wait', 'timeout'],
  at: ['after'],
};

/** Returns the allowed field that a wrong name stands for; null if there is none. */
export function meantField(given: string, allowed: readonly string[]): string | null {
  // Ignores case, separators and a plural, so that `Write-Quorums` is found as `write_quorum`.
  const stemOf = (name: string): string => name.toLowerCase().replace(/[-_ ]|s$/g, '');
  const isGiven = (name: string): boolean => stemOf(name) === stemOf(given);
  return allowed.find(isGiven) ?? allowed.find((field) => OTHER_NAMES[field]?.some(isGiven)) ?? null;
}

const STEP_EXAMPLES: Readonly<Record<(typeof STEP_KINDS)[number], string>> = {
  load: '{ writes: 100 }',
  sweep: '{ quorum: 1-3 }',
  'stale-reads': '{ writes: 50, quorum: 1-3 }',
  parity: '{ within: 10s }',
  put: '{ key: a, value: 1 }',
  get: '{ key: a, expect: { value: 1 } }',
  del: '{ key: a }',
  wait: '1s',
  quorum: '2',
  network: '{ delay: 0-200 }',
  kill: '[n2, n3]',
  pause: 'n2',
  resume: 'n2',
  promote: 'n2',
  restart: '[n2, n3]',
  partition: 'n2',
  heal: 'all',
  'slow-disk': '{ nodes: n2, by: 50ms }',
  'mend-disk': 'n2',
};

/** By path, with `*` for the index of a step. */
const EXAMPLES: ReadonlyMap<string, string> = new Map([
  ['name', 'my-experiment'],
  ['cluster', '{ followers: 3, quorum: 2, delay: 0-200 }'],
  ['cluster.delay', '0-200'],
  ['steps', '[{ load: { writes: 100 } }]'],
  ['expect', '{ all: [failed==0, "p(95)<500"] }'],
  ['steps.*.during', '[{ at: 1s, kill: n2 }]'],
  ['steps.*.after', '[{ kill: n1 }, { promote: n2 }]'],
  ['steps.*.get.expect', '{ value: 1 }'],
  ['steps.*.put.expect', '{ error: quorum_not_met }'],
  ['steps.*.del.expect', '{ error: quorum_not_met }'],
  ...Object.entries(STEP_EXAMPLES).map(([kind, example]) => [`steps.*.${kind}`, example] as const),
]);

/** Returns the end of a message that shows the field with a valid value; empty if there is no example. */
export function exampleAt(path: readonly (string | number)[]): string {
  const pattern = path.map((member) => (typeof member === 'number' ? '*' : member)).join('.');
  if (path.length === 2 && path[0] === 'expect') return '; for example `all: [failed==0]`';
  // An entry of `during` or `after` has the same example as a step of that kind.
  const example = EXAMPLES.get(pattern.replace(/(during|after)\.\*\./, ''));
  return example === undefined ? '' : `; for example \`${path.at(-1)}: ${example}\``;
}

/** Shows the places of an action that was written beside or within a load. */
export function duringHint(action: string): string {
  const entry = `{ at: 1s, ${action}: ${EXAMPLES.get(`steps.*.${action}`)} }`;
  return `to do this while the load runs, write \`during: [${entry}]\` beside \`load\`; to do it afterwards, put it into \`after\`, or make it a step of its own`;
}
