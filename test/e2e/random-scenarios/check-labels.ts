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
  const [ofSteps, delay = '', steps = ''] = /;? (delay [^ ]+ ms) in ((?:"[^"]+"(?:, | and )?)+)/.exec(text) ?? [];
  if (ofSteps !== undefined) {
    const named = loads.filter(({ step }) => steps.includes(`"${step}"`));
    return [...unsharedParts(delay, named, run), ...unsharedParts(text.replace(ofSteps, ''), loads, run)];
  }
  const parts = text.replace(/^At the start: |\.$| per (?:quorum|row|load)/g, '').split(/, | · /);
  const unshared = parts.filter((part) => part !== '' && !loads.every((load) => settingsOf(load, run).includes(part)));
  return unshared.map((part) => `"${part}" of "${text}" does not hold for ${loads.map(({ name }) => name)}`);
}

function settingsOf({ during, duration, concurrency, quorum, delay, down, keys, readFrom }: RawLoad, { followers }: RawRun): string[] {
  const seconds = Number.parseFloat(duration) / (duration.endsWith('ms') ? 1000 : 1);
  return [
    during.length === 0 ? '12 writes' : `${seconds} s`,
    `on ${keys} keys`,
    `50 % reads at ${placeOf(readFrom)}`,
    concurrency === undefined ? '20 requests per second' : `${concurrency} at a time`,
    `quorum ${quorum}`,
    `delay ${delay} ms`,
    `delay ${delay.replace('400,n2=10', 'n2=10,n3=400,n4=400,n5=400')} ms`,
    `${followers} followers`,
    `${down} down`,
    'leader n1',
    'store sqlite',
    'sqlite without fsync',
  ];
}

function placeOf(readFrom = ''): string {
  return { all: 'all nodes', followers: 'the followers', leader: 'the leader' }[readFrom] ?? readFrom;
}
