/** The stores that the safety contract covers (docs/recovery.md), and all ways in which the suite treats one of them differently. */
export const STORES = ['kvctl', 'postgres', 'mariadb', 'redis'] as const;
export type Store = (typeof STORES)[number];

const EXCEPTIONS = {
  'waits only on request': {
    redis: 'A write waits only if the client sends WAIT, so the application does.',
  },
  'stops waiting': {
    mariadb: 'After 10 s a commit succeeds without a replica, so the application reads Rpl_semi_sync_master_status after each.',
  },
  'has no quorum above 1': {
    mariadb: 'Semi-synchronous replication waits for one replica.',
  },
  'acknowledges from memory': {
    redis: 'A write may not be in any file yet, so the suite uses SIGTERM if it stops every node that has one.',
  },
  'cannot be emptied': {
    kvctl: 'It has no command that deletes all keys.',
  },
  'has no statements': {
    kvctl: 'It has no schema and no transactions, and log-end.test.ts truncates its log.',
  },
  'acknowledges without applying': {
    mariadb: 'A replica whose applier has failed goes on receiving. A replica of the others ends, or has no separate applier.',
  },
  'has tables ahead of a truncated log': {
    mariadb: 'Its tables do not recover from the binary log, so such a node may fail, and then needs the restart that it names.',
  },
  'fails after a crash within DDL': {
    mariadb:
      'The recovery of such a replica logs the statement with a GTID of its own, so it gets stuck, and needs the restart that it names.',
  },
  'has no connections to a role': {
    kvctl: 'Its clients send single HTTP requests, and choose the node themselves.',
  },
  'trusts a follower that restarts': {
    kvctl:
      'A follower syncs before it acknowledges, and counts after its start. It cannot detect that its whole directory is an older copy.',
  },
  'gathers when it starts': {
    kvctl: 'A leader collects the writes of a majority at each start, so it may open with an older copy, and still lose nothing.',
  },
  'rolls back with a record': {
    kvctl: 'A follower that returns with writes which the leader has lost rolls them back, and `list --rolled-back` shows them.',
  },
  'promotes without the old leader': {
    kvctl: 'The candidate collects the writes from a majority without their delays, so a slow link does not make a promotion fail.',
  },
} as const satisfies Record<string, Partial<Record<Store, string>>>;

export type Exception = keyof typeof EXCEPTIONS;

/** Returns why the exception applies to the store; undefined if it does not. */
export function reasonFor(store: Store, exception: Exception): string | undefined {
  return (EXCEPTIONS[exception] as Partial<Record<Store, string>>)[store];
}

export function has(store: Store, exception: Exception): boolean {
  return reasonFor(store, exception) !== undefined;
}
