/**
 * Defines what a scenario file may contain, as zod schemas. The checks, the JSON Schema for editors (scenarios/scenario.schema.json) and
 * the types that the planner reads all come from here.
 *
 * Unknown members are refused everywhere: a misspelt one that is ignored would run another experiment than the file seems to describe.
 */
import { z } from 'zod';
import { type Action, type MarkKind, TRAITS } from '../../cluster/model/action.ts';
import { SETTINGS } from '../../cluster/spec/spec.ts';
import { parseDelays } from '../../lib/delay-plan.ts';
import { DELAY_KINDS, meanOf, parseDistribution } from '../../lib/distribution.ts';
import { API_ERRORS } from '../../lib/errors.ts';
import { list } from '../../lib/text.ts';
import { parseDuration } from '../../lib/units.ts';
import { MAX_KEY_BYTES } from '../../store/api/key.ts';
import { ENGINES, STORES } from '../../store/api/store.ts';
import { EXECUTORS, MAX_CLOSED_LOOP_REQUESTS, MAX_RATE, MAX_VALUE_BYTES } from '../plan/load.ts';

const NAME = /^[a-z0-9][a-z0-9-]{0,39}$/;
/** Far more steps than a scenario needs, but few enough to plan them quickly. */
const MAX_STEPS = 1_000;
const MAX_ENTRIES = 100;
/** The largest number of requests in a row, each of which needs memory for its sample, and also of keys. */
export const MAX_REQUESTS = 1_000_000;
/** The longest duration. JavaScript's timers cannot handle more than 24 days. */
const MAX_DURATION_MS = 24 * 3_600_000;

const name = z
  .string()
  .regex(NAME, {
    error: ({ input }) => `expected 1 to 40 of a-z, 0-9 and "-", beginning with a letter or digit${likeName(`${input}`)}`,
  })
  .describe('By this name results, errors and expectations speak of it.');

const MAX_TITLE = 80;
/** No characters that move the cursor or change the direction of a line. */
const VISIBLE = /^[^\p{Cc}\u2028-\u202e\u2066-\u2069]*$/u;
const title = z
  .string()
  .trim()
  .min(1)
  .max(MAX_TITLE)
  .regex(VISIBLE, 'expected a text without control characters')
  .describe('Any text, like Lab 4. Reports begin with it, and the directory of the run is named after it.');

const A_DURATION = 'expected a duration with its unit, like 500ms, 30s, 2m or 1h, of at most 24h';
const duration = z
  .string(A_DURATION)
  .regex(/^(\d+(\.\d+)?\s?(h|min|m|s|ms)\s?)+$/, { message: A_DURATION, abort: true })
  .refine((text) => {
    const parsed = parseDuration(text);
    return parsed.ok && parsed.value <= MAX_DURATION_MS;
  }, A_DURATION)
  .describe('With its unit: 500ms, 30s, 2m, 1h.');

const delay = z
  .union([z.string(), z.number()])
  .superRefine((value, context) => {
    const parsed = parseDelays(`${value}`);
    if (!parsed.ok) context.addIssue({ code: 'custom', message: parsed.message });
  })
  .describe(`In ms: ${DELAY_KINDS}; then exceptions by node: 0-1000,n2=5,n3=50.`);

/** How much longer something takes because of an action of this kind. */
const slownessOf = (kind: MarkKind) =>
  z
    .union([z.string(), z.number()])
    .superRefine((value, context) => {
      const parsed = parseDistribution(`${value}`);
      const message = parsed.ok ? `expected a delay above 0 (${TRAITS[kind].endedBy[0]} takes it back)` : parsed.message;
      if (!parsed.ok || meanOf(parsed.value) === 0) context.addIssue({ code: 'custom', message });
    })
    .describe('In ms, or with a unit: 50ms, or as the delays of a network, 0-100.');

const selector = z.string().min(1);
const nodes = z
  .union([selector, z.array(selector).min(1).max(MAX_ENTRIES)])
  .transform((given) => `${given}`)
  .describe('A name, several in a list or with commas, leader, followers or all.');
const groups = z.union([selector, z.array(nodes).min(1)]).describe('Groups of nodes; one alone is cut from all the others.');
const followers = z.int().min(0).max(31).describe('Default 5.');
const store = z.enum(STORES).describe(`${list(ENGINES)} are real databases, which must be installed.`);
const A_SHARE = 'expected a share from 0 to 1, or a percentage like 10%';
const percentage = z
  .string()
  .regex(/^(100(\.0+)?|\d{0,2}\.\d+|\d{1,2}) ?%$/, A_SHARE)
  .transform((text) => Number(`${Number.parseFloat(text)}e-2`));
