/** If no write of a load to the user's own program succeeded, the report shows one response and the log of the leader. */

import type { LabResult } from '../../../extensions/programs/schema.ts';
import type { Reply } from '../labs/api/client.ts';
import { wordsOf } from '../labs/api/exchange.ts';
import type { Lab } from '../labs/lab.ts';

/** Has to be called before the next quorum is set, which removes the leader's log. */
export async function failedWriteOf(lab: Lab, reply: Reply): Promise<LabResult['failed_write']> {
  const log = await lab.leaderLog();
  const response = `${reply.status === null ? 'no response' : `status ${reply.status}`}: ${wordsOf(reply)}`;
  return { response, log: log.split('\n').filter((line) => line.trim() !== '') };
}
