/** The page at work: what a reader does, and the texts that were not there before. */

import { expect, vi } from 'vitest';
import { allLessons } from '../../../../src/extensions/pages/lesson-files.ts';
import { type Command, command, flag, number, text } from '../../../support/datadriven/command.ts';
import { goldenTests } from '../../../support/datadriven/golden-tests.ts';
import { expectSoundText } from '../../../support/sound-text.ts';
import { openPage, SmallElement } from './small-document.ts';
import minute from './testdata/minute.json' with { type: 'json' };

/** Returns the text of an element, with a space between those of its children. */
const wordsIn = (element: SmallElement): string =>
  element.childNodes
    .map((child) => (child instanceof SmallElement ? ` ${wordsIn(child)} ` : child.textContent))
    .join('')
    .replace(/ +/g, ' ')
    .trim();

/** Returns the nodes with their states, sentences, buttons with a text, and the moment that is shown. */
const textsOf = (page: SmallElement): string[] => [
  ...page.querySelectorAll('.node').map((node) => `${node.attributes.get('aria-label')}`),
  ...page
    .querySelectorAll('h1, h2, p, button')
    .flatMap((each) => (each.matches('.quorum, .name, .act') || each.textContent.length < 3 ? [] : wordsIn(each))),
  ...page.querySelectorAll('.now').map(({ value }) => `at ${value}`),
];

/** Returns the elements with their attributes, and equal ones in a row once. */
function elementsOf(elements: readonly SmallElement[]): string[] {
  const texts = elements.map(({ localName, attributes, all, textContent }) =>
    [localName, ...attributes.values(), ...(all.length === 0 ? [textContent] : [])].join(' ').trim(),
  );
  return texts.filter((text, index) => text !== texts[index - 1]);
}

const PARTS = ['href', 'protocol', 'hostname', 'hash'] as const;

// The page starts when its module is imported, which happens once. So golden/start has one file.
goldenTests(import.meta, async () => {
  // Fewer nodes and writes are computed sooner.
  const lessons = JSON.stringify(allLessons()).replaceAll('rate=5', 'rate=1').replaceAll('followers=5', 'followers=4');
  const { root, page, news, location, pass, send } = openPage('#lesson=typo', { lessons });
  let before: readonly string[] = [];
  let said: string[] = [];
  vi.stubGlobal('navigator', { clipboard: { writeText: async (text: string) => said.push(`copied ${JSON.stringify(text)}`) } });
  await import('../../../../src/extensions/pages/browser/main.ts');
  const find = (name: string) => {
    const named = page.all.filter((each) => [each.attributes.get('title'), each.textContent].includes(name));
    const found = named.find((each) => each.handlers.size > 0 || each.matches('a')) ?? page.querySelector(name);
    if (found === null) throw new Error(`expected ${name} in the page`);
    return found;
  };
  const fire = (target: SmallElement, type: string) => void target.handlers.get(type)?.({ type, currentTarget: target });
  /** Does it, lets time pass, and returns the texts that are new. */
  const newsAfter = async (act: () => unknown, ms = 200): Promise<string> => {
    said = [];
    await act();
    for (let left = ms; left > 0; left -= 100) await pass(100);
    const texts = [...textsOf(page), `address ${location.hash || 'without #'}`, `view ${root.getAttribute('class') || 'usual'}`];
    const fresh = texts.filter((each) => !before.includes(each));
    before = texts;
    return [...said, ...fresh].join('\n') || 'nothing new';
  };
  const action = (act: (argument: string) => unknown): Command =>
    command({ args: { argument: text }, run: ({ argument }) => newsAfter(() => act(argument)) });
  const replay = async (): Promise<void> => {
    const { start } = await import('../../../../src/extensions/pages/browser/start.ts');
    start((await import('../../../../src/extensions/pages/browser/recording.ts')).recordingMode(minute as never));
  };
  const commands = {
    key: command({
      args: { key: text },
      options: { on: text.optional(), ctrl: flag },
      run: ({ key, on, ctrl }) =>
        newsAfter(() => send('keydown', { key, ctrlKey: ctrl, target: on ? find(on) : root }) || said.push('left to the browser')),
    }),
    wait: command({ args: { ms: number }, run: ({ ms }) => newsAfter(() => {}, ms) }),
    open: action((hash) => send('hashchange', Object.assign(location, { hash }))),
    paste: action((pasted) => send('paste', { clipboardData: { getData: (type: string) => type === 'text' && pasted } })),
    at: action((href) => Object.assign(location, Object.fromEntries(PARTS.map((part) => [part, new URL(href)[part]])))),
    follow: action((name) => send('click', { target: find(name) }) || said.push('left to the browser')),
    click: action((name) => fire(find(name), 'click')),
    drag: action((value) => fire(Object.assign(find('.now'), { value }), 'input')),
    speed: action((value) => fire(Object.assign(find('select'), { value }), 'change')),
    show: action((selector) => said.push(...elementsOf([find(selector), ...find(selector).all]), ...find(selector).drawn)),
    listen: command({ run: () => newsAfter(() => said.push(news.textContent)) }),
    replay: command({ run: () => newsAfter(replay) }),
  };
  const checkOutput = (output: { readonly text: string }): void => {
    expectSoundText(output);
    const [, quorum, mayBeDown] = /^Quorum (\d+): .*, (\d+) followers? may be down/m.exec(output.text) ?? [];
    const followers = page.querySelectorAll('.node').length - 1;
    if (quorum !== undefined) expect(Number(quorum) + Number(mayBeDown), 'the quorum and the followers that may be down').toBe(followers);
  };
  return { commands, checkOutput };
});
