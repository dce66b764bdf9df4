/**
 * Converts between an action on the dashboard or in the playground and its text, which is a command of kvctl such as `kill n1`. The page
 * shows that text, sends it to the dashboard's server, and puts it into links and lessons.
 */

import type { PageAction } from '../../../cluster/model/action.ts';
import { unreachable } from '../../../lib/assert.ts';
import { formatDelays, parseDelays } from '../../../lib/delay-plan.ts';
import { fail, ok, type Result } from '../../../lib/result.ts';
import type { LessonStep } from './lesson.ts';

const EXAMPLE = 'expected a command like `kill n1`, `quorum 4`, `network --delay 0-200` or `promote n2 --force`';

/** @param option selects the cluster, like ` -n two` */
export function formatAction(action: PageAction, option = ''): string {
  switch (action.kind) {
    case 'quorum':
      return `quorum${option} ${action.quorum}`;
    case 'promote':
      return `promote${option} ${action.nodes}${action.isForced ? ' --force' : ''}`;
    case 'network': {
      const { nodes, delay } = action.change;
      const delayText = delay === null ? '0' : formatDelays(delay);
      const nodeOption = nodes === 'followers' ? '' : ` --node ${nodes}`;
      return `network${option} --delay ${delayText}${nodeOption}`;
    }
    case 'rate':
      return `dashboard${option} --rate ${action.rate}`;
    case 'write':
      return `put${option}`;
    case 'read':
      return `get${option} --node ${action.nodes}`;
    case 'partition':
    case 'heal':
      return `${action.kind}${option} ${action.groups.join(' ')}`;
    case 'kill':
    case 'pause':
    case 'resume':
    case 'restart':
      return `${action.kind}${option} ${action.nodes}`;
    default:
      return unreachable(action);
  }
}

function wordsOf(text: string): string[] {
  return text
    .trim()
    .replace(/^kvctl +/, '')
    .split(/ +/);
}

/** Reads what `formatAction` writes, with or without `kvctl` before it. */
export function parseAction(text: string): Result<PageAction> {
  const [kind = '', first = '', ...more] = wordsOf(text);
  const hasOneArgument = first !== '' && more.length === 0;
  const wrong = fail(`${EXAMPLE}, got ${JSON.stringify(text.slice(0, 100))}`);
  switch (kind) {
    case 'put':
      return first === ''
        ? ok({ kind: 'write' })
        : fail(`expected \`put\` without a key and a value, which kvctl chooses, got ${JSON.stringify(text.slice(0, 100))}`);
    case 'get':
      if (first === '--node' && more.length === 1) return ok({ kind: 'read', nodes: more.join('') });
      return fail(`expected a node and no key, like \`get --node n2\`, got ${JSON.stringify(text.slice(0, 100))}`);
    case 'quorum':
      if (!hasOneArgument || !/^\d+$/.test(first)) return wrong;
      return ok({ kind, quorum: Number(first) });
    case 'dashboard':
      if (first !== '--rate' || !/^\d{1,5}(\.\d+)?$/.test(more.join(' '))) return wrong;
      return ok({ kind: 'rate', rate: Number(more[0]) });
    case 'network': {
      const [delay, option, node] = more;
      if (first !== '--delay' || delay === undefined) return wrong;
      if (option === undefined) return delayAction(delay, 'followers');
      return option === '--node' && node !== undefined && more.length === 3 ? delayAction(delay, node) : wrong;
    }
    case 'promote': {
      if (hasOneArgument) return ok({ kind, nodes: first });
      const isForced = first !== '' && more.join(' ') === '--force';
      return isForced ? ok({ kind, nodes: first, isForced }) : wrong;
    }
    case 'kill':
    case 'pause':
    case 'resume':
    case 'restart':
      return hasOneArgument ? ok({ kind, nodes: first }) : wrong;
    case 'partition':
    case 'heal':
      return hasOneArgument ? ok({ kind, groups: [first] }) : wrong;
    default:
      return wrong;
  }
}

/** @param text a delay as a person types it. The delay of all followers may have exceptions, like `0-200,n2=5` */
export function delayAction(text: string, nodes: string): Result<PageAction> {
  const delay = parseDelays(text);
  if (!delay.ok) return delay;
  if (nodes !== 'followers' && delay.value.perNode.size > 0)
    return fail(`expected one delay for ${nodes}, like 50 or 0-1000, got ${JSON.stringify(text.slice(0, 100))}`);
  return ok({ kind: 'network', change: { nodes, delay: delay.value, loss: null } });
}

/** Returns the actions of a lesson's step. `leader` is the node that the word `leader` stands for. */
export function actionsOf(step: LessonStep, leader: string): readonly PageAction[] {
  const parsed = step.do.map((command) => parseAction(command.replace(/\bleader\b/, leader)));
  return parsed.flatMap((action) => (action.ok ? action.value : []));
}
