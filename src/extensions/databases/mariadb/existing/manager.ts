/** Recognises Orchestrator by the user with which it stays connected. Its manual calls that `orchestrator` or `orc_client_user`. */
import type { Topology } from '../../../../traits/advice/topology.ts';
import type { Primary } from './find-replicas.ts';

const ORCHESTRATOR = /^(?:orchestrator|orc_)/i;

export interface ManagerFindings extends Pick<Topology, 'manager'> {
  readonly remark?: string;
}

/** Requires a connected replica. Without PROCESS, the server omits its connection and those of all other users, and reports no error. */
export async function findManager({ connection, account }: Primary): Promise<ManagerFindings> {
  const sessions = await connection.query<{ user: string; command: string }>(
    'select distinct user as user, command as command from information_schema.processlist',
  );
  const own = sessions.find(({ user }) => ORCHESTRATOR.test(user));
  if (own !== undefined) return { manager: { name: 'Orchestrator', sign: `the user ${JSON.stringify(own.user)}`, owns_setting: true } };
  if (sessions.some(({ command }) => command.startsWith('Binlog Dump'))) return {};
  return { remark: `not checked whether Orchestrator is connected: run \`GRANT PROCESS ON *.* TO ${account}\`` };
}
