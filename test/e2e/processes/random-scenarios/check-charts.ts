/** Holds the title of every chart against the raw data. A title without a check is wrong, too. It shares no code with kvctl. */

import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { staleAmong, staleMark } from './check-followers.ts';
import { labelOf, unsharedParts } from './check-labels.ts';
import { hasPhases, isFigure, isPeak, phasesOf, withoutDoubts } from './check-tables.ts';
import { failuresIn, meanOf, provenLosses, type RawLoad, type RawRun, type Write } from './raw-run.ts';

interface Spec {
  readonly title: { readonly text: string | string[]; readonly subtitle?: string | string[] };
  readonly concat?: readonly Spec[];
  readonly vconcat?: readonly Spec[];
}

interface Drawn {
  readonly name: string;
  readonly loads: readonly RawLoad[];
  readonly run: RawRun;
}

const FIGURES =
  'Latency|Stale reads|Throughput|Latency, throughput and parity|Mean latency of a write|Longest time without a successful write|Lost writes|Failed writes|Failed reads|Mean latency of a read';
const MEAN = String.raw`([\d.]+ ms) at quorum (\d)`;
const PREDICTION = String.raw`(?:, although the delays predict a change of [\d.]+ m?s)?`;

/** Titles that only name what is drawn. */
const PLAIN = [
  FIGURES,
  'Distribution of the write latency',
  'The mean, the model, and the delays that this run drew',
  'Latency of requests, by their start time, and lag of followers, in ms',
  'Followers in sync when (?:the last write was acknowledged|they were read after the last write)',
  'Stale reads 0 ms after the acknowledgement, by write quorum',
];

const CLAIMS: readonly (readonly [pattern: string, check: (words: readonly string[], drawn: Drawn) => boolean])[] = [
  [PLAIN.join('|'), () => true],
  [
    String.raw`(${FIGURES}) by (?:write )?(\w+)(, over all phases of a row)?`,
    ([figure, noun, blended], { loads, run }) =>
      loads.every((load) => (noun === 'load' ? sweptLoads({ ...run, loads }).length === 0 : parameterOf(load) === noun)) &&
      (figure !== 'Latency' || loads.some(hasPhases) === (blended !== undefined)),
  ],
  [
    // The title of a grid names what its rows differ in, and then the parameter of its columns.
    String.raw`(?:Lost writes|Failed writes|Failed reads) by ([\w, ]+) and (?:write )?(\w+)`,
    ([ofRows = '', noun], { loads }) => {
      const valueIn = ({ step, writes }: RawLoad, name: string): string | undefined =>
        name === 'step' ? step : new RegExp(` ${name.replace('write ', '')}=(\\S+)`).exec(writes[0]?.row ?? '')?.[1];
      const differs = (name: string): boolean => new Set(loads.map((load) => valueIn(load, name))).size > 1;
      return loads.every((load) => parameterOf(load) === noun) && ofRows.split(', ').every(differs);
    },
  ],
  [
    String.raw`((?:All|\d+ of) \d+ writes \w+)(?:; acknowledged but lost: (?:at least )?(\d+))?`,
    ([text, lost = '0'], { loads }) =>
      text === outcomeOf(loads.flatMap(({ writes }) => writes)) && Number(lost) >= loads.reduce((sum, load) => sum + provenLosses(load), 0),
  ],
  ['No write succeeded(?: at any quorum)?', (_, { loads }) => loads.every(({ writes }) => failuresIn(writes) === writes.length)],
  [
    String.raw`At quorum (\d) a write takes ([\d.]+ ms) on average`,
    ([quorum, mean = ''], { loads }) => isFigure(mean, meanAt(loads, quorum)),
  ],
  [
    `(?:This run does not show whether )?the mean latency (?:(?:hardly )?(rises|falls|changes) from|is the same within the noise${PREDICTION}:) ${MEAN} (?:to|and) ${MEAN}${PREDICTION}`,
    ([verb = 'changes', from = '', low, to = '', high], { loads }) => {
      const direction = meanAt(loads, low) < meanAt(loads, high) ? 'rises' : 'falls';
      const hasMeans = isFigure(from, meanAt(loads, low)) && isFigure(to, meanAt(loads, high));
      return hasMeans && Number(low) < Number(high) && [direction, 'changes'].includes(verb);
    },
  ],
  [
    String.raw`([\d.]+) % of the reads at a follower miss the write right after its ack|No read at a follower missed the write`,
    ([share = '0.00'], { name, run }) => {
      const reads = run.staleReads.filter(({ row, isStale }) => name.startsWith(slugOf(row)) && isStale !== null);
      return isFigure(share, (100 * reads.filter(({ isStale }) => isStale).length) / reads.length);
    },
  ],
];

