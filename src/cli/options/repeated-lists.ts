/** Of a repeated option the last one counts. For a list that is a surprise, because other programs join the lists. */
import type { Command } from 'commander';

const LIST_PLACEHOLDER = /<(?:list|delays|nodes|kinds|checks|ids|counts)>/;

/** Call it before the arguments are parsed. The array that it returns then gets a warning for each dropped value. */
export function watchRepeatedLists(command: Command): readonly string[] {
  const warnings: string[] = [];
  for (const option of command.options.filter(({ flags }) => LIST_PLACEHOLDER.test(flags))) {
    let earlier: string | null = null;
    command.on(`option:${option.name()}`, (text: string) => {
      if (earlier !== null && earlier !== text)
        warnings.push(`${option.long} ${earlier} is ignored, because only the last ${option.long} counts: give a list with commas`);
      earlier = text;
    });
  }
  return warnings;
}
