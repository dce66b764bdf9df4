/**
 * Plays of submissions. An input of nodes.txt has the services of a Compose file, and its result the leader, its followers, and the ports where each may listen. `five` has
 * a leader with these variables and the services follower1 to follower5, where # stands for their numbers.
 *
 * An input of settings.txt has the leader's variables and files of its program, where ¶ ends a line, and its result the variables for the quorum and the delays.
 */
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import type { Members } from '../../../src/labs/compose/sandbox.ts';
import { findComposeNodes } from '../../../src/labs/compose/services.ts';
import { settingsOf } from '../../../src/labs/compose/settings.ts';
import { variablesNamed } from '../../../src/labs/submission/source-settings.ts';
import { LAB_NAMES, readLabText } from '../../support/lab-compose.ts';
import { expectPlay } from '../../support/play.ts';

function nodesText(services: Members): string {
  const nodes = findComposeNodes(services);
  if (!nodes.ok) return nodes.message;
  const { leader, followers, unlisted, unwatched, doubt } = nodes.value;
  const textOf = (some: readonly (typeof leader)[]) =>
    some.map(({ name, ports, url }) => `${name} (${ports.join(', ')}; ${url})`).join(', ');
  return [
    `${textOf([leader])} leads ${textOf(followers)}`,
    ...(unlisted.length === 0 ? [] : [`not listed: ${textOf(unlisted)}`]),
    ...(unwatched === 0 ? [] : [`others: ${unwatched ?? 'unknown'}`]),
    ...(doubt === null ? [] : [doubt]),
  ].join('\n');
}

function five(variables: string): Members {
  const own = variables.replace(/[^,]*#[^,]*/g, (each) => [1, 2, 3, 4, 5].map((index) => each.replaceAll('#', `${index}`)).join(','));
  const followers = [1, 2, 3, 4, 5].map((index) => [`follower${index}`, { build: '.', expose: [8000] }]);
  const leader = { build: '.', environment: parse(`{ ${own} }`) as unknown, expose: [8000] };
  return { leader, ...Object.fromEntries(followers), postgres: { image: 'postgres', expose: [5432] } };
}

test('nodes.txt', async () => {
  await expectPlay('test/labs/plays/nodes.txt', async (input) =>
    nodesText(input.startsWith('five') ? five(input.slice('five'.length)) : (parse(`{ ${input} }`) as Members)),
  );
});

test('settings.txt', async () => {
  await expectPlay('test/labs/plays/settings.txt', async (input) => {
    const parts = input.split(' + ').map((part) => /^(\S+) ?(.*)$/s.exec(part.replaceAll('¶', '\n')) ?? []);
    const files = parts.flatMap(([, name = '', text = '']) => (name === 'variables' ? [] : [{ name, text }]));
    const [, , variables = ''] = parts.find(([, name]) => name === 'variables') ?? [];
    const { quorum, delay, guessed } = settingsOf({ environment: parse(`{ ${variables} }`) as unknown }, variablesNamed(files));
    const texts = [
      ...(quorum === null ? [] : [`${quorum.name} ${quorum.value ?? 'of unknown value'}`]),
      ...(delay === null ? [] : [`${delay.min} and ${delay.max}: ${delay.range?.join('-') ?? '?'} ${delay.unit ?? 's or ms'}`]),
      ...(guessed.length === 0 ? [] : [`guessed ${guessed.join(', ')}`]),
    ];
    return texts.join('; ') || 'none';
  });
});

test.each(LAB_NAMES)('the nodes of %s are told apart by its own variables', (lab) => {
  const nodes = findComposeNodes((parse(readLabText(lab)) as { services: Members }).services);
  const names = nodes.ok ? [nodes.value.leader, ...nodes.value.followers].map(({ name }) => name) : nodes.message;
  expect(names).toEqual(['leader', 'follower1', 'follower2', 'follower3', 'follower4', 'follower5']);
});
