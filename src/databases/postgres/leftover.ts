/**
 * Reports what an interrupted run of an older kvctl left on a PostgreSQL: the table `kvctl_bench`, and in its comment the
 * previous value of `synchronous_standby_names`. Nothing is restored here. The table is replicated, so the value may belong to
 * another server, and an administrator may have set a new one since.
 */
import { escapeLiteral } from 'pg';
import { parseJson } from '../../lib/text.ts';

/** Columns of a query: the comment of the table, and the setting as it is now. */
export interface LeftoverColumns {
  readonly names: string;
  readonly leftover: string | null;
}

export const LEFTOVER_COLUMN = `obj_description(to_regclass('kvctl_bench'), 'pg_class') as leftover`;

const OWNER = 'kvctl bench made this table, and removes it when it ends.';
/** Only kvctl's own runs set such a value: any k of all standbys. */
const CHANGED = /^ANY \d+ \(\*\)$/;

/** Returns the remarks, each with the commands that an administrator can run. */
export function describeLeftovers({ names, leftover }: LeftoverColumns): string[] {
  if (leftover?.startsWith(OWNER) !== true) return [];
  const before = valueIn(leftover.slice(OWNER.length));
  const isChanged = before !== null && CHANGED.test(names) && before !== names;
  return [
    isChanged &&
      `synchronous_standby_names is '${names}', which an interrupted run of an older kvctl may have set; ` +
        `on the server of that run the value was '${before}'. kvctl changes nothing. If this server should have that value, ` +
        `run \`alter system set synchronous_standby_names = ${escapeLiteral(before)}\`, then \`select pg_reload_conf()\``,
    'the table kvctl_bench is left from an interrupted run of an older kvctl: `drop table kvctl_bench` removes it',
  ].filter((line) => line !== false);
}

/** Returns null if the run had changed nothing yet. */
function valueIn(text: string): string | null {
  const { value } = (parseJson(text) ?? {}) as { value?: unknown };
  return typeof value === 'string' ? value : null;
}
