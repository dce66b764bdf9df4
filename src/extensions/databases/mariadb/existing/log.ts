/** What the binary log of a primary leaves out. A write that is not in it reaches no replica, and its commit waits for none. */
import { list } from '../../../../lib/text.ts';
import { hasErrno } from '../connection.ts';
import type { SqlReplicaStatus } from './dialect.ts';
import { NO_PRIVILEGE, type Primary, SYSTEM_SCHEMAS } from './find-replicas.ts';

export interface LogFindings {
  /** Why the writes of a run cannot be followed through the log. */
  readonly obstacle?: string;
  /** A sentence on the writes of applications that the log leaves out. */
  readonly risk?: string;
  readonly remark?: string;
}

export async function examineLog(
  { connection, dialect, login, account }: Primary,
  variables: ReadonlyMap<string, string>,
): Promise<LogFindings> {
  if (variables.get('log_bin') !== 'ON')
    return { obstacle: 'the server has no binary log (log_bin), which replicas need, so only quorum 0 is measured' };
  const rows = await connection.query<SqlReplicaStatus>(dialect.logStatus).catch((error: unknown) => {
    if (hasErrno(error, NO_PRIVILEGE)) return null;
    throw error;
  });
  if (rows === null) {
    const grant = `run \`GRANT ${dialect.logMonitoring} ON *.* TO ${account}\``;
    if (dialect.name === 'mysql' && variables.get('gtid_mode') !== 'ON')
      return { obstacle: `this user may not see the position of the log, so only quorum 0 is measured: ${grant}` };
    return { risk: `Not checked whether the binary log leaves out databases, whose writes no setting would protect: ${grant}.` };
  }
  const namesIn = (column: string): string[] => `${rows[0]?.[column] ?? ''}`.split(',').filter((name) => name !== '');
  const [only, ignored] = [namesIn('Binlog_Do_DB'), namesIn('Binlog_Ignore_DB')];
  if (only.length > 0 ? !only.includes(login.database) : ignored.includes(login.database))
    return { obstacle: `writes to ${login.database} are not replicated, so only quorum 0 is measured: name another database in the URL` };
  if (only.length > 0) return { risk: `Only writes to ${list(only)} are replicated (binlog_do_db), so no setting protects the others.` };
  if (ignored.length === 0) return {};
  const omitted = `to ${list(ignored)} may not be replicated (binlog_ignore_db)`;
  return ignored.every((name) => SYSTEM_SCHEMAS.includes(name))
    ? { remark: `writes ${omitted}` }
    : { risk: `Writes ${omitted}, so no setting protects them.` };
}
