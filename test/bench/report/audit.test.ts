/** Generates random runs, and holds every general sentence of their reports against their raw data. audit.ts has the checks. */

import { expect, test } from 'vitest';
import type { RunEvent } from '../../../src/bench/analysis/schemas/result-schema.ts';
import { chartsOf, mainBlocks } from '../../../src/bench/report/document.ts';
import { explainRecommendation } from '../../../src/bench/report/explain/recommendation.ts';
import { documentOf } from '../../../src/bench/report/report.ts';
import { Prng } from '../../../src/lib/prng.ts';
import { fewOrAll } from '../../support/seeds.ts';
import { audit, CLAIM_NAMES, type Experiment, type SeenLoad } from './audit.ts';
import type { Lab } from './bench-fixture.ts';
import { titleText } from './chart-checks.ts';
import { type MadeRun, makeBenchRun, makeRun, quorumSweep } from './run-fixture.ts';

const RUNS = fewOrAll(20, 160);

type DrawnLab = Lab & { readonly followers: number; readonly quorums: readonly number[] };

/** Returns a random small experiment: its store, delays, faults and quorums. */
function drawLab(prng: Prng): DrawnLab {
  const sometimes = (chance: number, options: Lab): Lab => (prng.next() < chance ? options : {});
  const followers = 1 + prng.int(6);
  const node = (): string => `n${2 + prng.int(followers)}`;
  const low = prng.int(100);
  const base = [`${low}`, `${low}-${low + 1 + prng.int(400)}`, `lognormal:${1 + low},0.5`, `exponential:${1 + low}`][prng.int(4)];
  const slow = [...new Set(Array.from({ length: prng.int(2) * prng.int(4) }, node))].map((id) => `,${id}=${100 + prng.int(900)}`);
  const all = Array.from({ length: followers + 1 }, (_, quorum) => quorum);
  const some = all.filter(() => prng.next() < 0.8);
  const failing = prng.int(followers + 1);
  return {
    writes: 20 + prng.int(80),
    seed: prng.int(1e6),
    overheadMs: 0.5 + 3 * prng.next(),
    delay: `${base}${slow.join('')}`,
    ...sometimes(0.25, { store: prng.next() < 0.5 ? 'postgres' : 'redis' }),
    ...sometimes(0.2, { down: [node()] }),
    ...sometimes(0.2, { slowDisks: { [node()]: 50 + prng.int(300) } }),
    ...sometimes(0.1, { waitsFor: (quorum) => Math.max(0, quorum - 1) }),
    ...sometimes(0.15, { failShare: (quorum) => Number(quorum >= failing) }),
    followers,
    quorums: some.length > 0 ? some : all,
  };
}

interface Drawn {
  readonly run: MadeRun;
}

function drawBenchmark(lab: DrawnLab): Drawn {
  return { run: makeBenchRun(lab) };
}

/** A benchmark has no record of the faults of its cluster. A scenario caused them. */
function drawScenario(lab: DrawnLab, prng: Prng): Drawn {
  const faults = [
    ...(lab.down ?? []).map((id) => ({ kind: 'kill', text: `kill ${id}`, nodes: [id] })),
    ...Object.entries(lab.slowDisks ?? {}).map(([id, ms]) => ({
      kind: 'slow-disk',
      text: `slow-disk ${id} by ${ms} ms`,
      nodes: [id],
      by: `${ms}`,
    })),
  ];
  const marks = faults.map((fault): RunEvent => ({ ...fault, at_ms: 0, until_ms: 1e9 }));
  const expectations = Array.from({ length: prng.int(4) }, (_, i) => ({
    step: `s${i}`,
    threshold: 'ok>0',
    got: 1,
    is_met: prng.next() < 0.8,
  }));
  const quorums = prng.next() < 0.2 ? lab.quorums.slice(-1) : lab.quorums;
  return { run: makeRun({ sweeps: [quorumSweep({ ...lab, values: quorums.map(String) })], marks, expectations }) };
}

function experimentOf(lab: DrawnLab, { run: { samples, trace } }: Drawn): Experiment {
  const loads = [...Map.groupBy(samples, ({ row }) => row)].map(([row, own]): SeenLoad => {
    const traced = trace.filter((write) => write.row === row);
    const writes = own.map(({ key, ok, intendedMs, endMs }, index) => {
      const acks = Object.entries(traced[index]!.followers).map(([id, { ackedMs }]) => [id, ackedMs] as const);
      return { key, startMs: intendedMs, isOk: ok, tookMs: endMs - intendedMs, acks: Object.fromEntries(acks) };
    });
    const inSync = Object.keys(writes[0]!.acks).filter((id) => writes.every(({ acks }) => acks[id] !== null)).length;
    return { quorum: own[0]!.quorum, writes, inSync };
  });
  return { followers: lab.followers, needsMajority: lab.store === undefined, loads };
}

