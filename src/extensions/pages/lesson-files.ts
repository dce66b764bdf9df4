/**
 * Reads lessons: files of questions about a cluster, with the actions after each. src/extensions/pages/browser/lesson.ts shows them;
 * docs/teaching.md explains how to write them.
 */
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { basename, join } from 'node:path';
import { z } from 'zod';
import { packageRoot } from '#entry';
import { usage } from '../../cli/options/parsers.ts';
import { readFileWithin, textOf } from '../../io/incoming.ts';
import { expectedBy, formatPath, type Path, readYaml } from '../../io/yaml.ts';
import { fail, ok, type Result } from '../../lib/result.ts';
import { parseDuration } from '../../lib/units.ts';
import { parseAction } from './model/action-text.ts';
import type { Lesson } from './model/lesson.ts';
import { mistakeIn, parseRun } from './simulation/session-text.ts';
import type { Simulation } from './simulation/timed-cluster.ts';

const DIRECTORY = join(packageRoot, 'lessons');
const MAX_BYTES = 2 ** 20;
/** The number before the name gives the order in which the lessons are offered. */
const AROUND_NAME = /^\d+-|\.(?:ya?ml|json)$/gi;

/** YAML reads `answers: [1, 2, 4]` as numbers. They are texts here. */
const text = z.preprocess(
  (value) => (typeof value === 'number' || typeof value === 'boolean' ? `${value}` : value),
  z.string().trim().min(1).max(1_000),
);
const command = z.string().superRefine((line, context) => {
  const action = parseAction(line);
  if (!action.ok) context.addIssue(action.message);
});
const cluster = z.string().superRefine((line, context) => {
  const run = line.includes('\n') ? fail('expected one line, like "followers=5 quorum=3 delay=0-400"') : parseRun(line);
  if (!run.ok) context.addIssue(run.message);
});
/** The page keeps one minute, so a later pause would not show the actions of the step. */
const LATEST_PAUSE_MS = 60_000;
const pauseAfter = z.coerce.string().transform((typed, context) => {
  const duration = parseDuration(typed);
  if (duration.ok && duration.value <= LATEST_PAUSE_MS) return duration.value;
  context.addIssue('expected a duration of at most 60s with its unit, like 500ms or 3s');
  return z.NEVER;
});
const step = z
  .strictObject({
    say: text,
    ask: text,
    answers: z.array(text).min(2).max(6),
    right: z.int().min(1),
    do: z.array(command).default([]),
    pause_after: pauseAfter.optional(),
    look: text,
  })
  .refine(({ answers, right }) => right <= answers.length, { path: ['right'], message: 'expected the number of one of the answers' })
  .refine((each) => !each.do.slice(0, -1).some(isRead), {
    path: ['do'],
    message: 'expected `get` as the last action, because it pauses time',
  })
  .refine((each) => !each.pause_after || !each.do.some(isRead), {
    path: ['pause_after'],
    message: 'expected no later pause, because `get` pauses time',
  });
const schema = z.strictObject({ title: text, cluster, steps: z.array(step).min(1).max(50) }).superRefine((lesson, context) => {
  const run = parseRun(lesson.cluster);
  if (!run.ok) return;
  for (const [at, { do: commands }] of lesson.steps.entries()) {
    for (const [index, line] of commands.entries()) {
      const action = parseAction(line);
      const mistake = action.ok ? mistakeIn(action.value, run.value.settings.followers) : null;
      if (mistake !== null) context.addIssue({ code: 'custom', path: ['steps', at, 'do', index], message: mistake });
    }
  }
});

export function isRead(line: string): boolean {
  const action = parseAction(line);
  return action.ok && action.value.kind === 'read';
}

export function clusterOf({ cluster: line }: Lesson): Simulation {
  const run = parseRun(line);
  // The lesson was checked when it was read.
  if (!run.ok) throw new Error(run.message);
  return run.value.settings;
}

/** Fails with a line for each mistake. */
export function parseLesson(name: string, content: string): Result<Lesson> {
  const source = readYaml(content);
  if (!source.ok) return source;
  const { data, placeOf } = source.value;
  const parsed = schema.safeParse(data);
  if (parsed.success) {
    const steps = parsed.data.steps.map(({ pause_after: pauseAfterMs, ...others }) =>
      pauseAfterMs === undefined ? others : { ...others, pauseAfterMs },
    );
    return ok({ name, ...parsed.data, steps });
  }
  const mistakes = parsed.error.issues.flatMap((issue) => {
    const path = issue.path as Path;
    const tell = (at: Path, expected: string, got: unknown): string =>
      `${formatPath(at)} (${placeOf(at)}): expected ${expected}, got ${(JSON.stringify(got) ?? 'nothing').slice(0, 60)}`;
    if (issue.code === 'unrecognized_keys') return issue.keys.map((key) => tell([...path, key], 'no field of this name', key));
    const got = path.reduce<unknown>((place, member) => (place as Record<string, unknown> | null)?.[member], data);
    return tell(path, expectedBy(issue), got);
  });
  return fail(mistakes.join('\n'));
}

/** Returns the lessons that come with kvctl, in the order in which they build on each other. */
export function allLessons(): readonly Lesson[] {
  return readdirSync(DIRECTORY)
    .sort()
    .map((file) => lessonIn(join(DIRECTORY, file), readFileSync(join(DIRECTORY, file), 'utf8')));
}

/** Reads a lesson that comes with kvctl by its name, or any file. Throws `usage`, with a line for each mistake. */
export async function readLesson(nameOrFile: string, signal?: AbortSignal): Promise<Lesson> {
  const known = allLessons();
  const lesson = known.find(({ name }) => name === nameOrFile);
  if (lesson !== undefined) return lesson;
  if (!/[\\/.]/.test(nameOrFile) && statSync(nameOrFile, { throwIfNoEntry: false }) === undefined) {
    const names = known.map(({ name }) => name).join(', ');
    throw usage(`--lesson: expected one of ${names}, or the path of a file, got ${JSON.stringify(nameOrFile)}`);
  }
  const alternative = 'docs/teaching.md says how to write one';
  const content = await readFileWithin(nameOrFile, MAX_BYTES, `a lesson at ${nameOrFile}`, { alternative, signal });
  return lessonIn(nameOrFile, textOf(content, nameOrFile));
}

function lessonIn(file: string, content: string): Lesson {
  const lesson = parseLesson(basename(file).replaceAll(AROUND_NAME, ''), content);
  if (lesson.ok) return lesson.value;
  throw usage(lesson.message.replaceAll(/^/gm, `${file}: `));
}

/**
 * Returns the part of the page of `kvctl playground` with its lessons. No browser runs it, because it is data, so no policy has
 * to allow it.
 */
export function elementOf(lessons: readonly Lesson[]): string {
  // No text of a lesson can end the element.
  return `<script type="application/json" id="lessons">${JSON.stringify(lessons).replaceAll('<', '\\u003c')}</script>`;
}

/** Returns the page with this lesson in the place of those that come along, so that it begins with it. */
export function withLesson(page: string, lesson: Lesson): string {
  return page.replace(/<script type="application\/json" id="lessons">.*?<\/script>/s, () => elementOf([lesson]));
}
