// The programs that kvctl starts: the name of each, and its source in src/. A build has them by name. The names do not change, because a command that
// runs during an upgrade starts its next nodes from the new build.
/** @type {Readonly<Record<string, string>>} */
export const PROGRAMS = {
  // The table of commands, which calls src/cli/main.ts.
  'cli/main': 'commands',
  'node/main': 'store/node/main',
  'node/store/sqlite-worker': 'store/node/store/sqlite-worker',
  'bench/chaos/judge-worker': 'bench/checker/judge-worker',
  'cluster/launcher': 'cluster/drivers/process/launcher',
  'cluster/watchdog': 'cluster/lifecycle/watchdog-main',
  'io/exec-alone': 'io/host/linux-exec-alone',
  'io/open-browser': 'io/open-browser',
  'cluster/engine/exec': 'extensions/databases/engines/exec',
  'databases/gateway/main': 'extensions/databases/engines/gateway/main',
};