/** Also checks the settings in each subtitle, and that the report begins with the chart of the first sweep, or else with the timeline. */
export function checkCharts(run: RawRun, folder: string, markdown: string): string[] {
  const files = readdirSync(join(folder, 'charts')).filter((file) => file.endsWith('.vl.json'));
  const problems = files.flatMap((file) => {
    const spec: Spec = JSON.parse(readFileSync(join(folder, 'charts', file), 'utf8'));
    const name = file.replace('.vl.json', '');
    const drawn = { name, run, loads: loadsIn(name, run, spec) };
    const titles = [spec, ...(spec.concat ?? [])].map(({ title }) => [title.text].flat().join(' '));
    const own = [
      ...titles.filter((title) => !isTrue(title, drawn)).map((title) => `false, or without a check: ${title}`),
      ...(name === 'time' || /stale-reads$|^share-vs-/.test(name) ? [] : unsharedParts(settingsIn(spec), drawn.loads, run)),
      ...(/-vs-|^changes-by-/.test(name) && spec.concat !== undefined ? ['has several panels'] : []),
      ...(/-vs-(?!load)|^changes-by-(?!load)/.test(name) && lacksActions(spec, drawn) ? ['does not name its actions'] : []),
      ...(name === 'timeline' ? checkTimelines(spec, drawn) : []),
    ];
    return own.map((problem) => `${name}: ${problem}`);
  });
  const [, first] = /\]\(charts\/([\w-]+)/.exec(markdown) ?? [];
  const parameter = sweptLoads(run).map(parameterOf)[0];
  const ofSweep = parameter && (parameter === 'quorum' ? 'latency-vs-quorum' : `changes-by-${parameter}`);
  const expected = ofSweep ?? (run.loads.some(hasPhases) ? 'timeline' : first);
  // The Markdown has an overview in place of its panels.
  const isShown = (name: string): boolean =>
    [name, name.replace(/(?:model|latency|latency-distribution|throughput|parity)$/, 'overview')].some((each) =>
      markdown.includes(`(charts/${each}.svg)`),
    );
  const unshown = files.filter((file) => !isShown(file.replace('.vl.json', '')));
  return [
    ...problems,
    ...(first === expected ? [] : [`the first chart is ${first}`]),
    ...unshown.map((file) => `the report lacks ${file}`),
  ];
}

function lacksActions({ title }: Spec, { name, loads }: Drawn): boolean {
  return !name.startsWith('share-') && loads.some(hasPhases) && !`${title.subtitle}`.includes('During each row');
}

function sweptLoads({ loads }: RawRun): RawLoad[] {
  return loads.filter((load) => loads.some((other) => other !== load && other.sweep === load.sweep));
}

export function isTrue(title: string, drawn: Drawn): boolean {
  // A title may name the step of its loads.
  const namedStep = / in "stale-reads"$/.test(title) ? ' in "stale-reads"' : ` in "${drawn.loads[0]?.step}"`;
  return CLAIMS.some(([pattern, check]) => {
    const found = new RegExp(`^(?:${pattern})$`, 'i').exec(title.replaceAll(' (?)', '').replace(namedStep, ''));
    return found !== null && check(found.slice(1), drawn);
  });
}

/** Returns the subtitle without the legend that ends it. */
function settingsIn({ title }: Spec): string {
  const lines = [title.subtitle ?? ''].flat();
  // The end of a line replaces the dot between two phrases.
  const text = lines.join(lines[0]?.includes(' · ') ? ' · ' : ' ').replaceAll(', · ', ', ');
  return text
    .replace(
      /(?: ·)? (?:[?*×≥≤]|- not measured|Mean latency of a write:|delays:|dashed:|error bars:|An unreplicated|During |A red ◆|The lag was observed|A line of lag|Until a new leader|The new leader |A read does not count|Of points that).*/,
      '',
    )
    .replace(/(?<=\d,) (?=n\d=)/, '');
}

