/**
 * Writes and parses the two variables in which kvctl gives a node or a gateway its losses and cuts at its start. `DELAY` has the delays
 * (delay-plan.ts).
 *
 *     SIMULATED_LOSS=n2=0.1,n3=1     the probability that a message to a node is lost
 *     SIMULATED_CUTS=n1>n3,n3>n1     the directions in which no message passes
 */
import { fail, ok, type Result } from './result.ts';

export interface LossAndCuts {
  /** By node. A node without loss is absent. */
  readonly loss: Readonly<Record<string, number>>;
  /** `n1 n3` if messages from n1 to n3 are dropped. */
  readonly cut: readonly string[];
}

export const NO_LOSS_AND_CUTS: LossAndCuts = { loss: {}, cut: [] };

/** Leaves out a variable that would be empty. */
export function formatNetworkVariables({ loss, cut }: LossAndCuts): Record<string, string> {
  const variables = {
    SIMULATED_LOSS: Object.entries(loss).map(([id, fraction]) => `${id}=${fraction}`),
    SIMULATED_CUTS: cut.map((direction) => direction.replace(' ', '>')),
  };
  return Object.fromEntries(Object.entries(variables).flatMap(([name, items]) => (items.length === 0 ? [] : [[name, items.join(',')]])));
}

/** The message of a failure begins with the name of the variable. */
export function parseNetworkVariables(
  environment: Readonly<Record<string, string | undefined>>,
  ids: readonly string[],
): Result<LossAndCuts> {
  const itemsOf = (name: string): string[] => (environment[name] ? environment[name].split(',') : []);
  const refuse = (name: string, example: string, item: string): Result<never> =>
    fail(`${name}: expected a list like ${example} with nodes among ${ids.join(', ')}, got ${JSON.stringify(item)}`);
  const loss: Record<string, number> = {};
  for (const item of itemsOf('SIMULATED_LOSS')) {
    const [, id = '', text = ''] = /^([^=]+)=(\S+)$/.exec(item) ?? [];
    const fraction = Number(text);
    if (!ids.includes(id) || !(fraction >= 0 && fraction <= 1)) return refuse('SIMULATED_LOSS', 'n2=0.1,n3=1', item);
    loss[id] = fraction;
  }
  const cut: string[] = [];
  for (const item of itemsOf('SIMULATED_CUTS')) {
    const ends = item.split('>');
    const isPair = ends.length === 2 && ends[0] !== ends[1] && ends.every((id) => ids.includes(id));
    if (!isPair) return refuse('SIMULATED_CUTS', 'n1>n3,n3>n1', item);
    cut.push(ends.join(' '));
  }
  return ok({ loss, cut });
}

/** Returns which directions between a node and its peer are cut, as that node sees them; null if both are open. */
export function cutBetween(cut: readonly string[], node: string, peer: string): 'in' | 'out' | 'both' | null {
  const isOutgoingCut = cut.includes(`${node} ${peer}`);
  if (cut.includes(`${peer} ${node}`)) return isOutgoingCut ? 'both' : 'in';
  return isOutgoingCut ? 'out' : null;
}