const share = z.union([z.number().min(0).max(1), percentage]);
/** As with `--failover`, off and 0 mean that only a step promotes. */
const failover = z.union([duration, z.literal(['off', 0]).transform(() => '0ms')]);
const quorum = z.int().min(0).describe('Follower acks that a write needs; the leader is not counted.');
const count = z.int().min(1).max(MAX_REQUESTS);

const stage = z.strictObject({ duration, target: z.number().min(0).max(MAX_RATE).describe('At the end of the stage.') });

const load = z
  .strictObject({
    executor: z
      .enum(EXECUTORS)
      .optional()
      .describe(
        "By k6's names; -iterations make writes, -vus last, -arrival-rate is an open loop. " +
          'Default: constant-arrival-rate with a rate, constant-vus with only a duration, else shared-iterations.',
      ),
    writes: count.optional().describe('Reads and warm-up not counted; per-vu-iterations: of each client.'),
    concurrency: count.max(MAX_CLOSED_LOOP_REQUESTS).optional().describe('Requests in flight of a closed loop (default 10).'),
    keys: count.optional().describe('Keys that are written (default 10).'),
    value_bytes: z.int().min(0).max(MAX_VALUE_BYTES).optional().describe('Bytes of each value (default 16).'),
    read_share: share.optional().describe('Share of requests that read; they come on top of the writes (default 0).'),
    rate: z.number().gt(0).max(MAX_RATE).optional().describe('Requests per second of constant-arrival-rate.'),
    duration: duration.optional(),
    start: z.number().min(0).max(MAX_RATE).optional().describe('Of what ramps: where the first stage begins (default 0).'),
    stages: z
      .array(stage)
      .min(1)
      .max(MAX_ENTRIES)
      .optional()
      .describe('Of ramping-vus (requests in flight) and ramping-arrival-rate (requests per second).'),
    warmup: z.int().min(0).max(MAX_REQUESTS).optional().describe('Writes before each row that are not counted (default 0).'),
  })
  .describe('A row of writes (and reads).');

const network = z
  .strictObject({
    delay: delay.optional(),
    loss: share.optional().describe('Probability per record and attempt.'),
    nodes: nodes.optional().describe('Followers that it is for (default: all of them).'),
  })
  .refine((change) => change.delay !== undefined || change.loss !== undefined, 'expected delay or loss, got neither');

/** Only chaos does these. */
type ActionOfChaos = 'one-way' | 'disk' | 'clock';

/** The actions on a cluster. A step of this kind, and each entry of `during`, has exactly one of these members. */
const ACTIONS = {
  quorum,
  network,
  kill: nodes.describe('SIGKILL, as in a crash; data stays.'),
  pause: nodes.describe('SIGSTOP: the node keeps its connections and does nothing.'),
  resume: nodes.describe('SIGCONT.'),
  promote: nodes.describe('One node, which leads from then on. Refused if an acknowledged write could be lost.'),
  restart: nodes.describe('Starts what is dead, with the same data; returns when it streams or is open.'),
  partition: groups.describe('Cuts the network between groups. Clients still reach all nodes.'),
  heal: groups.describe('Undoes partitions: all, or between groups.'),
  'slow-disk': z
    .strictObject({ nodes, by: slownessOf('slow-disk') })
    .describe('Every durable write of these nodes takes longer, also after a restart. Only nodes of kvctl can do this.'),
  'mend-disk': nodes.describe('Their disks are as quick as before.'),
} as const satisfies Record<Exclude<Action['kind'], ActionOfChaos>, z.ZodType>;

export type ActionKind = keyof typeof ACTIONS;
export const ACTION_KINDS = Object.keys(ACTIONS) as ActionKind[];

const timed = { at: duration.describe('Since the load began.') };
const during = z
  .array(anyOf(ACTION_KINDS.map((kind) => z.strictObject({ ...timed, [kind]: ACTIONS[kind] }))))
  .min(1)
  .max(MAX_ENTRIES)
  .describe('What happens while the load runs.');