/** Each strip has its heading, and a line at the beginning of each phase but the first. */
function checkTimelines({ vconcat: strips = [] }: Spec, { loads, run }: Drawn): string[] {
  const expected = loads.flatMap((load) => headingsOf(load, run).map((isHeading) => ({ load, isHeading })));
  if (strips.length !== expected.length) return [`${strips.length} strips instead of ${expected.length}`];
  return expected.flatMap(({ load, isHeading }, index) => {
    const title = `${strips[index]?.title.text}`;
    const eventsMs = [...JSON.stringify(strips[index]).matchAll(/"s":([\d.e-]+),"to":[\d.e-]+,"event"/g)].map(([, s]) => 1000 * Number(s));
    const { steps, values } = labelOf(load, run);
    const [, heading = ''] = title.split(`${[...steps, ...values].join(', ') || load.name}: `);
    const [, ...phases] = phasesOf(load);
    const isOnTime = phases.every(({ fromMs }) => eventsMs.some((atMs) => Math.abs(atMs - fromMs) < 0.01));
    return isOnTime && isHeading(withoutDoubts(heading)) ? [] : [`${JSON.stringify([title, eventsMs])} is not true of ${load.name}`];
  });
}

function headingsOf(load: RawLoad, run: RawRun): ((text: string) => boolean)[] {
  const { writes, reads, lag, readFrom } = load;
  const ofReads = outcomeOf(reads, 'read') + (readFrom === 'leader' ? ' at the leader' : '');
  const ofLanes = `Reads at each node; ${staleMark(reads)}${staleAmong(reads, load, run) || 0} stale (◆), which missed an acknowledged write`;
  const checks: readonly (readonly [isDrawn: boolean, check: (text: string) => boolean])[] = [
    [true, (text) => text.split(';')[0] === outcomeOf(writes)],
    [true, (text) => isPeak(text.replace('Lag of each follower; most: ', '').replace('unknown', '-'), lag)],
    [reads.length > 0 && readFrom !== 'leader', (text) => text === ofLanes],
    [reads.length > 0, (text) => text.split(';')[0] === ofReads],
  ];
  return checks.flatMap(([isDrawn, check]) => (isDrawn ? [check] : []));
}

/** Returns the loads that the chart with this name shows. */
function loadsIn(name: string, run: RawRun, spec: Spec): readonly RawLoad[] {
  const { loads } = run;
  if (name === 'time' || loads.length === 1) return loads;
  if (name === 'timeline') return loads.filter((load) => hasPhases(load) || JSON.stringify(spec).includes(`"${load.name}: `));
  if (name === 'changes-by-load' || name.endsWith('-vs-load'))
    return loads.filter((load) => !sweptLoads(run).includes(load) && load.during.length === 0);
  const [, parameter] = /^(?:changes-by|\w+-vs)-(\w+)$/.exec(name) ?? [];
  if (parameter !== undefined) return sweptLoads(run).filter((load) => parameterOf(load) === parameter);
  const named = loads.filter(({ sweep }) => name.startsWith(slugOf(sweep)));
  return named.length > 0 ? named : loads.filter((load) => parameterOf(load) !== undefined);
}

function slugOf(name: string): string {
  return `${name.replaceAll(/\W/g, '-')}-`;
}

/** Returns the last swept parameter, or `time` for a load with several rows. */
function parameterOf({ writes }: RawLoad): string | undefined {
  return / (\w+)=\S+$/.exec(writes[0]?.row ?? '')?.[1]?.replace('from', 'time');
}

function outcomeOf(requests: readonly Write[], noun = 'write'): string {
  const failed = failuresIn(requests);
  const all = requests.length === 1 ? `1 ${noun}` : `${requests.length} ${noun}s`;
  if (failed === 0) return requests.length === 1 ? `The ${noun} succeeded` : `All ${all} succeeded`;
  return failed === requests.length ? `All ${all} failed` : `${failed} of ${all} failed`;
}

/** NaN for a load with phases, whose mean no title may state. */
function meanAt(loads: readonly RawLoad[], quorum: string | undefined): number {
  return meanOf(loads.find((load) => load.quorum === Number(quorum) && !hasPhases(load))?.writes ?? []);
}
