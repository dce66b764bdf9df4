/**
 * `npm run sim:gateway -- --seeds 1000 --seed 1` runs the gateway on model servers and virtual time. The first violation of each rule
 * is printed with the fewest steps that still show it. The exit code is 1 after a violation.
 */
import { Command, InvalidArgumentError } from 'commander';
import { RollingHash } from '../../../sim/rolling-hash.ts';
import { RULES, type Violation } from './checker.ts';
import { simulateGateway } from './simulate.ts';
import { STEPS } from './steps.ts';

const { seeds, seed: first } = new Command('npm run sim:gateway --')
  .option('--seeds <number>', 'number of seeds', positiveInteger, 1_000)
  .option('--seed <number>', 'first seed', positiveInteger, 1)
  .parse()
  .opts<{ seeds: number; seed: number }>();
const hash = new RollingHash();
const shown = new Set<Violation['rule']>();
const total = { writes: 0, promotions: 0, violations: 0 };
for (let seed = first; seed < first + seeds; seed += 1) {
  const { violation, history, writes, promotions } = await simulateGateway(seed);
  hash.text(history.join());
  total.writes += writes;
  total.promotions += promotions;
  if (violation === null) continue;
  total.violations += 1;
  console.log(`seed ${seed}: ${RULES[violation.rule]}, but ${violation.message}`);
  if (!shown.has(violation.rule)) console.log(await shortestHistory(seed, violation));
  shown.add(violation.rule);
}
console.log(
  `${seeds} seeds, ${total.writes} writes, ${total.promotions} promotions: ${total.violations} violations; hash ${hash.digest()}`,
);
process.exitCode = Number(total.violations > 0);

async function shortestHistory(seed: number, { rule }: Violation): Promise<string> {
  let kept = [...Array(STEPS).keys()];
  for (const step of [...kept.toReversed(), ...kept]) {
    const fewer = kept.filter((other) => other !== step);
    if (fewer.length < kept.length && (await simulateGateway(seed, fewer)).violation?.rule === rule) kept = fewer;
  }
  const { history, violation } = await simulateGateway(seed, kept);
  return `${history.join('\n')}\n${' '.repeat(11)}${violation?.message}\n`;
}

function positiveInteger(text: string): number {
  if (!/^[1-9]\d{0,14}$/.test(text)) throw new InvalidArgumentError('Expected a positive integer.');
  return Number(text);
}
