/** Opens the lesson or the run that a link to the playground names. */

import { fail, ok, type Result } from '../../../lib/result.ts';
import type { Ms } from '../../../lib/units.ts';
import type { Lesson } from '../model/lesson.ts';
import { PlaygroundSession } from '../simulation/session.ts';
import { parseRun, type VirtualRun } from '../simulation/session-text.ts';
import { nameAddress, readHash, writeHash } from './address.ts';
import { DEFAULT_RUN, TASK } from './first-task.ts';
import { sessionAt } from './lesson-run.ts';
import type { Player } from './player.ts';
import { progressOf } from './state.ts';

/** A run begins with this much of a past. */
const MINUTE_MS: Ms = 60_000;
/** An embedded run is played from this long before the first action, and for at most this time. */
const LEAD_IN_MS: Ms = 1_500;
const LONGEST_PLAY_MS: Ms = 20_000;
const PAST_NOTE = 'This link shows a run. Drag the time back to see how it came to this.';
/** Stands for a hash that cannot be decoded. Its text is no valid run. */
const UNREADABLE = { text: '?', compared: null, isEmbedded: false } as const;

interface RunOptions {
  readonly hasTask: boolean;
  /** The quorum with which the run is shown a second time; null for none. */
  readonly compared: number | null;
}

export class LinkOpener {
  readonly #player: Player;
  readonly #lessons: readonly Lesson[];
  /** True in a frame of another page. */
  #isEmbedded = false;
  /** The words that name the step of the open lesson; null if no lesson is open. */
  lessonWords: readonly string[] | null = null;

  constructor(player: Player, lessons: readonly Lesson[]) {
    this.#player = player;
    this.#lessons = lessons;
  }

  /** If the hash is invalid, shows the reason and the default run. */
  open(hash: string): void {
    const { text, compared, isEmbedded } = readHash(hash) ?? UNREADABLE;
    this.#isEmbedded = isEmbedded;
    this.lessonWords = null;
    const player = this.#player;
    player.dispatch({ kind: 'leave' });
    player.dispatch({ kind: 'set', change: { frame: isEmbedded ? 'poster' : null } });

    const parsed = this.#parse(text);
    if (parsed.ok && 'lesson' in parsed.value) return this.#openLesson(parsed.value.lesson, parsed.value.stepNumber);
    if (parsed.ok && 'actions' in parsed.value) return this.#openRun(parsed.value, { hasTask: text === '', compared });
    player.dispatch({ kind: 'set', change: { failure: `${this.problemOf(hash)} The usual simulation was started.` } });
    const defaultRun = parseRun(DEFAULT_RUN);
    if (defaultRun.ok) this.#openRun(defaultRun.value, { hasTask: false, compared: null });
  }

  /** Returns a sentence about why the hash cannot be opened; null if it can. */
  problemOf(hash: string): string | null {
    const parsed = this.#parse((readHash(hash) ?? UNREADABLE).text);
    return parsed.ok ? null : `This link is not valid: ${parsed.message}.`;
  }

  /** Brings a new cluster to where a step of the lesson begins. Time stands still while its question is open. */
  beginStep(lesson: Lesson, at: number): void {
    const { settings, actions, now } = sessionAt(lesson, at);
    const words = [`lesson=${lesson.name}`];
    if (at > 0) words.push(`step=${at + 1}`);
    this.lessonWords = [...words];
    if (this.#isEmbedded) words.push('embed=1');
    nameAddress(writeHash(words.join(' ')));
    this.#player.dispatch({ kind: 'abandoned' });
    this.#player.goTo({ session: new PlaygroundSession(settings, actions), toMs: now, isStill: true });
  }

  #parse(text: string): Result<VirtualRun | { readonly lesson: Lesson; readonly stepNumber: number }> {
    const [, name, stepNumber = '1'] = /^lesson=([^ ]*)(?: step=(\d+))?$/.exec(text) ?? [];
    const opensOnlyLesson = text === '' && this.#lessons.length === 1;
    const lesson = opensOnlyLesson ? this.#lessons[0] : this.#lessons.find((each) => each.name === name);
    if (lesson !== undefined) return ok({ lesson, stepNumber: Number(stepNumber) });
    if (name === undefined) return parseRun(text || DEFAULT_RUN);
    const names = this.#lessons.map((each) => each.name).join(', ');
    return fail(`expected one of the lessons ${names}, got "${name}"`);
  }

  #openLesson(lesson: Lesson, stepNumber: number): void {
    const at = Math.min(lesson.steps.length, Math.max(1, stepNumber)) - 1;
    this.#player.dispatch({ kind: 'set', change: { progress: progressOf(lesson, at), frame: this.#isEmbedded ? 'running' : null } });
    this.beginStep(lesson, at);
  }

  #openRun(run: VirtualRun, { hasTask, compared }: RunOptions): void {
    const { settings, actions, untilMs } = run;
    const hasPast = untilMs > 0;
    const pastNote = hasPast && !this.#isEmbedded ? PAST_NOTE : null;
    this.#player.dispatch({ kind: 'set', change: { note: hasTask ? TASK : pastNote, hasTask } });
    const toMs = hasPast ? untilMs : MINUTE_MS;
    const onArrival = (): void => this.#beginToShow(run, toMs, compared);
    this.#player.goTo({ session: new PlaygroundSession(settings, actions), toMs, isStill: hasPast || this.#isEmbedded, onArrival });
  }

  /** Starts the comparison that the link asks for, or else rewinds an embedded run to just before its first action. */
  #beginToShow({ settings, actions }: VirtualRun, endMs: Ms, compared: number | null): void {
    const quorums = actions.flatMap(({ action }) => (action.kind === 'quorum' ? [action.quorum] : []));
    const lowestQuorum = Math.min(settings.quorum, ...quorums);
    if (compared !== null && compared > lowestQuorum && compared <= settings.followers) {
      this.#player.dispatch({ kind: 'set', change: { replay: { quorum: compared, part: 0, feed: null } } });
      return;
    }
    const first = actions.find(({ atMs }) => atMs > endMs - LONGEST_PLAY_MS);
    if (this.#isEmbedded && first !== undefined) this.#player.dispatch({ kind: 'hold', isStill: true, nowMs: first.atMs - LEAD_IN_MS });
  }
}
