/**
 * The state of the page, and how it changes: `step(state, event)` returns the next state. Events are the lines of the stream and
 * the actions of the user. start.ts sends, draws and stores what follows from them.
 */

import type { PageAction } from '../../../cluster/model/action.ts';
import { isAvailable } from '../../../cluster/model/diagnosis.ts';
import type { Ms } from '../../../lib/units.ts';
import type {
  ActionResponse,
  ClusterLine,
  DashboardLine,
  LessonPosition,
  MarkLine,
  ShownCluster,
  ShownNode,
  ShownRefusal,
  ShownWrite,
} from '../model/dashboard-protocol.ts';
import { keptLines, keptWrites } from '../model/kept-history.ts';
import type { Lesson } from '../model/lesson.ts';
import type { NodeRead } from '../simulation/timed-cluster.ts';
import { canWrite } from './write-outlook.ts';

/** For how long a page keeps all lines, unless it is a recording. */
const MINUTE_MS: Ms = 60_000;
const MAX_COMMANDS = 10;

/** What the stream has told of the last minute, and the newest older items (kept-history.ts). Each list has the oldest first. */
export interface Feed {
  readonly spanMs: Ms;
  /** The time of the newest line, on the clock of the dashboard; 0 before the first one. */
  readonly atMs: Ms;
  /** The states of the cluster with the times when they began; the last one is in force. */
  readonly clusters: readonly ClusterLine[];
  readonly writes: readonly ShownWrite[];
  readonly refused: readonly ShownRefusal[];
  readonly marks: readonly MarkLine[];
}

/** Where the cluster of the page runs: as processes, in the page itself, or in the past. */
export type Source = 'real' | 'simulated' | 'recorded';

/** `ended`: the dashboard's process does not answer. `refused`: it answers, but does not know this tab. */
export type PageConnection = 'connecting' | 'live' | 'ended' | 'refused';

export interface LessonProgress extends LessonPosition {
  readonly lesson: Lesson;
}

/** The run that is shown, once more with another quorum. */
export interface Replay {
  readonly quorum: number;
  /** The moment at which both runs are compared, if it is before the one that is shown. */
  readonly atMs?: Ms;
  /** How much of it is computed, 0 to 1. */
  readonly part: number;
  /** What was seen of it; null until it is computed. */
  readonly feed: Feed | null;
}

/** The button that has copied something: Copy link, Share or Embed. */
export type Copied = 'link' | 'share' | 'embed';

export interface State {
  readonly feed: Feed;
  /** Changes whenever the feed is cleared, so that nothing that was computed of one run is shown for another. */
  readonly run: number;
  readonly connection: PageConnection;
  /** The minute in which a user has stopped or moved the time, as it was known then; null while the page follows the newest moment. */
  readonly held: Feed | null;
  /** True if time is paused. That is possible only while `held` is set. */
  readonly isStill: boolean;
  /** 1 is real time, 0.1 ten times slower. */
  readonly speed: number;
  /** What is shown in detail: a write by its version, or a node by its id. */
  readonly chosen: { readonly write: string } | { readonly node: string } | null;
  /** What the dashboard is doing for this page; null if nothing. */
  readonly pending: PageAction | null;
  /** Part of the simulation that is computed before it can be shown, 0 to 1; null if it is complete. */
  readonly computed: number | null;
  /** The node whose promotion may lose acknowledged writes, which needs a confirmation. */
  readonly question: string | null;
  /** A text that is shown until the next action; null to show the generated one. */
  readonly note: string | null;
  /** True while the note is a task that the page can do for the reader. */
  readonly hasTask: boolean;
  /** True if the note says what to do next, which matters more than the reason of an alarm. */
  readonly isNoteNext: boolean;
  /** Why the last action failed; null if it did not. */
  readonly failure: string | null;
  /** What the last actions are called on the command line, the newest first. */
  readonly commands: readonly string[];
  /** The result of the last action if that was a read. */
  readonly reading: NodeRead | null;
  readonly progress: LessonProgress | null;
  readonly lessons: readonly Lesson[];
  /** In a frame of another page: whether it still waits for its reader to play the run. Null in a page of its own. */
  readonly frame: 'poster' | 'running' | null;
  /** What the shown run is compared with; null if it is shown alone. */
  readonly replay: Replay | null;
  readonly isHelpOpen: boolean;
  readonly isProjector: boolean;
  /** What was copied a moment ago; null at other times. */
  readonly copied: Copied | null;
}

