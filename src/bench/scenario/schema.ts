/**
 * Defines what a scenario file may contain, as zod schemas. The checks, the JSON Schema for editors (scenarios/scenario.schema.json) and
 * the types that the planner reads all come from here.
 *
 * Unknown fields are refused everywhere: a misspelt one that is ignored would run another experiment than the file seems to describe.
 */
import { z } from 'zod';
import { type Action, type EventKind, TRAITS } from '../../cluster/model/action.ts';
import { DEFAULT_SEED } from '../../cluster/spec/spec.ts';
import { parseDelays } from '../../lib/delay-plan.ts';
import { DELAY_KINDS, meanOf, parseDistribution } from '../../lib/distribution.ts';
import { API_ERRORS } from '../../lib/errors.ts';
import { list } from '../../lib/text.ts';
import { parseDuration } from '../../lib/units.ts';
import { MAX_KEY_BYTES } from '../../store/api/key.ts';
import { ENGINES, STORES } from '../../store/api/store.ts';
import { ALL_SETTINGS } from '../../traits/setting-names.ts';
import { bySettingParameter, settingOfParameter } from '../analysis/conditions.ts';
import { EXECUTORS, MAX_CLOSED_LOOP_REQUESTS, MAX_RATE, MAX_VALUE_BYTES } from '../plan/load.ts';

const NAME = /^[a-z0-9][a-z0-9-]{0,39}$/;
/** Far more steps than a scenario needs, but few enough to plan them quickly. */
export const MAX_STEPS = 1_000;
const MAX_ENTRIES = 100;
/** The largest number of requests in a row, each of which needs memory for its sample, and also of keys. */
export const MAX_REQUESTS = 1_000_000;
/** The longest duration. JavaScript's timers cannot handle more than 24 days. */
const MAX_DURATION_MS = 24 * 3_600_000;

const name = z
  .string()
  .regex(NAME, {
    error: ({ input }) => `expected 1 to 40 of a-z, 0-9 and "-", beginning with a letter or digit${nameSuggestion(`${input}`)}`,
  })
  .describe('The name by which `expect`, `--set` and the results refer to the step.');

const MAX_TITLE = 80;
/** No characters that move the cursor or change the direction of a line. */
const VISIBLE = /^[^\p{Cc}\u2028-\u202e\u2066-\u2069]*$/u;
const title = z
  .string()
  .trim()
  .min(1)
  .max(MAX_TITLE)
  .regex(VISIBLE, 'expected a text without control characters')
  .describe('Shown above the headline of the report, and part of the name of the run folder.');

const EXPECTED_DURATION = 'expected a duration with its unit, like 500ms, 30s, 2m or 1h, of at most 24h';
const duration = z
  .string(EXPECTED_DURATION)
  .regex(/^(\d+(\.\d+)?\s?(h|min|m|s|ms)\s?)+$/, { message: EXPECTED_DURATION, abort: true })
  .refine((text) => {
    const parsed = parseDuration(text);
    return parsed.ok && parsed.value <= MAX_DURATION_MS;
  }, EXPECTED_DURATION)
  .describe('With its unit: 500ms, 30s, 2m, 1h.');

const delay = z
  .union([z.string(), z.number()])
  .superRefine((value, context) => {
    const parsed = parseDelays(`${value}`);
    if (!parsed.ok) context.addIssue({ code: 'custom', message: parsed.message });
  })
  .describe(`In ms: ${DELAY_KINDS}; then exceptions by node: 0-1000,n2=5,n3=50.`);

/** Returns the schema of the delay that an action of this kind adds. It must be above 0. */
const addedDelaySchema = (kind: EventKind) =>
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
const followers = z.int().min(0).max(31).describe('The number of followers (default 5).');
const store = z.enum(STORES).describe(`What stores the data (default sqlite without fsync). ${list(ENGINES)} must be installed.`);
const EXPECTED_SHARE = 'expected a fraction from 0 to 1, or a percentage like 10%';
const percentage = z
  .string()
  .regex(/^(100(\.0+)?|\d{0,2}\.\d+|\d{1,2}) ?%$/, EXPECTED_SHARE)
  // Dividing by 100 can add a rounding error: 0.7 / 100 is 0.006999999999999999, but 0.7e-2 is 0.007.
  .transform((text) => Number(`${Number.parseFloat(text)}e-2`));
