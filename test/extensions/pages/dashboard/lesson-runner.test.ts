import { expect, test } from 'vitest';
import { LessonRunner } from '../../../../src/extensions/pages/dashboard/lesson-runner.ts';
import { formatAction } from '../../../../src/extensions/pages/model/action-text.ts';

const STEP = { say: '', ask: '', answers: ['yes', 'no'], right: 2, do: ['kill leader', 'kill n2'], look: '' };

function start(error?: Error) {
  const performed: string[] = [];
  const runner = new LessonRunner(
    { name: 'mine', title: '', cluster: '', steps: [STEP, STEP] },
    {
      lastLeader: () => 'n3',
      perform: async (action) => {
        if (error !== undefined) throw error;
        return { ok: true, command: `${performed.push(formatAction(action))}`, version: null };
      },
      onLine: () => {},
    },
  );
  return { runner, performed };
}

test('a step that two tabs answer runs once, and the next one begins only after it', async () => {
  const { runner, performed } = start();
  await Promise.all([{ at: 0, guess: 2 }, { at: 0, guess: 1 }, { at: 1 }].map((request) => runner.advance(request)));
  expect(performed).toEqual(['kill n3', 'kill n2']);
  expect(runner.line.position).toMatchObject({ at: 0, guess: 2, isDone: true, results: { 0: true } });
  for (const request of [{ at: 1 }, { at: 1 }, { at: 0, guess: 1 }]) await runner.advance(request);
  expect(runner.line.position).toMatchObject({ at: 1, guess: null, isDone: false });
});

test('the next step can begin after an action has thrown', async () => {
  const { runner } = start(new Error('the disk is full'));
  await expect(runner.advance({ at: 0, guess: 2 })).rejects.toThrow('the disk is full');
  await runner.advance({ at: 1 });
  expect(runner.line.position).toMatchObject({ at: 1, guess: null });
});

test.for([{ at: 2 }, { at: 0, guess: 3 }, { at: 0, more: 1 }, null])('the request %j is refused', async (request) => {
  await expect(start().runner.advance(request)).rejects.toMatchObject({ code: 'bad_request' });
});
