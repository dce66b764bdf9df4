/**
 * Connects the parts of a running dashboard. The observer and the load report to the feed, whose lines the server sends to the pages.
 * The actions of a page go the other way, to the cluster and the load.
 */

import type { Engines } from '../../../cluster/drivers/engines.ts';
import { nodeEntry } from '../../../io/installation.ts';
import { traitsOf } from '../../../traits/traits.ts';
import { formatAction } from '../model/action-text.ts';
import { DashboardFeed } from '../model/dashboard-feed.ts';
import type { DashboardLine } from '../model/dashboard-protocol.ts';
import type { Lesson } from '../model/lesson.ts';
import { perform } from './actions.ts';
import type { ChosenCluster } from './choose-cluster.ts';
import { LessonRunner } from './lesson-runner.ts';
import { Load } from './load.ts';
import { LossSearch } from './loss-search.ts';
import { nowMs, Observer } from './observer.ts';
import { DashboardServer } from './server.ts';

interface DashboardSetup {
  readonly cluster: ChosenCluster;
  readonly lesson: Lesson | null;
  /** Writes per second at the beginning. */
  readonly rate: number;
  readonly token: string;
  readonly signal: AbortSignal;
  /** Receives what is sent to the pages. */
  readonly onLines: (lines: readonly DashboardLine[]) => void;
  readonly warn: (text: string) => void;
  readonly engines: Engines;
}

export class Dashboard {
  readonly load: Load;
  readonly observer: Observer;
  readonly server: DashboardServer;
  readonly #setup: DashboardSetup;
  readonly #feed = new DashboardFeed();
  readonly #startedMs = nowMs();
  readonly #closing = new AbortController();
  /** Aborts at Ctrl-C, and at `close`. */
  readonly #signal: AbortSignal;
  readonly #lesson: LessonRunner;

  constructor(setup: DashboardSetup) {
    this.#setup = setup;
    this.#signal = AbortSignal.any([setup.signal, this.#closing.signal]);
    this.load = new Load(setup.rate, {
      leader: () => this.observer.leader,
      awaitReading: () => losses.awaitReading(this.observer.leader),
      onAcknowledged: (key, version) => losses.fates.noteAcknowledged(key, version),
      onReport: (report) => this.#feed.noteOwnWrite(report, nowMs()),
      onRefused: (write) => this.#send(this.#feed.recordRefused([write], nowMs())),
    });
    const losses = new LossSearch({
      feed: this.#feed,
      onLines: (lines) => this.#send(lines),
      refresh: () => this.observer.refresh(),
      signal: this.#signal,
    });
    this.observer = new Observer({
      find: setup.cluster.find,
      feed: this.#feed,
      rate: () => this.load.rate,
      lostIn: (epoch) => losses.fates.lostIn(epoch),
      onLeader: (leader) => losses.review(leader),
      beforeTrace: async ({ url, client, store }) => {
        // The trace of a database has only writes that have ended.
        if (!traitsOf(store).hasGateway) await this.load.findVersions(url, client);
      },
      onReplaced: () => losses.forget(),
      onLines: (lines) => this.#send(lines),
    });
    const actions = {
      name: setup.cluster.name,
      find: setup.cluster.find,
      load: this.load,
      look: async () => {
        await setup.cluster.refresh?.();
        await this.observer.refresh();
      },
      readTrace: () => this.observer.readTrace(),
      warn: setup.warn,
      signal: this.#signal,
      entry: nodeEntry(),
      engines: setup.engines,
    };
    this.#lesson = new LessonRunner(setup.lesson, {
      lastLeader: () => this.#feed.cluster?.lastLeader ?? null,
      perform: (action) => perform({ command: formatAction(action) }, actions),
      onLine: (line) => this.#send([line]),
    });
    this.server = new DashboardServer({
      token: setup.token,
      history: (sinceMs) => this.#history(sinceMs),
      act: (body) => perform(body, actions),
      advanceLesson: (body) => this.#lesson.advance(body),
    });
  }

  /** Returns at Ctrl-C. If the observer or the load fails, the other one runs until `close`. */
  async run(): Promise<void> {
    await Promise.all([this.observer.run(this.#signal), this.load.run(this.#signal)]);
  }

  async close(): Promise<void> {
    this.#closing.abort();
    await this.server.close();
  }

  #send(lines: readonly DashboardLine[]): void {
    this.#setup.onLines(lines);
    this.server.send(lines);
  }

  #history(sinceMs: number): readonly DashboardLine[] {
    const atMs = nowMs();
    const { line } = this.#lesson;
    const lesson = line.atMs > sinceMs ? [line] : [];
    return [{ kind: 'time', atMs, startedMs: this.#startedMs }, ...lesson, ...this.#feed.history(sinceMs, atMs)];
  }
}