/** A fraction, written as `0.1` or as `10%`. */
const share = z.union([z.number().min(0).max(1), percentage]);
/** As with `--failover`, off and 0 mean that only a step promotes. */
const failover = z.union([duration, z.literal(['off', 0]).transform(() => '0ms')]);
const quorum = z.int().min(0).describe('The write quorum: the number of followers that must store a write.');
const readQuorum = z.int().min(1);
const count = z.int().min(1).max(MAX_REQUESTS);

const stage = z.strictObject({ duration, target: z.number().min(0).max(MAX_RATE).describe('At the end of the stage.') });

const load = z
  .strictObject({
    executor: z
      .enum(EXECUTORS)
      .optional()
      .describe('When requests are sent; see the table of executors. By default, kvctl chooses it from the other fields.'),
    writes: count.optional().describe('The number of measured writes.'),
    concurrency: count
      .max(MAX_CLOSED_LOOP_REQUESTS)
      .optional()
      .describe('The number of clients (default 10). It does not limit a load with a rate.'),
    keys: count.optional().describe('The number of keys (default 10).'),
    value_bytes: z.int().min(0).max(MAX_VALUE_BYTES).optional().describe('The size of each value (default 16).'),
    read_share: share
      .optional()
      .describe('The fraction of all requests that are reads (default 0). The reads are sent in addition to `writes`.'),
    read_after: duration
      .optional()
      .describe('Reads the key of each acknowledged write once, this long after the acknowledgement. Not together with `read_share`.'),
    min_version: z
      .boolean()
      .optional()
      .describe("With `true`, a read of `read_after` waits until its node has the write. Only for kvctl's nodes."),
    read_from: nodes.optional().describe('The nodes that get the reads (default: leader).'),
    read_quorum: readQuorum.optional().describe('How many of these nodes each read asks (default 1). It returns the newest version.'),
    rate: z.number().gt(0).max(MAX_RATE).optional().describe('Requests per second.'),
    duration: duration.optional().describe('How long the load runs.'),
    start: z
      .number()
      .min(0)
      .max(MAX_RATE)
      .optional()
      .describe('The number of clients, or the rate, at which the first stage begins (default 0).'),
    stages: z
      .array(stage)
      .min(1)
      .max(MAX_ENTRIES)
      .optional()
      .describe('A list of `{ duration, target }`. The number of clients, or the rate, moves linearly to each target.'),
    warmup: z.int().min(0).max(MAX_REQUESTS).optional().describe('Unmeasured writes before each row (default 0).'),
  })
  .describe('Sends writes and reads, and measures them as one row.');

const network = z
  .strictObject({
    delay: delay.optional(),
    loss: share.optional().describe('The probability that a message to a follower is lost.'),
    nodes: nodes.optional().describe('The affected followers (default: all).'),
  })
  .refine((change) => change.delay !== undefined || change.loss !== undefined, 'expected delay or loss, got neither');

const promotion = z.strictObject({
  node: nodes.describe('The node that becomes the leader.'),
  force: z
    .boolean()
    .optional()
    .describe("Promotes it even if acknowledged writes can be lost, as `promote --force` does. kvctl's own nodes still need a majority."),
  gather: z
    .enum(['all', 'none'])
    .optional()
    .describe('With `all` (default), the node first takes the writes that it lacks from the others. `none` needs `force: true`.'),
});
export const promotionStep = promotion.extend({
  expect: z.enum(['ok', 'refused']).optional().describe('The expected outcome of the promotion. Not allowed in `during`.'),
});
export type ScenarioPromotion = string | z.infer<typeof promotionStep>;

/** Actions that only `kvctl chaos` performs, and that scenarios cannot contain. */
type ChaosOnlyAction = 'one-way' | 'disk' | 'clock';