const value = z.union([z.string(), z.number()]);
const values = z.union([z.string(), z.number(), z.array(value).min(1).max(MAX_ENTRIES)]);
const { concurrency, rate, writes, keys, value_bytes, read_share } = load.shape;
/** The parameters that a sweep can vary, each with the schema of its values: first those of the load, then all others. */
const SWEPT_OF_LOAD = { concurrency, rate, writes, keys, value_bytes, read_share } as const;
export const SWEPT_VALUES = { quorum, delay, loss: share, followers, store, failover, ...SWEPT_OF_LOAD } as const;
export type SweepParameter = keyof typeof SWEPT_VALUES;
export const SWEEP_PARAMETERS = Object.keys(SWEPT_VALUES) as SweepParameter[];
export const SWEPT_LOAD = Object.keys(SWEPT_OF_LOAD) as (keyof typeof SWEPT_OF_LOAD)[];
const sweep = anyOf(SWEEP_PARAMETERS.map((parameter) => z.strictObject({ [parameter]: values }))).describe(
  'One parameter and its values: a range 1-5, or a list. followers, store and failover make another cluster for each value.',
);

const key = z
  .string()
  .refine(isKey, `expected a key of 1 to ${MAX_KEY_BYTES} bytes of UTF-8`)
  .describe(`Any text of 1 to ${MAX_KEY_BYTES} bytes.`);
/** z.json() cannot be used, because it drops members named `__proto__`. */
const json = z.unknown().refine(isJson, { message: 'expected a JSON value', abort: true }).describe('Any JSON value.');
const refusal = z.strictObject({ error: z.enum([...(Object.keys(API_ERRORS) as (keyof typeof API_ERRORS)[]), 'unreachable']) });
const writeResponse = z.union([z.literal('ok'), refusal]);
const readResponse = z.union([z.literal('ok'), z.strictObject({ value: json }), refusal]);
const data = {
  node: nodes.optional().describe('One node (default: leader).'),
  timeout: duration.optional().describe('How long the node waits for its quorum.'),
};
const write = { quorum: quorum.optional(), ...data, expect: writeResponse.optional().describe('What has to be answered (default: ok).') };
const put = z.strictObject({ key, value: json, ...write });
const del = z.strictObject({ key, ...write });
const get = z.strictObject({
  key,
  read: z.enum(['committed', 'local']).optional(),
  within: duration.optional().describe('Try again until the answer is the expected one, at most this long.'),
  ...data,
  expect: readResponse.optional().describe('What has to be answered (default: ok).'),
});

const staleReads = z.strictObject({
  writes: count,
  keys: count.optional().describe('Keys that are written in turn (default: 50).'),
  nodes: nodes.optional().describe('Followers that are read in turn (default: followers).'),
  after: z.array(duration).min(1).max(MAX_ENTRIES).describe('When to read, after the answer to the write.'),
  quorum: quorum.optional(),
});

const wait = z.union([
  duration,
  z.strictObject({
    until: z
      .string()
      .describe('A threshold over lag_records, lag_ms, up, streaming, waiting_writes or leader: lag_records==0, leader==open.'),
    nodes: nodes.optional().describe('Followers that it is about (default: all of them).'),
    within: duration,
  }),
]);
const parity = z.union([
  z.literal('now').describe('A single snapshot, in which lag is allowed.'),
  z.strictObject({ within: duration.describe('All replicas must be in sync in time.') }),
]);

/** The kinds of steps, by the member that distinguishes each. Every action is one. */
export const STEPS = {
  load: z.strictObject({ name: name.optional(), quorum: quorum.optional(), load, during: during.optional() }),
  sweep: z.strictObject({ name: name.optional(), sweep, load, during: during.optional() }),
  'stale-reads': step('stale-reads', staleReads),
  parity: step('parity', parity),
  put: step('put', put),
  get: step('get', get),
  del: step('del', del),
  wait: step('wait', wait),
  quorum: step('quorum', ACTIONS.quorum),
  network: step('network', ACTIONS.network),
  kill: step('kill', ACTIONS.kill),
  pause: step('pause', ACTIONS.pause),
  resume: step('resume', ACTIONS.resume),
  promote: step('promote', ACTIONS.promote),
  restart: step('restart', ACTIONS.restart),
  partition: step('partition', ACTIONS.partition),
  heal: step('heal', ACTIONS.heal),
  'slow-disk': step('slow-disk', ACTIONS['slow-disk']),
  'mend-disk': step('mend-disk', ACTIONS['mend-disk']),
} as const satisfies Readonly<Record<ActionKind, unknown>> & Readonly<Record<string, unknown>>;