export type PageEvent =
  | DashboardLine
  | { readonly kind: 'connection'; readonly connection: PageConnection }
  /** Keeps the minute as it is known now, to look at it again from `nowMs` on. */
  | { readonly kind: 'hold'; readonly isStill: boolean; readonly nowMs: Ms }
  /** Shows the newest moment again, and lets time go by. */
  | { readonly kind: 'follow' }
  | { readonly kind: 'sent'; readonly action: PageAction }
  | { readonly kind: 'answered'; readonly action: PageAction; readonly answer: ActionResponse }
  /** The page has left the run in which an action was sent, so no response will come. */
  | { readonly kind: 'abandoned' }
  /** Another run, or another branch of this one, begins: the feed is cleared. */
  | { readonly kind: 'restart'; readonly spanMs?: Ms }
  /** The page shows another cluster. Only the settings of the page itself stay. */
  | { readonly kind: 'leave' }
  | { readonly kind: 'set'; readonly change: Partial<Omit<State, 'feed' | 'run' | 'held' | 'connection' | 'pending' | 'commands'>> };

export const FIRST_STATE: State = {
  feed: { spanMs: MINUTE_MS, atMs: 0, clusters: [], writes: [], refused: [], marks: [] },
  run: 0,
  connection: 'connecting',
  held: null,
  isStill: false,
  speed: 1,
  chosen: null,
  pending: null,
  computed: null,
  question: null,
  note: null,
  hasTask: false,
  isNoteNext: false,
  failure: null,
  commands: [],
  reading: null,
  progress: null,
  lessons: [],
  frame: null,
  replay: null,
  isHelpOpen: false,
  isProjector: false,
  copied: null,
};

export function step(state: State, event: PageEvent): State {
  switch (event.kind) {
    case 'cluster': {
      const before = state.feed.clusters.at(-1)?.cluster ?? null;
      const isSettled = state.question !== null && settlesQuestion(before, event.cluster);
      const failure = state.failure !== null && endsOutage(before, event.cluster) ? null : state.failure;
      const pending = awaitsOnlyLeader(state.pending, event.cluster) ? null : state.pending;
      return { ...state, feed: withLine(state.feed, event), question: isSettled ? null : state.question, pending, failure };
    }
    case 'writes':
    case 'mark':
    case 'time':
      return { ...state, feed: withLine(state.feed, event) };
    case 'connection':
      return { ...state, connection: event.connection };
    case 'hold':
      return { ...state, held: state.feed, isStill: event.isStill, replay: null };
    case 'follow':
      return { ...state, held: null, isStill: false, replay: null, frame: frameAfterPlay(state) };
    case 'sent':
      return {
        ...state,
        chosen: null,
        failure: null,
        question: null,
        note: null,
        hasTask: false,
        isNoteNext: false,
        replay: null,
        // A write takes as long as its quorum, and nothing has to wait for it.
        pending: event.action.kind === 'write' ? state.pending : event.action,
      };
    case 'answered':
      return withResponse({ ...state, pending: state.pending === event.action ? null : state.pending }, event.action, event.answer);
    case 'abandoned':
      return { ...state, pending: null, failure: null, question: null };
    case 'restart':
      return {
        ...state,
        feed: { ...FIRST_STATE.feed, spanMs: event.spanMs ?? MINUTE_MS },
        run: state.run + 1,
        held: null,
        isStill: false,
        chosen: null,
        computed: null,
        replay: null,
      };
    case 'leave': {
      const { run, connection, lessons, isHelpOpen, isProjector } = state;
      return { ...FIRST_STATE, run: run + 1, connection, lessons, isHelpOpen, isProjector };
    }
    case 'lesson': {
      const next = { ...state, progress: event.lesson && { ...progressOf(event.lesson), ...event.position } };
      // Another tab may have answered the question.
      return isStepRunning(next) ? step(next, { kind: 'follow' }) : next;
    }
    case 'set':
      return { ...state, ...(event.change.isStill === false ? { frame: frameAfterPlay(state) } : {}), ...event.change };
  }
}

function frameAfterPlay({ frame }: State): State['frame'] {
  return frame === null ? null : 'running';
}

/** The question before an unsafe promotion ends when a leader or another node returns, or the cluster is gone. */
function settlesQuestion(before: ShownCluster | null, after: ShownCluster | null): boolean {
  if (before === null || after === null || before.replacedMs !== after.replacedMs) return true;
  const wasAway = (id: string): boolean => before.nodes.some((node) => node.id === id && !isAvailable(node));
  return (after.leader !== null && after.leader !== before.leader) || after.nodes.some((node) => isAvailable(node) && wasAway(node.id));
}

/** An error from an outage would cover the headline that reports its end. The first start of a cluster is no outage. */
function endsOutage(before: ShownCluster | null, after: ShownCluster | null): boolean {
  return before !== null && before.epoch > 0 && after !== null && !canWrite(before) && canWrite(after);
}

/** A restart waits for a leader, which may need further nodes. The reader has to act then, so the restart is no longer shown as pending. */
function awaitsOnlyLeader(pending: PageAction | null, cluster: ShownCluster | null): boolean {
  if (pending?.kind !== 'restart' || cluster === null || cluster.leader !== null) return false;
  return cluster.nodes.some((node) => node.id === pending.nodes && isAvailable(node));
}