/** The actions on a cluster. A step of this kind, and each entry of `during`, has exactly one of these fields. */
const ACTIONS = {
  quorum: quorum.describe('Sets the write quorum.'),
  network: network.describe('Sets `delay` or `loss` for the followers in `nodes` (default: all).'),
  kill: nodes.describe('Kills nodes with SIGKILL. Their data stay.'),
  pause: nodes.describe('Pauses nodes with SIGSTOP. They keep their connections.'),
  resume: nodes.describe('Resumes paused nodes.'),
  promote: z
    .union([nodes, promotion])
    .describe('Makes a node the leader. Fails if an acknowledged write could be lost, unless it is forced.'),
  restart: nodes.describe(
    'Restarts nodes with their data, and waits until they have caught up. If it restarts both ends of a cut, it does not wait for a `heal`. As a step, it does not wait for a leader that is down or paused, unless another node can be elected.',
  ),
  partition: groups.describe(
    'Cuts links. `[[n2, n3]]` is one group, which is cut off from the other nodes. `[n2, n3]` is two groups, which are cut off only from each other. Clients still reach all nodes.',
  ),
  heal: groups.describe('Ends all partitions. `heal: n3` undoes only an earlier `partition: n3`, and the same holds for groups.'),
  'slow-disk': z
    .strictObject({ nodes, by: addedDelaySchema('slow-disk') })
    .describe("Slows down each disk commit of these nodes by a fixed or random delay. Only for kvctl's nodes."),
  'mend-disk': nodes.describe('Ends `slow-disk`.'),
} as const satisfies Record<Exclude<Action['kind'], ChaosOnlyAction>, z.ZodType>;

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
const booleans = z.union([z.boolean(), z.array(z.boolean()).min(1).max(MAX_ENTRIES)]);
const { concurrency, rate, writes, keys, value_bytes, read_share, read_after, min_version, read_from, read_quorum } = load.shape;
/** The parameters that a sweep can vary, each with the schema of its values: first those of the load, then all others. */
const LOAD_PARAMETERS = {
  concurrency,
  rate,
  writes,
  keys,
  value_bytes,
  read_share,
  read_after,
  min_version,
  read_from,
  read_quorum,
} as const;
/** The value of a setting is checked with the cluster of its row. */
const SETTING_VALUES = bySettingParameter(() => value);
export const SWEPT_VALUES = {
  quorum,
  delay,
  loss: share,
  down: followers,
  followers,
  store,
  failover,
  ...LOAD_PARAMETERS,
  ...SETTING_VALUES,
} as const;
export type SweepParameter = keyof typeof SWEPT_VALUES;
export const SWEEP_PARAMETERS = Object.keys(SWEPT_VALUES) as SweepParameter[];
/** The parameters as messages list them. */
export const SWEEP_NAMES = [...SWEEP_PARAMETERS.filter((parameter) => settingOfParameter(parameter) === null), 'settings.NAME'];
export const SWEPT_LOAD = Object.keys(LOAD_PARAMETERS) as (keyof typeof LOAD_PARAMETERS)[];
const sweep = z
  .strictObject(
    Object.fromEntries(SWEEP_PARAMETERS.map((parameter) => [parameter, (parameter === 'min_version' ? booleans : values).optional()])),
  )
  .refine((given) => Object.keys(given).length > 0, {
    message: `expected one of ${SWEEP_NAMES.join(', ')}`,
    // A sweep whose only parameter is misspelt already has an error, and should not also be reported as empty.
    when: ({ issues }) => issues.length === 0,
  })
  .describe(
    'Runs `load`, or the load of `kvctl bench`, for each value of a parameter, given as a range or a list; `quorum: all` means those of `kvctl bench`. Several parameters run each combination.',
  );

const key = z
  .string()
  .refine(isKey, `expected a key of 1 to ${MAX_KEY_BYTES} bytes of UTF-8`)
  .describe(`The key, of 1 to ${MAX_KEY_BYTES} bytes.`);
