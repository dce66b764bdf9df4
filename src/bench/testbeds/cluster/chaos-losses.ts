/**
 * Counts the acknowledged writes that a chaos test has lost. The history cannot show most of them, because its few keys are overwritten
 * before a client reads them.
 *
 * The ledger (analysis/writes/ledger.ts) judges the writes by the last leader's data, and by the snapshots that the gateway of a database
 * takes at each promotion. kvctl's own nodes take no snapshots, so the rows that they have rolled back are the evidence instead.
 */
import { versionOf } from '../../../cluster/model/key-verdict.ts';
import { KvctlError } from '../../../lib/errors.ts';
import type { Ms } from '../../../lib/units.ts';
import { traitsOf } from '../../../traits/traits.ts';
import { beginningOf } from '../../analysis/event-times.ts';
import type { ChaosLosses } from '../../analysis/schemas/result-schema.ts';
import { type LedgerWrite, StepTally } from '../../analysis/writes/entry.ts';
import { WriteLedger } from '../../analysis/writes/ledger.ts';
import { type RolledBackRow, RolledBackWrites } from '../../analysis/writes/rolled-back-writes.ts';
import type { RequestOutcome } from './chaos-clients.ts';
import { type AuditedRun, hasFinalLeader, readLeader } from './read-leader.ts';
import { collectSnapshots, turnSnapshotsOn } from './read-snapshots.ts';

export class ChaosAudit {
  readonly #context: AuditedRun;
  readonly #ledger: WriteLedger;
  readonly #hasSnapshots: boolean;

  /** Call it before the first fault. */
  static async open(context: AuditedRun): Promise<ChaosAudit> {
    return new ChaosAudit(context, await turnSnapshotsOn(context));
  }

  private constructor(context: AuditedRun, hasSnapshots: boolean) {
    this.#context = context;
    this.#ledger = new WriteLedger(traitsOf(context.cluster.store), context.cluster.leader.id);
    this.#hasSnapshots = hasSnapshots;
  }

  /**
   * Call it once, after the last fault was undone.
   * @param originMs the time of the run from which the times of the outcomes count
   * @param areInSync false if a node may not have rolled back its rows yet
   */
  async count(outcomes: readonly RequestOutcome[], originMs: Ms, areInSync: boolean): Promise<ChaosLosses> {
    const context = this.#context;
    const ledger = this.#ledger;
    const tally = new StepTally('');
    const entries = ledger.add(acknowledgedWrites(outcomes, originMs), tally);
    for (const { operation, outcome, key } of outcomes)
      if (operation === 'delete' && outcome !== 'fail') ledger.addDeleteAttempt(key, context.nowMs());
    const events = context.recorder.events.list(context.nowMs());
    for (const event of events.sort((a, b) => beginningOf(a) - beginningOf(b))) ledger.addEvent(event, tally);
    if (this.#hasSnapshots) for (const snapshot of await collectSnapshots(context)) ledger.addSnapshot(snapshot);
    const reading = (await hasFinalLeader(context, ledger)) ? await readLeader(context, ledger, true) : null;
    const proof = ledger.judge(reading);
    if (reading === null) ledger.closeLost(proof);

    const rolledBack = await readRolledBack(context);
    const lost = new Set(entries.filter((entry) => entry.fate === 'lost' || rolledBack?.isLost(entry)));
    const areRollbacksComplete = rolledBack !== null && areInSync;
    const isKnown = entries.every(
      (entry) => lost.has(entry) || (areRollbacksComplete ? !rolledBack.mayHideLoss(entry) : entry.fate === 'kept'),
    );
    const unreplicated = [...lost].filter(({ isUnreplicated }) => isUnreplicated).length;
    return {
      acknowledged: entries.length,
      lost: lost.size,
      is_exact: isKnown,
      ...(unreplicated > 0 && { unreplicated }),
      ...(rolledBack !== null && { rolled_back: [...lost].filter((entry) => rolledBack.has(entry)).length }),
    };
  }
}

function acknowledgedWrites(outcomes: readonly RequestOutcome[], originMs: Ms): LedgerWrite[] {
  return outcomes.flatMap(({ operation, key, atMs, latencyMs, written }): LedgerWrite[] => {
    if (written === undefined) return [];
    const times = { sentMs: originMs + atMs, acknowledgedMs: originMs + atMs + latencyMs };
    const kind = operation === 'delete' ? 'delete' : 'put';
    const { version, node, required, isUnreplicated } = written;
    return [{ key, kind, version: versionOf(version), node, quorum: required === 0 ? 'none' : 'full', isUnreplicated, ...times }];
  });
}

/** Returns null for a database, and if a node does not send its rows. */
async function readRolledBack({ cluster }: AuditedRun): Promise<RolledBackWrites | null> {
  if (traitsOf(cluster.store).hasGateway) return null;
  const rows: RolledBackRow[] = [];
  try {
    for (const { url } of cluster.nodes) {
      for await (const { key, version, instead, may_lose_acknowledged: mayLose } of cluster.client.rolledBack(url))
        rows.push({
          key,
          version: versionOf(version),
          instead: instead === null ? null : versionOf(instead),
          mayLoseAcknowledged: mayLose !== false,
        });
    }
  } catch (error) {
    if (error instanceof KvctlError) return null;
    throw error;
  }
  return new RolledBackWrites(rows);
}
