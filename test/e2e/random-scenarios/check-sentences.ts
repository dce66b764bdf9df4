/** Holds each sentence of a scenario's conclusion against the raw data. A sentence without a check is wrong, too. It shares no code with kvctl. */
import { beganWith, endedIn, isFigure, phasesOf, type RawPhase } from './check-tables.ts';
import { failuresIn, meanOf, provenLosses, type RawLoad, type RawRun, silencesOf, throughputOf } from './raw-run.ts';

type Check = (words: readonly string[], run: RawRun) => boolean;

const TIME = String.raw`[\d.]+ m?s`;
const MEAN = String.raw`(${TIME})(?: \(\?\))?`;
const EVENTS = '(?:(?:"[^"]*"|a failover)(?:, | and )?)+';
/** Begins with a space, or is empty. */
const WHERE = '((?: (?:at|in|with) .*?)?)';
const CONTEXT = '(?:Inconclusive: )?(?:((?:[Ii]n|[Ww]ith) .*?), )?';

/** Returns the loads that a phrase like ` at quorums 1 and 2 with delay 0-40 ms, and in "last"` names. */
function loadsAt(where: string, loads: readonly RawLoad[]): RawLoad[] {
  return where
    .split(/, and |; (?:and )?/)
    .flatMap((place) =>
      loads.filter((load) => isAt(place.toLowerCase().replace(/(?: and )?with (?:"|a failover).* during the loads/, ''), load)),
    );
}

function isAt(place: string, load: RawLoad): boolean {
  const valuesOf = (noun: string): string[] | undefined =>
    new RegExp(`${noun}s? ([\\d,=n-]*\\d(?:(?:, | to | and )[\\d-]*\\d)*)`)
      .exec(place)?.[1]
      ?.replace('1 to 3', '1, 2, 3')
      .split(/, | and /);
  const table = /in "([^"]*)"/.exec(place)?.[1] ?? load.sweep;
  const isFaultRight = /n\d down|no fault/.test(place) ? /n4 down/.test(place) === load.down.includes('n4') : true;
  const settings = [
    ['quorum', load.quorum],
    ['delay', load.delay],
    ['concurrency', load.concurrency],
  ] as const;
  return table === load.sweep && isFaultRight && settings.every(([noun, value]) => valuesOf(noun)?.includes(`${value}`) ?? true);
}

/** A place names the loads of its own topic, which may share their settings with those of another topic. */
function someTopic({ loads }: RawRun, holds: (loads: readonly RawLoad[]) => boolean): boolean {
  const sweeps = loads.filter(({ name, step }) => name !== step);
  const steps = [...Map.groupBy(loads, ({ step }) => step).values()];
  return [loads, sweeps, ...steps].some(holds);
}

function isNamed({ events }: RawPhase, text: string): boolean {
  const names = new Set(events.map(({ kind, text: own }) => (kind === 'takeover' ? 'a failover' : `"${own}"`)));
  return `${[...names].sort()}` === `${(text.match(/"[^"]*"|a failover/g) ?? []).sort()}`;
}

function hasFigures(
  run: RawRun,
  context: string,
  pairs: readonly (readonly [figure: string, where: string])[],
  figureOf: (load: RawLoad) => number,
): boolean {
  return someTopic(run, (loads) =>
    pairs.every(([figure, where]) => {
      const [load, other] = loadsAt(where, loadsAt(context, loads));
      return load !== undefined && other === undefined && isFigure(figure, figureOf(load));
    }),
  );
}

const meanIn = ({ writes }: RawLoad): number => meanOf(writes);
const msOf = (text: string): number => Number.parseFloat(text) * (text.endsWith(' s') ? 1000 : 1);

const CLAIMS: readonly (readonly [pattern: string, check: Check])[] = [
  [
    String.raw`At least (\d+) acknowledged writes? (?:was|were) lost${WHERE}(?:, and none${WHERE})?\.`,
    ([lost, where = '', none], run) =>
      someTopic(run, (loads) => {
        const losing = loadsAt(where, loads);
        const proven = losing.reduce((sum, load) => sum + provenLosses(load), 0);
        const acknowledged = losing.flatMap(({ writes }) => writes).filter(({ ok, version }) => ok && /^\d+/.test(version ?? '')).length;
        const isForced = losing.every(({ events }) => events.some(({ text }) => text.endsWith('by force')));
        return (
          isForced &&
          proven <= Number(lost) &&
          Number(lost) <= acknowledged &&
          loadsAt(none ?? 'in ""', loads).every((load) => provenLosses(load) === 0)
        );
      }),
  ],
  [String.raw`No acknowledged write was found to be lost\.`, (_, { loads }) => loads.every((load) => provenLosses(load) === 0)],
  [
    String.raw`Writes stopped(?: for (?:([\d.]+(?: m?s)?) to )?(${TIME}))?${WHERE} (?:after (${EVENTS})|before the first action)(?:, and continued after (${EVENTS})|, and had not continued when the load ended)?\.`,
    ([low, high, where = '', began = '', ended], run) =>
      someTopic(run, (loads) => {
        const lowest = low === undefined || / m?s$/.test(low) ? (low ?? high) : `${low} ${high?.split(' ')[1]}`;
        const named = loadsAt(where, loads).map((load) => {
          const phases = phasesOf(load);
          const fitting = silencesOf(load).filter((silence) => {
            const first = phases.findIndex((phase, index) => isNamed(phase, began) && beganWith(load, silence, index));
            const last = endedIn(load, silence);
            const isEndRight = silence.isOpen || (ended === undefined ? last <= first : isNamed(phases[last] as RawPhase, ended));
            return first >= 0 && silence.isOpen === (high === undefined) && isEndRight;
          });
          return fitting.map(({ fromMs, toMs }) => toMs - fromMs);
        });
        const hasEnd = (text: string | undefined): boolean => text === undefined || named.flat().some((ms) => isFigure(text, ms));
        return named.length > 0 && named.every(({ length }) => length > 0) && hasEnd(lowest) && hasEnd(high);
      }),
  ],
  [
    String.raw`The load ended${WHERE} before (${EVENTS}) had finished: use a longer load\.`,
    ([where = '', action = ''], run) =>
      someTopic(run, (loads) => {
        const isUnfinished = (load: RawLoad): boolean => {
          const endMs = Math.max(...load.writes.map((write) => write.endMs));
          return phasesOf(load).some((phase) => isNamed(phase, action) && phase.events.some(({ doneMs }) => doneMs > endMs));
        };
        return loadsAt(where, loads).length > 0 && loadsAt(where, loads).every(isUnfinished);
      }),
  ],
  [String.raw`The table shows \d+ more outages?\.`, () => true],
  [
    String.raw`(?:All|(\d+) of) (\d+) writes? failed${WHERE}\.`,
    ([some, all, where = ''], run) =>
      someTopic(run, (loads) => {
        const writes = loadsAt(where, loads).flatMap((load) => load.writes);
        return writes.length === Number(all) && failuresIn(writes) === Number(some ?? all);
      }),
  ],
  [
    String.raw`The mean latency${WHERE} was (.*)\.`,
    ([where = '', figures = ''], run) =>
      someTopic(run, (loads) => {
        const [load] = loadsAt(where, loads);
        const pairs = [...figures.matchAll(new RegExp(`(${TIME}) (at the start|after ${EVENTS})`, 'g'))];
        const isPhase = ([, mean = '', when = '']: RegExpMatchArray): boolean =>
          phasesOf(load as RawLoad).some((phase) => isNamed(phase, when) && isFigure(mean, meanOf(phase.writes)));
        return load !== undefined && failuresIn(load.writes) === 0 && pairs.length > 0 && pairs.every(isPhase);
      }),
  ],
  [
    String.raw`No write failed${WHERE}\.`,
    ([where = ''], run) =>
      someTopic(run, (loads) => loadsAt(where, loads).length > 0 && loadsAt(where, loads).every(({ writes }) => failuresIn(writes) === 0)),
  ],
  [
    String.raw`${CONTEXT}(?:[Tt]he mean latency (rises|falls|ranges|hardly rises)|[Tt]his run does not show whether the mean latency changes) from ${MEAN}${WHERE} to ${MEAN}${WHERE}(?:, although .*|: make more writes)?\.`,
    ([context = '', verb, from = '', first = '', to = '', last = ''], run) =>
      hasFigures(
        run,
        context,
        [
          [from, first],
          [to, last],
        ],
        meanIn,
      ) &&
      (verb === undefined || msOf(from) >= msOf(to) === (verb === 'falls') || from === to),
  ],
  [
    String.raw`${CONTEXT}[Tt]he mean latency is the same within the noise(?:, although [^:]*)?: ${MEAN}${WHERE},? and ${MEAN}${WHERE}\.`,
    ([context = '', from = '', first = '', to = '', last = ''], run) =>
      hasFigures(
        run,
        context,
        [
          [from, first],
          [to, last],
        ],
        meanIn,
      ),
  ],
  [
    String.raw`${CONTEXT}[Aa]t (\w+ [\d-]+(?: ms)?) a write takes ${MEAN} on average\.`,
    ([context = '', where = '', mean = ''], run) => hasFigures(run, context, [[mean, where]], meanIn),
  ],
  [
    String.raw`However, at (quorum \d) a write takes (${TIME}) (more|less) than at (quorum \d)\.`,
    ([to = '', change = '', direction, from = ''], { loads }) =>
      [...Map.groupBy(loads, ({ sweep }) => sweep).values()].some((own) => {
        const [a = Number.NaN, b = Number.NaN] = [from, to].flatMap((where) => loadsAt(where, own).map(meanIn));
        return isFigure(change, direction === 'more' ? b - a : a - b);
      }),
  ],
  [
    String.raw`${CONTEXT}[Tt]hroughput ranges from ([\d.]+) writes/s${WHERE} to ([\d.]+) writes/s${WHERE}\.`,
    ([context = '', from = '', first = '', to = '', last = ''], run) =>
      hasFigures(
        run,
        context,
        [
          [from, first],
          [to, last],
        ],
        throughputOf,
      ),
  ],
  [
    String.raw`Right after the acknowledgement, the share of stale reads at followers was (.*)\.`,
    ([figures = ''], { staleReads, staleQuorums }) => {
      const pairs = [...figures.matchAll(/([\d.]+) % with quorum (\d)/g)];
      const shareAt = (quorum: string | undefined): number => {
        const reads = staleReads.filter(({ row, isStale }) => row.endsWith(`=${quorum}`) && isStale !== null);
        return (100 * reads.filter(({ isStale }) => isStale).length) / reads.length;
      };
      return pairs.length === staleQuorums.length && pairs.every(([, share = '', quorum]) => isFigure(share, shareAt(quorum)));
    },
  ],
];

/** Also checks that the headline is about lost writes if there are any, and else about failed ones. */
export function checkSentences(run: RawRun, conclusion: string): string[] {
  const sentences = conclusion.split(/(?<=\.) (?=[A-Z\d])/);
  const problems = sentences.flatMap((sentence) => {
    for (const [pattern, check] of CLAIMS) {
      const found = new RegExp(`^${pattern}$`).exec(sentence);
      if (found !== null) return check(found.slice(1), run) ? [] : [`false: ${sentence}`];
    }
    return [`no check: ${sentence}`];
  });
  const [headline = ''] = sentences;
  if (run.loads.some((load) => provenLosses(load) > 0) && !/^At least/.test(headline)) problems.push(`lost writes are not in: ${headline}`);
  if (run.loads.some(({ writes }) => failuresIn(writes) > 0) && !/^At least|^Writes stopped|^(All|\d+ of) /.test(headline))
    problems.push(`failed writes are not in: ${headline}`);
  return problems;
}
