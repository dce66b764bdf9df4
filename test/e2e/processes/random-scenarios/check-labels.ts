/** The labels of loads, and the settings in titles, as the scenario file implies them. It shares no code with kvctl. */
import type { RawLoad, RawRun } from './raw-run.ts';

/** Returns the name of the step, unless it is the only one, and the swept values in words. */
export function labelOf(load: RawLoad, { loads }: RawRun): { readonly steps: string[]; readonly values: string[] } {
  const [, ...selectors] = load.name.split(' ');
  return {
    steps: loads.every(({ step }) => step === load.step) ? [] : [load.step],
    values: selectors.map((selector) => selector.replace(/^delay=.*/, '$& ms').replace('=', ' ')),
  };
}

/** Returns a problem for each setting in a title or subtitle that does not hold for all these loads. */
export function unsharedParts(text: string, loads: readonly RawLoad[], run: RawRun): string[] {
  const [shared = '', ...notes] = text.replace(/\.$/, '').split('; ');
  const ofSteps = notes.flatMap((note) => {
    const named = loads.filter(({ step }) => note.includes(`"${step}"`));
    return named.length === 0 ? [`"${note}" names no step`] : unsharedParts(note.replace(/ in ".*/, ''), named, run);
  });
  // The rows of a split load differ by its actions, which checkExperiment checks.
  const isOfSegment = (part: string): boolean => part.includes(' at time ');
  const ofAll = shared.split(' · ').filter((part) => !isOfSegment(part));
  const parts = ofAll
    .join(', ')
    .replace(/^At the start: | per (?:quorum|row|load)/g, '')
    .split(', ');
  const unshared = parts.filter((part) => part !== '' && !loads.every((load) => settingsOf(load, run).includes(part)));
  return [...ofSteps, ...unshared.map((part) => `"${part}" of "${text}" does not hold for ${loads.map(({ name }) => name)}`)];
}

function settingsOf({ during, duration, concurrency, quorum, delay, down, keys, readFrom }: RawLoad, { followers }: RawRun): string[] {
  const seconds = Number.parseFloat(duration) / (duration.endsWith('ms') ? 1000 : 1);
  return [
    during.length === 0 ? '12 writes' : `${seconds} s`,
    `on ${keys} keys`,
    `50 % reads at ${placeOf(readFrom)}`,
    concurrency === undefined ? '20 requests per second' : `${concurrency} at a time`,
    `quorum ${quorum}`,
    `delay ${delay} ms`.replace(/,(n\d)=(.*)/, ' ms ($2 at $1)'),
    '50 % reads',
    `reads at ${placeOf(readFrom)}`,
    `${followers} followers`,
    `${down} down`,
    'leader n1',
    'failover after 2 s',
    'sqlite without fsync',
  ];
}

function placeOf(readFrom = ''): string {
  return { all: 'all nodes', followers: 'the followers', leader: 'the leader' }[readFrom] ?? readFrom;
}
