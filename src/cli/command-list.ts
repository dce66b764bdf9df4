/** The names of the core's commands, with their help and what main.ts needs before it loads one. src/commands.ts has their modules. */
import type { Feature } from '../io/host/types.ts';

export type ShortHelp = readonly [options: string, ...examples: string[]];

export interface CommandTraits {
  /** One line for the list of commands and for the command's own help. */
  readonly summary: string;
  readonly group: string;
  /** For `-h` of a command with many options: the names of the usual ones, and the words of each example after the command. */
  readonly shortHelp?: ShortHelp;
  /** True if the command has to put something back when it is interrupted. */
  readonly cleansUp?: boolean;
  /** True if wrong or lost data that the command found before an interrupt still give exit code 3. */
  readonly keepsViolation?: boolean;
  /** True if the command works on processes and files of this machine. Such a command refuses --leader. */
  readonly isLocal?: boolean;
  /** True if scripts call the command in loops. On a running cluster, it does not look for the containers of the Compose file. */
  readonly mustBeQuick?: boolean;
  /** True if the command does not work on the cluster of -n or --leader. */
  readonly hasNoCluster?: boolean;
  /** True if the command needs no administrative call, and so works on a running cluster of another version of kvctl. */
  readonly acceptsAnyProtocol?: boolean;
  /** True if the command deletes data or stops nodes. No typo is corrected to such a command. */
  readonly isDestructive?: boolean;
  /** The command is refused on a system without this feature. */
  readonly feature?: Feature;
  /** True if a shell runs the output, as in `eval "$(kvctl env)"`. Such a shell does not see the exit code. */
  readonly isEvaluated?: boolean;
}

const BASICS = 'Basics';
const CLUSTER = 'Cluster and data';
const FAULTS = 'Faults';
export const EXPERIMENTS = 'Experiments';
export const CHECKING = 'Checking';
export const APPLICATIONS = 'Applications';
const HELP = 'Help';

const CLEANS_UP = { cleansUp: true } as const;
const EXPERIMENT = { ...CLEANS_UP, keepsViolation: true } as const;
const LOCAL = { isLocal: true } as const;
const QUICK = { mustBeQuick: true } as const;
const NO_CLUSTER = { hasNoCluster: true } as const;
const ANY_PROTOCOL = { acceptsAnyProtocol: true } as const;
const DESTRUCTIVE = { isDestructive: true } as const;

export const COMMAND_LIST = {
  up: {
    group: BASICS,
    summary: 'start a cluster: one leader and its followers',
    shortHelp: ['followers quorum delay failover target', '', '--followers 2 --quorum 1 --delay 0-200', '--target compose'],
    ...LOCAL,
    ...CLEANS_UP,
    ...ANY_PROTOCOL,
  },
  down: {
    group: BASICS,
    summary: 'stop one cluster or all; data are kept, unless --purge',
    ...LOCAL,
    ...CLEANS_UP,
    ...DESTRUCTIVE,
    ...ANY_PROTOCOL,
  },
  put: { group: BASICS, summary: 'write a key, or many from a file', ...QUICK, ...ANY_PROTOCOL },
  get: { group: BASICS, summary: 'read a key', ...QUICK, ...ANY_PROTOCOL },
  quorum: { group: BASICS, summary: 'show or set the write quorum', shortHelp: ['force', '', '5', '0'] },
  bench: {
    group: BASICS,
    summary: 'measure what each write quorum costs',
    shortHelp: [
      'quorums delay writes concurrency keys expect',
      '--quorums 1-5 --delay 0-400',
      '--quorums 3 --expect "p(95) < 2000"',
      'my-lab',
    ],
    ...EXPERIMENT,
  },
  parity: {
    group: BASICS,
    summary: 'compare every replica with the leader',
    shortHelp: ['wait full', '', '--wait 20s', 'my-lab'],
    ...CLEANS_UP,
  },
  run: {
    group: BASICS,
    summary: 'run a scenario file and check its expectations',
    shortHelp: ['set dry-run out open', 'lab-2', 'lab-2 --dry-run', 'my.yaml --set steps.0.load.writes=20'],
    ...LOCAL,
    ...EXPERIMENT,
    ...NO_CLUSTER,
  },

  status: { group: CLUSTER, summary: 'show role, version and replication lag of every node', ...ANY_PROTOCOL },
  restart: {
    group: CLUSTER,
    summary: 'restart nodes with their data, also if they are down',
    ...LOCAL,
    ...CLEANS_UP,
    ...DESTRUCTIVE,
    ...ANY_PROTOCOL,
  },
  promote: { group: CLUSTER, summary: 'make another node the leader: switchover or failover', ...DESTRUCTIVE },
  network: { group: CLUSTER, summary: 'show or set the simulated network' },
  del: { group: CLUSTER, summary: 'delete a key', ...DESTRUCTIVE, ...ANY_PROTOCOL },
  list: { group: CLUSTER, summary: 'list keys and values', ...ANY_PROTOCOL },
  ls: { group: CLUSTER, summary: 'list the clusters on this machine', ...LOCAL, ...NO_CLUSTER },
  logs: { group: CLUSTER, summary: 'show the logs of the nodes', ...LOCAL, ...ANY_PROTOCOL },

  kill: { group: FAULTS, summary: 'kill nodes (SIGKILL)', ...LOCAL, ...DESTRUCTIVE, ...ANY_PROTOCOL },
  pause: { group: FAULTS, summary: 'pause nodes (SIGSTOP)', ...LOCAL, ...DESTRUCTIVE, ...ANY_PROTOCOL },
  resume: { group: FAULTS, summary: 'resume paused nodes (SIGCONT)', ...LOCAL, ...ANY_PROTOCOL },
  partition: { group: FAULTS, summary: 'cut the network between nodes', ...DESTRUCTIVE },
  heal: { group: FAULTS, summary: 'undo partitions' },

  scenarios: { group: EXPERIMENTS, summary: 'list the scenarios that come with kvctl', ...NO_CLUSTER },
  report: { group: EXPERIMENTS, summary: 'regenerate the report of an earlier run', ...NO_CLUSTER },
  compare: {
    group: EXPERIMENTS,
    summary: 'compare two runs: better, worse or inconclusive',
    shortHelp: ['expect min-change', 'before after', 'before after --expect "p(95) < 10%"', 'my-lab kvctl'],
    ...CLEANS_UP,
    ...NO_CLUSTER,
  },

  'check-history': {
    group: CHECKING,
    summary: 'check whether a recorded history is linearizable',
    shortHelp: ['timeout only html', 'history.ndjson', 'store/latest/history.edn', 'history.ndjson --html history.html'],
    ...NO_CLUSTER,
  },
  chaos: {
    group: CHECKING,
    summary: 'inject faults under load and check consistency',
    shortHelp: ['for faults failover seed dry-run', '--for 60s', '--for 20s --faults kill,partition', '--for 20s --dry-run'],
    ...LOCAL,
    ...EXPERIMENT,
    ...NO_CLUSTER,
  },

  token: { group: APPLICATIONS, summary: 'print the token for requests to /admin', ...LOCAL, ...ANY_PROTOCOL },

  doctor: { group: HELP, summary: 'check whether this machine can run a cluster', ...NO_CLUSTER },
  completion: { group: HELP, summary: 'print the completion script for bash, zsh or fish', ...NO_CLUSTER },
} as const satisfies Readonly<Record<string, CommandTraits>>;

export type CommandName = keyof typeof COMMAND_LIST;
