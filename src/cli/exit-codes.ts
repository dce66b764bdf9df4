/** The meanings of the exit codes, from which the help of the commands and the first table of docs/exit-codes.md are made. */

import { EXIT } from '../lib/errors.ts';

export type ExitCode = (typeof EXIT)[keyof typeof EXIT];

interface ExitMeaning {
  /** Fits one line of a help text. */
  readonly meaning: string;
  /** What only the manual adds, in Markdown. */
  readonly details?: string;
}

export const EXIT_MEANINGS: Readonly<Record<ExitCode, ExitMeaning>> = {
  [EXIT.ok]: { meaning: 'success' },
  [EXIT.error]: {
    meaning: 'an error',
    details: 'This includes failed writes in `bench`, and in `chaos` a node that crashed or replicas that did not converge',
  },
  [EXIT.usage]: { meaning: 'the command line or its input is invalid' },
  [EXIT.violation]: {
    meaning: 'a check failed',
    details: 'A replica has wrong data, a history is inconsistent, a submission failed a required check, or an acknowledged write was lost',
  },
  [EXIT.notReady]: {
    meaning: 'the cluster was not ready',
    details:
      'Nodes did not start in time, `up` found a fault such as a leader that has lost its data, a promotion in a scenario was refused, ' +
      'or an existing database cannot be measured',
  },
  [EXIT.inconclusive]: {
    meaning: 'the result is not reliable',
    details: 'For example, the machine was busy. The output gives the reason',
  },
  [EXIT.threshold]: { meaning: 'a threshold was not met' },
  [EXIT.invalidScenario]: { meaning: 'the scenario file is invalid' },
  [EXIT.interrupted]: { meaning: 'you pressed Ctrl-C', details: 'With `npx`, the code is 130' },
};

const OF_EVERY_COMMAND: readonly ExitCode[] = [EXIT.ok, EXIT.error, EXIT.usage, EXIT.interrupted];

/**
 * Returns the part of a help text that lists the exit codes of a command. The codes that every command has are always listed.
 * @param cases the further codes of the command, and for any code the case that is special to this command; null if there is none
 */
export function exitCodes(cases: Readonly<Partial<Record<ExitCode, string | null>>>): string {
  const codes = Object.values(EXIT).filter((code) => code in cases || OF_EVERY_COMMAND.includes(code));
  const lines = codes.map((code) => {
    const { meaning } = EXIT_MEANINGS[code];
    const special = cases[code];
    // Any command can also end with an ordinary error.
    const separator = code === EXIT.error ? ', or ' : ': ';
    return `  ${`${code}`.padEnd(4)} ${special ? `${meaning}${separator}${special}` : meaning}`;
  });
  return `\nExit codes:\n${lines.join('\n')}\nSee docs/exit-codes.md for all cases.`;
}
