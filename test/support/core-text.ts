/** Prints what happens in a core cluster in lines that can be read without knowing the code. */

import type { CoreNode, VirtualMessage } from '../../src/cluster/simulation/stepped-cluster.ts';
import type { Link } from '../../src/store/core/link.ts';
import type { Effect, PeerRequest, PeerResponse, WriteFailure } from '../../src/store/core/message.ts';
import type { KvRecord, OpenedEpochs, Position } from '../../src/store/core/record.ts';
import { compareVersions, formatVersion } from '../../src/store/core/version.ts';

/** Returns for example `a=1@1.4 b=gone@1.5`. */
export function formatRecords(records: Iterable<KvRecord>): string {
  return [...records].map(({ key, value, version }) => `${key}=${value ?? 'gone'}@${formatVersion(version)}`).join(' ') || 'nothing';
}

function formatMessage({ id, from, to, body }: VirtualMessage): string {
  return `${from.slice(1)}->${to.slice(1)} #${id} ${body.t === 'request' ? formatRequest(body.message) : formatAnswer(body.message)}`;
}

export function formatRequest(message: PeerRequest): string {
  switch (message.t) {
    case 'preVote':
      return message.isHandover ? 'I cannot lead: will you?' : 'where do you stand?';
    case 'vote':
      return `promise me epoch ${message.epoch}${message.isBootstrap ? ', to be born' : ''}`;
    case 'rows':
      return `what do you hold above ${formatVersion(message.since)}?`;
    case 'install': {
      const rows = [...message.rows].map(([key, row]) => (row === null ? `${key}=nothing` : formatRecords([row]))).join(' ');
      return `reach epoch ${message.epoch} (${formatHistory(message.history)}): to ${formatVersion(message.after)} ${rows === '' ? 'nothing differs' : `it has ${rows}`}`;
    }
    case 'replicate': {
      const { page, records, head, committedThrough, incarnation, hasLeft, successor } = message;
      const known = `(head ${formatVersion(head)}, committed ${formatVersion(committedThrough)}, ${formatPromised(message)}${successor ? `, ${successor} leads next` : hasLeft ? ', look for another leader' : ''})`;
      if (page !== null)
        return `page after ${formatVersion(page.since)} to ${formatVersion(page.coversTo)} of ${formatVersion(page.head)}: ${formatRecords(records)} ${known}`;
      return `${records.length > 0 ? formatRecords(records) : incarnation === null ? 'who are you?' : 'no news'} ${known}`;
    }
  }
}

/** Returns `k_min 1`, and the quorum before it if that is another one. */
function formatPromised({ quorum, kMin }: Pick<Position, 'quorum' | 'kMin'>): string {
  return `${quorum === null || quorum.quorum === kMin ? '' : `quorum ${quorum.quorum}, `}k_min ${kMin ?? 'unknown'}`;
}

/** Returns for example `1 <- 0.0, 2 <- 1.3`. */
function formatHistory(history: OpenedEpochs): string {
  return history
    .map(({ epoch, completeTo, isForced }) => `${epoch} <- ${formatVersion(completeTo)}${isForced ? ' by force' : ''}`)
    .join(', ');
}

export function formatAnswer(message: PeerResponse): string {
  switch (message.t) {
    case 'rows':
      return `to ${formatVersion(message.page.coversTo)} of ${formatVersion(message.page.head)}: ${formatRecords(message.rows)}`;
    case 'installed': {
      const { answer, suspects, checkedTo } = message;
      const named = suspects.length === 0 ? 'none left' : suspects.map(({ key, version }) => `${key}@${formatVersion(version)}`).join(' ');
      return `what may be rolled back, to ${formatVersion(checkedTo)}: ${named}; ${formatAnswer(answer)}`;
    }
    case 'refused':
      return `refused: ${message.code}, I promised epoch ${message.epoch}`;
    case 'position': {
      const promise = message.promisedTo === null ? 'promised nothing' : `promised epoch ${message.promisedEpoch} to ${message.promisedTo}`;
      return `I stand at ${formatVersion(message.watermark)}, ${promise}${message.isBlank ? ', blank' : ''}`;
    }
    case 'replicated': {
      const { watermark, cursor, movedInEpoch, isBlank, isCounted } = message;
      const isScanning = compareVersions(watermark, cursor) !== 0;
      const scan = isScanning ? `, scanned to ${formatVersion(cursor)} of epoch ${movedInEpoch}` : '';
      return `stored; watermark ${formatVersion(watermark)}${scan}${isBlank ? ', blank' : isCounted ? '' : ', not counted'}`;
    }
  }
}

/** How the script shows the level at which a node logs something. */
const NOTE_VERBS = { info: 'notes', warn: 'warns', error: 'reports an error' } as const;