function withLine(feed: Feed, line: Exclude<DashboardLine, { kind: 'lesson' }>): Feed {
  const atMs = Math.max(feed.atMs, line.atMs);
  const windowStartMs = atMs - feed.spanMs;
  const isInWindow = (item: { readonly atMs: Ms }): boolean => item.atMs >= windowStartMs;
  switch (line.kind) {
    case 'cluster': {
      // A line that differs only in volatile members updates the last state, and does not begin a new one.
      const last = feed.clusters.at(-1);
      const isSame = last !== undefined && stableFingerprint(last) === stableFingerprint(line);
      const clusters = isSame ? [...feed.clusters.slice(0, -1), { ...line, atMs: last.atMs }] : [...feed.clusters, line];
      return { ...feed, atMs, clusters: keptLines(clusters, windowStartMs) };
    }
    case 'writes': {
      const changed = new Map(line.writes.map((write) => [write.version, write]));
      const writes = keptWrites(feed.writes, windowStartMs).map((write) => {
        const newer = changed.get(write.version);
        changed.delete(write.version);
        return newer ?? write;
      });
      // A recreated cluster uses the versions of the one before again.
      const inOrder = [...writes, ...changed.values()].sort((a, b) => a.atMs - b.atMs);
      return { ...feed, atMs, writes: inOrder, refused: [...feed.refused.filter(isInWindow), ...line.refused] };
    }
    case 'mark':
      return { ...feed, atMs, marks: keptLines([...feed.marks, line], windowStartMs) };
    case 'time':
      return { ...feed, atMs };
  }
}

/** Members of a cluster and its nodes that change with every write or poll. */
const VOLATILE_MEMBERS = ['writesPerSecond', 'stride', 'behind', 'isBehind', 'isEqual', 'candidacy'];

/** Returns a text that is equal for two states that differ only in volatile members. */
function stableFingerprint({ cluster }: ClusterLine): string {
  return JSON.stringify(cluster, (name, value: unknown) => (VOLATILE_MEMBERS.includes(name) ? undefined : value));
}

function withResponse(state: State, action: PageAction, response: ActionResponse): State {
  const commands = response.command === null ? state.commands : [response.command, ...state.commands].slice(0, MAX_COMMANDS);
  if (response.ok || response.lacksOnlyLeader) return { ...state, commands };
  if (action.kind === 'promote' && response.error === 'not_lossless') return { ...state, question: action.nodes };
  return { ...state, commands, failure: response.message };
}

/** Returns what was known at `nowMs`. */
export function feedAt(feed: Feed, nowMs: Ms): Feed {
  const isPast = (item: { readonly atMs: Ms }): boolean => item.atMs <= nowMs;
  const [first, ...later] = feed.clusters;
  return {
    spanMs: feed.spanMs,
    atMs: nowMs,
    clusters: first === undefined ? [] : [first, ...later.filter(isPast)],
    writes: feed.writes.filter(isPast),
    refused: feed.refused.filter(({ atMs, endedMs }) => atMs + endedMs <= nowMs),
    marks: feed.marks.filter(isPast),
  };
}

/** What the page shows. While it follows the cluster, `nowMs` is never before the last change of the cluster. */
export function shownFeed({ feed, held }: State, nowMs: Ms): Feed {
  return withoutEarlierClusters(held === null ? feed : feedAt(held, nowMs));
}

/** Returns the first of the two runs that are compared. */
export function comparedFeed(state: State, nowMs: Ms): Feed {
  return shownFeed(state, state.replay?.atMs ?? nowMs);
}

function withoutEarlierClusters(feed: Feed): Feed {
  const { clusters, writes, refused, marks } = feed;
  const replacedMs = clusters.at(-1)?.cluster?.replacedMs;
  if (replacedMs === undefined) return feed;
  const isOwn = ({ atMs }: { readonly atMs: Ms }): boolean => atMs >= replacedMs;
  return {
    ...feed,
    clusters: clusters.filter(isOwn),
    writes: writes.filter(isOwn),
    refused: refused.filter(isOwn),
    marks: marks.filter(isOwn),
  };
}

/** Returns a lesson as it begins, at its first step or a later one. */
export function progressOf(lesson: Lesson, at = 0): LessonProgress {
  return { lesson, at, guess: null, isDone: false, results: {} };
}

/** True while a question of a lesson has no answer. What answers it is hidden until then. */
export function isQuestionOpen({ progress }: State): boolean {
  return progress !== null && progress.guess === null;
}

/** True between the answer to a question and its explanation. */
export function isStepRunning({ progress }: State): boolean {
  return progress !== null && progress.guess !== null && !progress.isDone;
}

/** Returns all nodes but the one that leads, or led last. */
export function followersOf(cluster: ShownCluster): readonly ShownNode[] {
  return cluster.nodes.filter(({ id }) => id !== (cluster.leader ?? cluster.lastLeader));
}