/** z.json() cannot be used, because it drops fields named `__proto__`. */
const json = z.unknown().refine(isJson, { message: 'expected a JSON value', abort: true }).describe('Any JSON value.');
const errorCode = z.enum([...(Object.keys(API_ERRORS) as (keyof typeof API_ERRORS)[]), 'unreachable']);
const refusal = z.strictObject({ error: z.union([errorCode, z.array(errorCode).min(1).max(MAX_ENTRIES)]) });
const writeResponse = z.union([z.literal('ok'), refusal]);
const readResponse = z.union([z.literal('ok'), z.strictObject({ value: json }), refusal]);
const requestMembers = {
  node: nodes.optional().describe('The node that gets the request (default: leader).'),
  timeout: duration.optional().describe('The timeout of the request.'),
};
const write = {
  quorum: quorum.optional(),
  ...requestMembers,
  expect: writeResponse
    .optional()
    .describe('The expected response: `ok` (default), or `{ error: CODE }`. A list of codes accepts any of them.'),
};
const put = z.strictObject({ key, value: json, ...write }).describe('Writes one key.');
const del = z.strictObject({ key, ...write }).describe('Deletes one key.');
const get = z.strictObject({
  key,
  read: z.enum(['committed', 'local']).optional().describe('The kind of read (default: committed at the leader, local at a follower).'),
  within: duration.optional().describe('Repeats the read for at most this long, until the response is the expected one.'),
  ...requestMembers,
  expect: readResponse
    .optional()
    .describe('The expected response: `ok` (default), `{ value: 1 }`, or `{ error: CODE }`. A list of codes accepts any of them.'),
});

const staleReads = z.strictObject({
  writes: count.describe('The number of writes.'),
  keys: count.optional().describe('The number of keys (default 50).'),
  nodes: nodes.optional().describe('The followers that are read (default: all).'),
  after: z
    .array(duration)
    .min(1)
    .max(MAX_ENTRIES)
    .optional()
    .describe('A list of times from the acknowledgement to a read (default [0ms]).'),
  quorum: z
    .union([quorum, z.string(), z.array(value).min(1).max(MAX_ENTRIES)])
    .optional()
    .describe('The write quorum of these writes. A range or a list, such as 1-5, gives a row for each quorum.'),
  read_quorum: z
    .union([readQuorum, z.string(), z.array(value).min(1).max(MAX_ENTRIES)])
    .optional()
    .describe('How many of these followers each read asks (default 1). A range or a list gives a row for each combination with `quorum`.'),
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
  z.literal('now').describe('A single look, without a verdict.'),
  z.strictObject({ within: duration.describe('All replicas must be in sync in time.') }),
  z.null(),
]);

/** The kinds of steps that can also be entries of `after`. Every action is one. */
const AFTER_STEPS = {
  parity: step(
    'parity',
    parity.describe(
      'Expects all followers to be in sync within this time. `parity` alone allows 10 s plus the longest delay. `parity: now` compares once, and accepts followers that lag or are down.',
    ),
  ),
  wait: step('wait', wait.describe('Waits for a duration, or until a threshold holds for the followers in `nodes` (default: all).')),
  quorum: step('quorum', ACTIONS.quorum),
  network: step('network', ACTIONS.network),
  kill: step('kill', ACTIONS.kill),
  pause: step('pause', ACTIONS.pause),
  resume: step('resume', ACTIONS.resume),
  promote: step('promote', z.union([nodes, promotionStep]).describe(ACTIONS.promote.description ?? '')),
  restart: step('restart', ACTIONS.restart),
  partition: step('partition', ACTIONS.partition),
  heal: step('heal', ACTIONS.heal),
  'slow-disk': step('slow-disk', ACTIONS['slow-disk']),
  'mend-disk': step('mend-disk', ACTIONS['mend-disk']),
} as const satisfies Readonly<Record<ActionKind | 'parity' | 'wait', unknown>>;

export const AFTER_KINDS = Object.keys(AFTER_STEPS) as (keyof typeof AFTER_STEPS)[];

/** A step that is only the word `parity`, without a colon. */
const bareParity = z.literal('parity').transform((): z.infer<typeof AFTER_STEPS.parity> => ({ parity: null }));

const after = z
  .array(anyOf([...Object.values(AFTER_STEPS), bareParity]))
  .min(1)
  .max(MAX_ENTRIES)
  .describe('Actions, `wait` and `parity` that follow each load, in order. The writes that they lose count for its row.');

const aroundLoad = { during: during.optional(), after: after.optional() };

