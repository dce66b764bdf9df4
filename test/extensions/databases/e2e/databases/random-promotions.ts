/** Draws a scenario with many promotions on one cluster. Each happens during a load on ten keys. It shares no code with kvctl. */
import * as fc from 'fast-check';

const NODES = ['n1', 'n2', 'n3'];

/** What happens to the old primary before the promotion. The first rounds have each of these once. */
const FAULTS = ['cut off and killed', 'none', 'killed', 'cut off', 'paused'] as const;
type Fault = (typeof FAULTS)[number];

function actionsBeforePromotion(fault: Fault, primary: string, at: (ms: number) => string): object[] {
  switch (fault) {
    case 'none':
      return [];
    case 'killed':
      return [{ at: at(600), kill: primary }];
    case 'paused':
      return [{ at: at(600), pause: primary }];
    case 'cut off':
      return [{ at: at(300), partition: primary }];
    case 'cut off and killed':
      return [
        { at: at(300), partition: primary },
        { at: at(600), kill: primary },
      ];
  }
}

export async function drawPromotions(seed: number, store: string, rounds: number): Promise<object> {
  const numbers = await fc.sample(fc.noBias(fc.nat(9_999)), { seed: Math.imul(seed, 0x9e3779b1), numRuns: 4 * rounds });
  const pick = <T>(...choices: readonly T[]): T => choices[(numbers.pop() as number) % choices.length] as T;
  const steps: object[] = [];
  let primary = 'n1';
  for (let round = 0; round < rounds; round++) {
    const fault = FAULTS[round] ?? pick(...FAULTS);
    // The first round must lose writes and overwrite them, also on a busy machine. So it has quorum 0, and is much longer.
    const at = (ms: number): string => `${round === 0 ? 6 * ms : ms}ms`;
    const quorum = round === 0 ? 0 : pick(0, 0, 1);
    const successor = pick(...NODES.filter((id) => id !== primary));
    const clients = pick<object>({ concurrency: 4 }, { rate: 150 }, { rate: 300 });
    // The promotion waits for a paused primary before it gives it up.
    const load = { ...clients, duration: at(fault === 'paused' ? 5000 : 3000), keys: 10 };
    const promotion = { at: at(800), promote: { node: successor, force: fault !== 'none' } };
    steps.push({ quorum }, { name: `round-${round}`, load, during: [...actionsBeforePromotion(fault, primary, at), promotion] });
    if (fault === 'paused') steps.push({ kill: primary });
    steps.push({ heal: 'all' }, { restart: primary }, { parity: { within: '60s' } });
    primary = successor;
  }
  return { name: `promotions-${seed}`, cluster: { followers: 2, quorum: 0, store, delay: '5-40' }, steps, accept_inconclusive: true };
}
