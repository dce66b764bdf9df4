/**
 * The protocol between `kvctl dashboard` and its page, as plain data.
 *
 * The page reads `GET /stream`, which never ends: one JSON document per line (a `DashboardLine`). It begins with the kept past (kept-history.ts) or, with
 * `?since=<atMs>`, with what has changed since then, so that a page that reconnects lacks nothing. Each action of the user is a
 * `POST /actions` with the command as JSON, like `{"command": "kill n6"}`. The response is always an `ActionResponse`. Both calls
 * need the header `Authorization: Bearer <token>`; the token stands behind the `#` of the address that the page was opened with.
 *
 * All times are in ms. `atMs` is Unix time on the clock of the dashboard's process, which never goes back. A page takes the time
 * from the lines, because its own clock may be that of another machine.
 *
 * `ShownCluster` and `ShownNode` extend `SeenCluster` and `SeenNode`, the facts from which diagnosis.ts finds why writes fail.
 */

import type { PageAction } from '../../../cluster/model/action.ts';
import type { SeenCluster, SeenNode } from '../../../cluster/model/diagnosis.ts';
import type { WriteTrace } from '../../../cluster/model/write-trace.ts';
import type { Distribution } from '../../../lib/distribution.ts';
import type { Ms } from '../../../lib/units.ts';
import type { Lesson } from './lesson.ts';

export type DashboardLine = ClusterLine | WritesLine | MarkLine | TimeLine | LessonLine;

/** A lesson begins or goes on, on a cluster that was made for it; null ends the one before. */
export interface LessonLine {
  readonly kind: 'lesson';
  readonly atMs: Ms;
  readonly lesson: Lesson | null;
  /** Absent without a lesson. */
  readonly position?: LessonPosition;
}

export interface LessonPosition {
  /** The step; the first one is 0. */
  readonly at: number;
  /** Number of the answer that the reader has chosen, the first one is 1. */
  readonly guess: number | null;
  /** True when the step has run, and its explanation is shown. */
  readonly isDone: boolean;
  /** Whether the first answer was right, by the number of the step. */
  readonly results: Readonly<Record<number, boolean>>;
}

/** An action of a lesson's step, and what became of it. */
export interface StepResponse {
  readonly action: PageAction;
  readonly answer: ActionResponse;
}

/** Comes once a second. A stream that is silent for three seconds is broken. */
export interface TimeLine {
  readonly kind: 'time';
  readonly atMs: Ms;
  /** Present in the first line of a stream: when the dashboard began. What a page has received before then is from another dashboard. */
  readonly startedMs?: Ms;
}

/**
 * The whole cluster as it was at `atMs`; it replaces the previous line. It is sent after changes, at most four times a second.
 *
 * A page that opens later gets the past without the older lines in which only `behind`, `isBehind`, `isEqual`,
 * `writesPerSecond` or `stride` changed. The remaining lines show since when a node was away, and when the quorum and the delays changed.
 */
export interface ClusterLine {
  readonly kind: 'cluster';
  readonly atMs: Ms;
  /** Null while no cluster of this name runs. */
  readonly cluster: ShownCluster | null;
}

/** A value that cannot be read now, such as the epoch while there is no leader, stays as it was. If it was never read, it is 0 or null. */
export interface ShownCluster extends Required<Omit<SeenCluster, 'kMin' | 'isFirstStart' | 'isStarting' | 'isUnreplicated'>> {
  readonly name: string;
  /** The smallest quorum among the writes that some node may still lack. Present only if it is lower than `quorum`. */
  readonly kMin?: number;
  /** When the cluster was found to be created again, or started again after `down`; otherwise absent. Earlier lines are not its history. */
  readonly replacedMs?: Ms;
  /** Present if a database commits writes without their copies. */
  readonly isUnreplicated?: true;
  /** Present if the quorum of `lastLeader` was lowered by force, so that a safe promotion does not cover all acknowledged writes. */
  readonly hasForcedQuorum?: true;
  /** True if the dashboard has made the cluster, and removes it at its end. */
  readonly isOwn: boolean;
  /** False for a cluster that was named by `--leader`: its nodes can be asked, but not killed, paused, resumed or restarted. */
  readonly hasProcesses: boolean;
  /** Present if `leader` is null only because kvctl cannot reach it: the leader that a follower reports. */
  readonly reportedLeader?: string;
  /** The epoch of `lastLeader`, which is the leader or else the last one that was seen; 0 before there was one. */
  readonly epoch: number;
  /** True if this epoch began with a forced promotion, although acknowledged writes could be lost. */
  readonly isForced: boolean;
  /** Acknowledged writes that were lost when this epoch began, of those that the dashboard has sent or seen; null if that is unknown. */
  readonly lost: number | null;
  /** How long the leader lets a write wait for its quorum. */
  readonly quorumTimeoutMs: Ms;
  /** Writes that the leader accepted in the last second, from all clients. */
  readonly writesPerSecond: number;
  /** The stream contains every n-th write: 1, 2, 4, … */
  readonly stride: number;
  /** Writes per second that the dashboard sends itself; 0: none. */
  readonly rate: number;
  /** All nodes, in the order of the cluster, the leader included. */
  readonly nodes: readonly ShownNode[];
}

