/**
 * Formats the commands that messages suggest, in the form that this user has to type: `npx kvctl status -n two`.
 *
 * A command is formatted where its message is written. Nothing searches finished output for commands, because that output also contains
 * keys and values of users. The entry point of a process sets the invocation, so do not format a command in a constant of a module.
 */

/** The cluster that suggested commands are about. */
export interface CommandsFor {
  /** Selects it, with a space before it, like ` -n two`; empty if no option is needed. */
  readonly option: string;
  /** False for a cluster that kvctl did not create. kvctl can then start nodes only in the containers of `compose`. */
  readonly hasProcesses: boolean;
  /** The command of Compose, if the user has started the nodes with it. */
  readonly compose?: string | undefined;
  /** The members that the configuration no longer names, so that no command can start them. */
  readonly removedNodes?: readonly string[] | undefined;
  /** The nodes whose containers of `compose` have refused their variables. */
  readonly misconfiguredNodes?: readonly string[] | undefined;
  /** The nodes whose containers of `compose` were removed. Only Compose creates them again. */
  readonly nodesWithoutContainer?: readonly string[] | undefined;
}

export interface Invocation {
  /** The words that start kvctl. */
  readonly program: string;
  /** The commands that may follow those words, including those of extensions. */
  readonly commandNames: readonly string[];
  /** Returns the option that selects the current cluster for this command, with a space before it, or an empty string. */
  readonly clusterOptionFor: (command: string) => string;
  readonly hasProcesses: boolean;
  /** Set once the command has found a cluster that kvctl did not start. */
  readonly foundCluster?: CommandsFor;
}

const PLAIN: Invocation = { program: 'kvctl', commandNames: [], clusterOptionFor: () => '', hasProcesses: true };

let invocation = PLAIN;

/** What is not given is reset: the program is `kvctl`, and the cluster is the default one. */
export function setInvocation(given: Partial<Invocation> = {}): void {
  invocation = { ...PLAIN, ...given };
}

/** From now on, the next steps in the errors of nodes are worded for this cluster. */
export function setCurrentCluster(foundCluster: CommandsFor): void {
  invocation = { ...invocation, foundCluster };
}

export function currentCluster(): CommandsFor {
  return invocation.foundCluster ?? { option: invocation.clusterOptionFor('status'), hasProcesses: invocation.hasProcesses };
}

export function programName(): string {
  return invocation.program;
}

export function isCommandName(word: string): boolean {
  return invocation.commandNames.includes(word);
}

/**
 * Returns a command line.
 * @param words the command with its arguments, quoted for a shell, such as `restart n2`
 * @param clusterOption such as ` -n two`; by default that of the current cluster
 */
export function commandLine(words: string, clusterOption?: string): string {
  const [command = ''] = words.split(' ', 1);
  const option = clusterOption ?? invocation.clusterOptionFor(command);
  return `${invocation.program} ${command}${option}${words.slice(command.length)}`;
}

/** Returns the command line in backticks, for use in a sentence. */
export function suggest(words: string, clusterOption?: string): string {
  return `\`${commandLine(words, clusterOption)}\``;
}
