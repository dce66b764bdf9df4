/**
 * Formats the commands that messages suggest, in the form that this user has to type: `npx kvctl status -n two`.
 *
 * A command is formatted where its message is written. Nothing searches finished output for commands, because that output also contains
 * keys and values of users. The entry point of a process sets the invocation, so do not format a command in a constant of a module.
 */

export interface Invocation {
  /** The words that start kvctl. */
  readonly program: string;
  /** Returns the option that selects the current cluster for this command, with a space before it, or an empty string. */
  readonly clusterOptionFor: (command: string) => string;
}

const PLAIN: Invocation = { program: 'kvctl', clusterOptionFor: () => '' };

let invocation = PLAIN;

/** What is not given is reset: the program is `kvctl`, and the cluster is the default one. */
export function setInvocation(given: Partial<Invocation> = {}): void {
  invocation = { ...PLAIN, ...given };
}

export function programName(): string {
  return invocation.program;
}

/**
 * Returns a command line.
 * @param words the command with its arguments, quoted for a shell, such as `restart n2`
 * @param clusterOption such as ` -n two`; by default that of the current cluster
 */
export function commandLine(words: string, clusterOption?: string): string {
  const [command = ''] = words.split(' ', 1);
  return `${invocation.program} ${command}${clusterOption ?? invocation.clusterOptionFor(command)}${words.slice(command.length)}`;
}

/** Returns the command line in backticks, for use in a sentence. */
export function suggest(words: string, clusterOption?: string): string {
  return `\`${commandLine(words, clusterOption)}\``;
}
