/** A replica cannot apply a change while one of its clients holds a lock or a snapshot that conflicts with it. */
import { list } from '../../../lib/text.ts';

export interface BlockingSession {
  readonly id: number;
  readonly user: string;
}

/** Returns null without sessions. `endOf` returns the statement that ends one. */
export function describeBlockedReplay(node: number, sessions: readonly BlockingSession[], endOf: (id: number) => string): string | null {
  if (sessions.length === 0) return null;
  const names = list(sessions.map(({ id, user }) => `session ${id} of user ${JSON.stringify(user)}`));
  const statements = sessions.map(({ id }) => endOf(id)).join('; ');
  const transactions = sessions.length === 1 ? 'its transaction' : 'their transactions';
  return `the replay on n${node + 1} is blocked by ${names}: end ${transactions}, or run \`${statements}\` on n${node + 1}`;
}
