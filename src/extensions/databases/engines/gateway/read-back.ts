/** Reads the settings of a server into the gateway's state (readings.ts), to detect a drift. */
import type { GatewayContext } from './context.ts';
import { NODE_STATUS_TIMEOUT_MS } from './servers.ts';

/** Returns false, and records nothing, if the gateway was changing the server meanwhile. Throws if the server does not respond. */
export async function readBack(context: GatewayContext, node: number): Promise<boolean> {
  const { engine, leadership, reconciler, readings, quorums, servers, tracker, time, log } = context;
  // An engine lacks this method if its settings cannot change while the server runs, so there is no drift to detect.
  if (engine.readSettings === undefined) return true;
  const { phase, roles } = leadership;
  const role = reconciler.roleOf(node);
  // False after a restart of the primary, during a promotion or a change of the quorum, and if the node has got another role.
  const isUnchanged = (): boolean => phase === leadership.phase && leadership.change === null && role === reconciler.roleOf(node);
  if (role === null || phase.name !== 'open' || !isUnchanged()) return false;
  const quorum = role.name === 'primary' ? role.quorum : null;
  const reading = await servers.awaitResponse(node, NODE_STATUS_TIMEOUT_MS, engine.readSettings(node, quorum));
  tracker.recordContact(node, time.now());
  // A reading counts only for one incarnation.
  const incarnation = await servers.incarnationOf(node);
  // Only the primary has a quorum, and `phase.incarnation` is the one in which it was opened.
  const hasPrimaryRestarted = quorum !== null && incarnation !== phase.incarnation;
  if (!isUnchanged() || hasPrimaryRestarted) return false;
  const known = readings.of(node).drifts;
  readings.record(node, { ...reading, epoch: roles.epoch, incarnation });
  for (const { name, value, expected } of reading.drifts) {
    if (known.some((drift) => drift.name === name && drift.value === value)) continue;
    log.warn({ setting: name, found: value, expected }, `a setting of ${servers.idOf(node)} was changed outside kvctl`);
  }
  // A drift can lower the server's quorum, as from 3 to 1. The gateway cannot tell when it began, so any write since kvctl last raised the
  // quorum may have had the lower one, which decides whether a promotion is safe. `quorums.recent` is the lowest quorum of these writes.
  // `willUse` lowers it, and so applies to these past writes as well as to future ones.
  const effective = readings.effectiveQuorum(leadership.quorum);
  if (effective < quorums.recent) quorums.willUse(effective);
  return true;
}