export interface ShownNode extends SeenNode {
  /** How many writes the node is behind, as the leader knows; 0 for the leader, null if that is unknown. */
  readonly behind: number | null;
  /** Present if it lacks writes that have no numbers, like those of a database's other clients. */
  readonly isBehind?: true;
  /** True if the node has the same data as the leader, by their checksums; null if writes on their way make that unknown. */
  readonly isEqual: boolean | null;
  /** Simulated delay of what the leader sends to the node; null for the leader itself. */
  readonly delay: Distribution | null;
  /** Probability that a message to the node is lost, 0 to 1. */
  readonly loss: number;
}

/**
 * Writes that are new or have changed since they were sent last, the oldest first. A write comes again, with the same version, whenever
 * more is known of it. Each fact has its time, so the last state of a write describes every earlier moment, too.
 */
export interface WritesLine {
  readonly kind: 'writes';
  readonly atMs: Ms;
  readonly writes: readonly ShownWrite[];
  /** Writes of the dashboard itself that failed for another reason than a missed quorum. */
  readonly refused: readonly ShownRefusal[];
}

/** It extends `WriteTrace`, so that the functions of src/bench/analysis accept it. */
export interface ShownWrite extends WriteTrace {
  /** When the leader accepted the write; its other times count from here. */
  readonly atMs: Ms;
  /**
   * How the write ended for its client (write-endings.ts); null while the client waits, and if the end was not seen. `error` is any other
   * failure of a write of the dashboard itself, which is also listed as refused. The write may be replicated further in any case.
   */
  readonly ended: 'ok' | 'quorum_not_met' | 'client_left' | 'error' | null;
  /** Present for the write of the action `write`, which is shown whatever the stride is. */
  readonly isSingle?: true;
  /** When it ended, since `atMs`. */
  readonly endedMs: Ms | null;
  /** When a leader without this acknowledged write was opened; absent if the write is not known to be lost. */
  readonly lostMs?: Ms;
  /** The later epochs whose leaders have the write, and when that was observed. In any other later epoch, it is lost or unknown. */
  readonly kept?: readonly { readonly epoch: number; readonly afterMs: Ms }[];
  /** What the reports of the nodes add to their acks, the oldest first. */
  readonly sightings?: readonly Sighting[];
}

/** A report has shown that a node has a write, or has ended the earlier evidence, as after a rollback or a restart without data. */
export interface Sighting {
  readonly node: string;
  readonly isStored: boolean;
  /** When it was observed, since the `atMs` of the write. */
  readonly afterMs: Ms;
}

export interface ShownRefusal {
  /** When it was sent. */
  readonly atMs: Ms;
  /** Time until it was refused, or given up. */
  readonly endedMs: Ms;
  /** The code of the error, like `unreachable` or `not_open`. */
  readonly error: string;
}

/** A mark is an event on the timeline: an action by this page or by another user. Lasting effects are in the cluster's lines. */
export interface MarkLine {
  readonly kind: 'mark';
  readonly atMs: Ms;
  /** The observed change, in a few words: `quorum 3 → 5`, `n6 stopped`, `n3 leads`. */
  readonly text: string;
  /** The nodes that it was done to; empty if it concerns all. */
  readonly nodes: readonly string[];
}

export type ActionResponse =
  | {
      readonly ok: true;
      /** The line that does the same in a terminal, like `kvctl kill n6`; null if there is none. */
      readonly command: string | null;
      /** Of the action `write`: the version of the write. */
      readonly version: string | null;
    }
  | {
      readonly ok: false;
      readonly command: string | null;
      /** A code of src/lib/errors.ts. */
      readonly error: string;
      /** What was expected, what was got, and what to do next: the sentence that the command line would print. */
      readonly message: string;
      /**
       * Of a restart with the error `not_ready`: the node runs, and the cluster only lacks a leader. Nodes that are restarted one by one
       * have to pass through this, so a page shows no error, and a lesson goes on.
       */
      readonly lacksOnlyLeader?: true;
    };