/** The kinds of steps, by the field that distinguishes each. */
export const STEPS = {
  load: z.strictObject({ name: name.optional(), quorum: quorum.optional(), load, ...aroundLoad }),
  sweep: z.strictObject({ name: name.optional(), sweep, load: load.prefault({}), ...aroundLoad }),
  'stale-reads': step(
    'stale-reads',
    staleReads.describe('Reads each write at a follower after its acknowledgement, and counts stale reads.'),
  ),
  put: step('put', put),
  get: step('get', get.describe('Reads one key.')),
  del: step('del', del),
  ...AFTER_STEPS,
} as const;

export const STEP_KINDS = Object.keys(STEPS) as (keyof typeof STEPS)[];

const setting = z.union([z.string(), z.number()]).optional();

export const scenarioSchema = z
  .strictObject({
    $schema: z.string().optional().describe('The path of the JSON Schema, for editors.'),
    name: title,
    description: z.string().min(1).describe('The question that the scenario answers.').default(''),
    why: z.string().min(1).optional().describe('Another name for `description`.'),
    shows: z
      .string()
      .min(1)
      .optional()
      .describe(
        'The headline of the report if the run passes, unless `--set` has changed the experiment. An unreliable mean does not prevent it.',
      ),
    metrics: z
      .array(z.string())
      .min(1)
      .optional()
      .describe(
        'The metrics that answer the question, such as `[lost, mean]`. They are the columns, and the first one has the headline and the plot.',
      ),
    target: z.enum(['local', 'compose']).default('local').describe('Where the nodes run (default local).'),
    seed: z
      .int()
      .min(0)
      .max(Number.MAX_SAFE_INTEGER)
      .default(DEFAULT_SEED)
      .describe(`The seed of keys, operations and delays (default ${DEFAULT_SEED}).`),
    cluster: z
      .strictObject({
        followers: followers.optional(),
        quorum: quorum.optional().describe('The first write quorum (default 3, or the number of followers if there are fewer).'),
        store: store.optional(),
        network: z
          .strictObject({ delay: delay.optional(), loss: share.optional() })
          .optional()
          .describe('`delay` (default 0-1000) and `loss` (default 0) of messages to followers.'),
        delay: delay.optional().describe('The same as `network.delay`.'),
        failover: failover.optional().describe('The election timeout of automatic failover (default off), or of etcd (default 2.5s).'),
        settings: z
          .strictObject(Object.fromEntries(ALL_SETTINGS.map((variable) => [variable, setting])))
          .optional()
          .describe('Settings of the nodes or of the database, as in `kvctl up --set`.'),
      })
      .refine((cluster) => cluster.delay === undefined || cluster.network?.delay === undefined, {
        path: ['delay'],
        message: 'expected only one of delay and network.delay',
      })
      .prefault({})
      .describe('The temporary cluster.'),
    steps: z
      .array(anyOf([...Object.values(STEPS), bareParity]))
      .min(1)
      .max(MAX_STEPS)
      .describe('The steps, in order.'),
    expect: z
      .record(z.string(), z.array(z.string().describe('p(95)<900, failed==0, parity==match, abs(mean-model)<50')).min(1))
      .optional()
      .describe('The thresholds that the results must meet. Each key selects a step or rows, and has a list of thresholds.'),
    accept_slow_machine: z
      .boolean()
      .default(false)
      .describe(
        'Set it to true to get exit code 5 instead of 99 if the run misses a threshold that depends on the speed of the machine, such as `mean<200`.',
      ),
    accept_inconclusive: z
      .boolean()
      .default(false)
      .describe(
        'Set it to true so that an unreliable mean under a threshold on latency, and a fault after its load, do not give exit code 5.',
      ),
  })
  .describe('A scenario of kvctl: a cluster, steps in order, and what they have to show.')
  // Editors must accept top-level fields like `x-load`, which hold YAML anchors. The loader removes them before it checks the rest.
  .meta({ patternProperties: { '^x-': {} } });

export type Scenario = z.infer<typeof scenarioSchema>;
export type ScenarioLoad = z.infer<typeof load>;
export type ScenarioNetwork = z.infer<typeof network>;
export type ScenarioSlowDisk = z.infer<(typeof ACTIONS)['slow-disk']>;
export type DataExpectationText = z.infer<typeof readResponse>;

/** Returns the end of a message that suggests a valid name similar to the text: `prufung-1` for `Prüfung 1`. */
function nameSuggestion(text: string): string {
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