/** Returns the headline, the advice, the texts, the notes of the tables and the titles of the charts. */
function paragraphsOf({ input }: MadeRun): string[] {
  const document = documentOf(input);
  const blocks = [...mainBlocks(document), ...document.sections.flatMap(({ blocks: own }) => own)];
  return [
    `${document.headline.text} ${document.headline.reason}`.trim(),
    ...document.advice,
    // What a forecast or a run with zones says about a database.
    ...input.result.sweeps.flatMap(({ answer }) => (answer?.advice === undefined ? [] : [explainRecommendation(answer).reason])),
    ...blocks.flatMap((block) => (block.kind === 'text' ? [block.text] : [])),
    ...blocks.flatMap((block) => (block.kind === 'table' ? block.table.notes : [])),
    ...chartsOf(document).map(titleText),
  ];
}

/** Runs whose sentences chance seldom produces: the same mean in all rows, a leader that waits too little, and no successful write. */
const RARE: readonly (readonly [DrawnLab, typeof drawScenario])[] = [
  [{ followers: 4, quorums: [1, 2], delay: '500', overheadMs: 0.1 }, drawScenario],
  [{ followers: 3, quorums: [1, 2, 3], delay: '0-200', waitsFor: (quorum) => quorum - 1 }, drawBenchmark],
  // This seed draws no expectation, whose miss would be the headline.
  [{ followers: 2, quorums: [1, 2], failShare: () => 1 }, (lab) => drawScenario(lab, new Prng(8))],
];

test(`no sentence about ${RUNS} random runs contradicts their data, and every kind of claim occurs`, () => {
  const prng = new Prng(48);
  const confirmed = new Set<string>();
  const failures: string[] = [];
  const kinds = [drawBenchmark, drawScenario];
  const random = Array.from({ length: RUNS }, (_, index) => [drawLab(prng), kinds[index % kinds.length]!] as const);
  for (const [lab, draw] of [...random, ...RARE]) {
    const drawn = draw(lab, prng);
    const found = audit(paragraphsOf(drawn.run), experimentOf(lab, drawn));
    for (const name of found.confirmed) confirmed.add(name);
    if (found.wrong.length > 0) failures.push(`${JSON.stringify(lab)}: ${found.wrong.join(' ')}`);
  }
  expect(failures.slice(0, 5)).toEqual([]);
  expect(CLAIM_NAMES.filter((name) => !confirmed.has(name))).toEqual([]);
});

const TWO_FAST_FOLLOWERS: DrawnLab = { followers: 5, quorums: [1, 2, 3, 4, 5], delay: '50,n4=900,n5=900,n6=900' };

test('the headline and the title of a chart each match the pattern of the trend, so neither can change unnoticed', () => {
  const drawn = drawBenchmark(TWO_FAST_FOLLOWERS);
  const document = documentOf(drawn.run.input);
  for (const texts of [[document.headline.text], chartsOf(document).map(titleText)])
    expect(audit(texts, experimentOf(TWO_FAST_FOLLOWERS, drawn)).confirmed, `${texts}`).toContain('conclusion');
});

test('no sentence generalises the one expensive step of the delays 50, 50, 900, 900 and 900 ms', () => {
  const drawn = drawBenchmark(TWO_FAST_FOLLOWERS);
  expect(audit(paragraphsOf(drawn.run), experimentOf(TWO_FAST_FOLLOWERS, drawn)).wrong).toEqual([]);
});

test.each([
  'Each higher quorum adds 850 ms.',
  'The mean latency rises from 3.46 ms at quorum 1 to 902 ms at quorum 5.',
  'Recommended: quorum 3, the fastest that survives any 2 failed nodes, if a follower is promoted when the leader fails.',
  'Recommended: quorum 2, the fastest that survives any 3 failed nodes, if a follower is promoted when the leader fails.',
  'Recommended: quorum 3, as fast as quorum 2; both survive any 2 failed nodes, if a follower is promoted when the leader fails.',
  'At quorum 2, a write usually waits for n6.',
  'Failed writes: 100 of 100 at quorums 1 to 5.',
  'At quorum 2, every write waits for n3.',
  'With n4 down, a write takes 51.7 ms at every quorum.',
  'In the end all 4 matched the leader.',
  'In the end all 5 matched: followers get every write, and ignore older versions.',
  'No write succeeded at any quorum.',
])('the audit rejects "%s" for these delays', (sentence) => {
  expect(audit([sentence], experimentOf(TWO_FAST_FOLLOWERS, drawBenchmark(TWO_FAST_FOLLOWERS))).wrong).toHaveLength(1);
});

test('no paragraph of a report occurs twice', () => {
  for (const lab of [{}, { store: 'postgres', keys: 5, failShare: () => 0.1 }] satisfies Lab[]) {
    const sentences = paragraphsOf(makeBenchRun(lab)).flatMap((paragraph) => paragraph.replace(/^\? /, '').split(/(?<=\.) (?=[A-Z])/));
    expect(sentences.filter((sentence, index) => !sentence.startsWith('*') && sentences.indexOf(sentence) < index)).toEqual([]);
  }
});