/** Returns null for effects that tell a reader nothing. */
export function formatEffect(node: Pick<CoreNode, 'id' | 'replica'>, effect: Effect, message: VirtualMessage | null): string | null {
  const { id } = node;
  switch (effect.t) {
    case 'persist': {
      // A leader stores its position with every record, which tells little.
      const position = node.replica.leader !== null && effect.records.length > 0 ? undefined : effect.position;
      const cursor =
        position === undefined || compareVersions(position.cursor, position.watermark) === 0
          ? ''
          : ` and cursor ${formatVersion(position.cursor)}`;
      const at = position === undefined ? '' : `, watermark ${formatVersion(position.watermark)}${cursor}, ${formatPromised(position)}`;
      const gone = (effect.replacements ?? []).map(({ rolledBack, record }) => {
        const instead = record === null ? 'nothing' : formatRecords([record]);
        return `${formatRecords([rolledBack])} for ${instead}`;
      });
      const what = gone.length > 0 && effect.records.length === 0 ? '' : ` stores ${formatRecords(effect.records)}`;
      return `${id}${gone.length > 0 ? ` rolls back ${gone.join(', ')}` : ''}${what}${at}`;
    }
    case 'saveHard': {
      const { promisedEpoch, promisedTo, blank } = effect.state;
      return `${id} promises epoch ${promisedEpoch} to ${promisedTo}${blank ? ', still blank' : ''}`;
    }
    case 'send':
      return message === null ? `${id.slice(1)}->${effect.to.slice(1)} no node answers the call` : formatMessage(message);
    case 'respond':
      return message === null ? null : formatMessage(message);
    case 'reply': {
      const { result } = effect;
      if (!result.ok) return `write ${effect.id}: ${formatFailure(result)}`;
      const { version, acks, quorum, clusterQuorum, existed, storeMs, quorumMs, floorMs } = result;
      const times = `store ${storeMs} ms, quorum ${quorumMs} ms, floor ${floorMs} ms`;
      return `write ${effect.id}: ok at ${formatVersion(version)} with ${acks} of ${quorum} acks${existed ? ', existed' : ''}${quorum < clusterQuorum ? ', at risk' : ''} (${times})`;
    }
    case 'quorumReply': {
      const { result } = effect;
      return result.ok ? `quorum ${result.previous} -> ${result.quorum}` : `quorum: ${formatFailure(result)}`;
    }
    case 'promoteReply': {
      const { result } = effect;
      if (!result.ok) return `promote: ${formatFailure(result)}`;
      const { epoch, responders, missing, losslessForQuorum, recovered, quorum, isDryRun, isForced } = result;
      const others = missing.length === 0 ? '' : `, without ${missing.join(' ')}`;
      const how = `${others}${isForced ? ', by force' : ''}, lossless for a quorum of ${losslessForQuorum}, ${recovered} recovered, quorum ${quorum}`;
      return `promote: ${isDryRun ? 'could open' : 'opened'} epoch ${epoch} with ${responders.join(' ')}${how}`;
    }
    case 'readReady': {
      if (effect.record === 'in-store') return `read ${effect.id}: what the store holds`;
      return `read ${effect.id}: ${effect.record === null ? 'nothing committed' : formatRecords([effect.record])}`;
    }
    case 'readFailed':
      return `read ${effect.id}: ${formatFailure(effect.result)}`;
    case 'note':
      return `${id} ${NOTE_VERBS[effect.level]}: ${effect.event}${formatDetails(effect.data)}`;
  }
}

function formatFailure({ code, message, detail }: WriteFailure): string {
  return `${code}: ${message}${formatDetails(detail)}`;
}

/** Returns for example ` (followers 3, missing n2 n3)`. */
function formatDetails(details: Readonly<Record<string, unknown>>): string {
  const texts = Object.entries(details).map(([name, value]) => `${name} ${Array.isArray(value) ? value.join(' ') || 'none' : value}`);
  return texts.length === 0 ? '' : ` (${texts.join(', ')})`;
}

/** Returns one line for the node, and one for each link of a leader. */
export function formatNode(node: CoreNode): string[] {
  const { replica, id } = node;
  if (!node.isRunning) return [`${id} is down`];
  const position = replica.nodePosition();
  const what = [
    `${replica.role} ${replica.phase}, epoch ${replica.epoch}`,
    `head ${formatVersion(replica.head)}`,
    `watermark ${formatVersion(position.watermark)}`,
    `committed ${formatVersion(replica.committedThrough)}`,
    ...(position.isBlank ? ['blank'] : []),
  ];
  const lines = [`${id} ${what.join(', ')}`];
  if (replica.waitingFor !== null) lines.push(`  waits: ${replica.waitingFor}`);
  const { leader } = replica;
  if (leader !== null) {
    lines.push(`  quorum ${leader.quorum}, k_min ${leader.kMin}, ${leader.pendingWrites.waiting} waiting`);
    for (const link of leader.links) lines.push(`  ${formatLink(link)}`);
  }
  const { wakeAt } = node;
  lines.push(
    `  holds ${formatRecords(node.store.dump({ tombstones: true }).rows())}${Number.isFinite(wakeAt) ? `; wakes at ${wakeAt}` : ''}`,
  );
  return lines;
}

function formatLink(link: Link): string {
  const marks = [
    link.isUp ? 'up' : 'down',
    `watermark ${formatVersion(link.watermark)}`,
    `${link.inFlight} in flight`,
    `${link.queued} queued`,
  ];
  if (link.isBlank) marks.push('blank');
  return `${link.node}: ${link.state}, ${marks.join(', ')}`;
}