export const STEP_KINDS = Object.keys(STEPS) as (keyof typeof STEPS)[];

const setting = z.union([z.string(), z.number()]).optional();

export const scenarioSchema = z
  .strictObject({
    $schema: z.string().optional(),
    name: title,
    why: z.string().min(1).describe('What it shows, in a sentence or a few.').default(''),
    shows: z
      .string()
      .min(1)
      .optional()
      .describe('The answer in one sentence, if all expectations are met. The report begins with it (default: what the loads found).'),
    target: z.enum(['local', 'compose']).default('local'),
    seed: z.int().min(0).max(Number.MAX_SAFE_INTEGER).default(1).describe('Of keys, operations and delays.'),
    cluster: z
      .strictObject({
        followers: followers.optional(),
        quorum: quorum.optional().describe('Default 3, or the number of followers if there are fewer.'),
        store: store.optional(),
        network: z.strictObject({ delay: delay.optional(), loss: share.optional() }).optional(),
        delay: delay.optional().describe('The same as network.delay, as in `kvctl up --delay`.'),
        failover: failover
          .optional()
          .describe('Automatic failover after the leader has been silent for this long (default: only a step promotes).'),
        settings: z
          .strictObject(Object.fromEntries(SETTINGS.map((variable) => [variable, setting])))
          .optional()
          .describe('Environment of the nodes, like QUORUM_TIMEOUT_MS.'),
      })
      .refine((cluster) => cluster.delay === undefined || cluster.network?.delay === undefined, {
        path: ['delay'],
        message: 'expected either delay or network.delay, got both',
      })
      .prefault({}),
    steps: z
      .array(anyOf(Object.values(STEPS)))
      .min(1)
      .max(MAX_STEPS),
    expect: z
      .record(z.string(), z.array(z.string().describe('p(95)<900, failed==0, parity==match, abs(mean-model)<50')).min(1))
      .optional()
      .describe('Thresholds by what they are about: all (rows), the name of a step, quorum=3 (rows of a sweep), or both, sweep quorum=3.'),
    accept_inconclusive: z
      .boolean()
      .default(false)
      .describe(
        'Rows whose mean cannot be trusted (delays below the cost of a request) are part of this scenario: do not exit 5 for them.',
      ),
  })
  .describe('A scenario of kvctl: a cluster, steps in order, and what they have to show.')
  // The loader leaves these out before it checks the rest.
  .meta({ patternProperties: { '^x-': {} } });

export type Scenario = z.infer<typeof scenarioSchema>;
export type ScenarioLoad = z.infer<typeof load>;
export type ScenarioNetwork = z.infer<typeof network>;
export type ScenarioSlowDisk = z.infer<(typeof ACTIONS)['slow-disk']>;
export type DataExpectationText = z.infer<typeof readResponse>;

/** Returns an example that is as close to the text as a name can be: `prufung-1` for `Prüfung 1`. */
function likeName(text: string): string {
  const alike = text
    .normalize('NFKD')
    .replace(/\p{M}/gu, '')
    .toLowerCase()
    .replace(/[^a-z0-9]+/g, '-')
    .replace(/^-/, '')
    .slice(0, 40)
    .replace(/-$/, '');
  return alike === '' ? '' : `, for example ${alike}`;
}

function step<Kind extends string, Value extends z.ZodType>(kind: Kind, value: Value) {
  return z.strictObject({ name: name.optional(), [kind]: value } as { name: z.ZodOptional<typeof name> } & Record<Kind, Value>);
}

function isKey(text: string): boolean {
  const bytes = new TextEncoder().encode(text).length;
  return text.isWellFormed() && bytes >= 1 && bytes <= MAX_KEY_BYTES;
}

/** Returns whether YAML data can be written as JSON. Dates, .nan and .inf cannot. */
function isJson(data: unknown): boolean {
  if (typeof data === 'number') return Number.isFinite(data);
  if (typeof data !== 'object' || data === null) return data !== undefined;
  const isPlain = Array.isArray(data) || Object.getPrototypeOf(data) === Object.prototype;
  return isPlain && Object.values(data).every(isJson);
}

/** Returns a union of the schemas, of which there must be at least two. */
function anyOf<T extends z.ZodType>(schemas: readonly T[]) {
  return z.union(schemas as readonly [T, T, ...T[]]);
}
