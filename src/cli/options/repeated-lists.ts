/** Joins the values of a repeated option that takes a list. Commander would keep only the last one. */
import type { Command, Option } from 'commander';
import { formatDelays, parseDelays } from '../../lib/delay-plan.ts';
import { listItems } from '../../lib/text.ts';

const LIST_PLACEHOLDER = /<(?:list|delays|nodes|kinds|checks|ids|counts)>/;

/** Call it before the arguments are parsed. */
export function joinRepeatedLists(command: Command): void {
  for (const option of command.options.filter(({ flags }) => LIST_PLACEHOLDER.test(flags))) joinValuesOf(option);
}

function joinValuesOf(option: Option): void {
  const parse = (option.parseArg ?? String) as (text: string) => unknown;
  const joinTexts = option.flags.includes('<delays>') ? joinDelays : joinItems;
  const texts: string[] = [];
  option.argParser((text: string) => {
    texts.push(text);
    const values = texts.map((each) => parse(each));
    // The texts 1-3 and 3-5 have no item in common, but their values have.
    return values.every(Array.isArray) ? [...new Set(values.flat())] : parse(texts.reduce(joinTexts));
  });
}

function joinItems(earlier: string, later: string): string {
  return [...new Set([earlier, later].flatMap(listItems))].join(',');
}

/** Of two delays for the same followers, the later one counts. An invalid text is returned as it is, for the command to report. */
function joinDelays(earlier: string, later: string): string {
  const [first, second] = [parseDelays(earlier), parseDelays(later)];
  if (!first.ok) return earlier;
  if (!second.ok) return later;
  return formatDelays({ all: second.value.all ?? first.value.all, perNode: new Map([...first.value.perNode, ...second.value.perNode]) });
}
