/** The states that `kvctl status` shows for a node, from which its help and the table of docs/command-line.md are made. */

interface NodeState {
  /** Fits one line of the help. */
  readonly meaning: string;
  /** What to do if n2 has this state, in Markdown. Only the manual has it, because `status` prints the next step itself. */
  readonly remedy: string;
}

export const NODE_STATES: Readonly<Record<string, NodeState>> = {
  running: { meaning: 'it works, and a follower receives every write at once', remedy: 'Nothing.' },
  'catching up': { meaning: 'it receives the writes that it has missed', remedy: 'Wait.' },
  connecting: { meaning: 'it has no connection to the leader yet', remedy: 'Wait.' },
  'cut off': {
    meaning: 'a partition separates it from the leader, or from all other nodes',
    remedy: 'Run `kvctl heal`.',
  },
  paused: { meaning: 'its process was stopped with SIGSTOP, as by `kvctl pause`', remedy: 'Run `kvctl resume n2`.' },
  down: { meaning: 'it does not run (in the JSON and CSV of `status`: `stopped`)', remedy: 'Run `kvctl restart n2`.' },
  unreachable: { meaning: 'it may be running, but does not respond', remedy: 'Read `kvctl logs n2`.' },
  unknown: { meaning: 'kvctl reaches neither this node nor its leader', remedy: 'Check the addresses and the network.' },
  elsewhere: {
    meaning: 'another machine or container engine has started it',
    remedy: 'Run kvctl on that machine, or [set `DOCKER_HOST`](containers.md).',
  },
  failed: {
    meaning: 'it runs, but accepts nothing until it is restarted',
    remedy: 'Read `kvctl logs n2`, and run `kvctl restart n2`.',
  },
  'taking over': {
    meaning: 'it is becoming the leader, and takes no writes yet',
    remedy: 'Wait, or start the nodes that `status` names.',
  },
  'no data': {
    meaning: 'it is new or was purged, and no leader fills it yet',
    remedy: '[Get a leader](protocol.md#nodes-that-lost-their-data).',
  },
  outdated: {
    meaning: 'it has lost stored writes, and no leader fills it yet',
    remedy: '[Promote another node](protocol.md#a-node-that-lost-the-end-of-its-log).',
  },
  blocked: { meaning: "a session on a database's replica stops its replay", remedy: 'End that session.' },
  stuck: {
    meaning: 'it cannot catch up without a repair',
    remedy: 'Do what `status` says. For a database, see [the causes](engines.md#a-stuck-replica).',
  },
  replaced: { meaning: 'it is an old leader that does not know the new one', remedy: 'Run `kvctl heal`.' },
};

/** Returns the part of a help text that lists the states. */
export function nodeStatesHelp(): string {
  const lines = Object.entries(NODE_STATES).map(([state, { meaning }]) => `  ${state.padEnd(12)} ${meaning.replaceAll('`', '')}`);
  return `States:\n${lines.join('\n')}`;
}
