/** Logs a node's role and the write quorum in force whenever they change. The environment tells neither after the first start. */
import type { Log } from '../../io/log.ts';
import type { Runtime } from './runtime.ts';

/** Returns a function to call after each turn of the core. */
export function stateLogger({ replica, store }: Runtime, log: Log): () => void {
  let loggedLeader: string | null = null;
  let loggedQuorum: number | null = null;
  return () => {
    const { phase, leaderId, nodeId } = replica;
    const isLeader = phase === 'open';
    if (!isLeader && (phase !== 'following' || leaderId === null || leaderId === nodeId)) return;
    if (leaderId !== loggedLeader) log.info({ role: replica.role, leader: leaderId }, isLeader ? 'leads' : 'follows');
    loggedLeader = leaderId;
    const quorum = replica.leader?.quorum ?? store.position().quorum?.quorum ?? null;
    // A follower stores a new quorum before it is in force.
    if (quorum !== loggedQuorum) log.info({ write_quorum: quorum }, isLeader ? 'write quorum in force' : 'write quorum stored');
    loggedQuorum = quorum;
  };
}
