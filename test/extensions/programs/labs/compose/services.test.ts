/** The nodes of a submission, and its variables for the quorum and the delays. */

import { expect, test } from 'vitest';
import { parse } from 'yaml';
import type { YamlMapping } from '../../../../../src/extensions/programs/labs/compose/sandbox.ts';
import { findComposeNodes } from '../../../../../src/extensions/programs/labs/compose/services.ts';
import { settingsOf } from '../../../../../src/extensions/programs/labs/compose/settings.ts';
import { variablesNamed } from '../../../../../src/extensions/programs/labs/submission/source-settings.ts';
import { command } from '../../../../support/datadriven/command.ts';
import { goldenTests } from '../../../../support/datadriven/golden-tests.ts';
import { filesOf } from '../../../../support/datadriven/values.ts';
import { LAB_NAMES, readLabText } from '../../../../support/lab-compose.ts';

function nodesText(services: YamlMapping): string {
  const nodes = findComposeNodes(services);
  if (!nodes.ok) return nodes.message;
  const { leader, followers, unlisted, otherFollowerCount: unwatched, whyQuorumUnclear: doubt } = nodes.value;
  const textOf = (role: string) => (node: typeof leader) => `${role} ${node.name}: ports ${node.ports.join(', ')}, ${node.url}`;
  return [
    textOf('leader')(leader),
    ...followers.map(textOf('follower')),
    ...unlisted.map(textOf('not listed')),
    ...(unwatched === 0 ? [] : [`others: ${unwatched ?? 'unknown'}`]),
    ...(doubt === null ? [] : [doubt]),
  ].join('\n');
}

function five(variables: string): YamlMapping {
  const own = variables.replace(/[^,]*#[^,]*/g, (each) => [1, 2, 3, 4, 5].map((index) => each.replaceAll('#', `${index}`)).join(','));
  const followers = [1, 2, 3, 4, 5].map((index) => [`follower${index}`, { build: '.', expose: [8000] }]);
  const leader = { build: '.', environment: parse(`{ ${own} }`) as unknown, expose: [8000] };
  return { leader, ...Object.fromEntries(followers), postgres: { image: 'postgres', expose: [5432] } };
}

/** The body has files of the program. The file `variables` has the leader's variables in the Compose file. */
function settingsText(body: string): string {
  const { variables = [], sources = [] } = Object.groupBy(filesOf(body), ({ name }) => (name === 'variables' ? 'variables' : 'sources'));
  const environment: unknown = parse(`{ ${variables[0]?.text ?? ''} }`);
  const { quorum, delay, guessed } = settingsOf({ environment }, variablesNamed(sources));
  const lines = [
    ...(quorum === null ? [] : [`quorum: ${quorum.name} = ${quorum.value ?? 'unknown'}`]),
    ...(delay === null
      ? []
      : [`delays: ${delay.min} and ${delay.max} = ${delay.range?.join('-') ?? 'unknown'}, in ${delay.unit ?? 's or ms'}`]),
    ...(guessed.length === 0 ? [] : [`guessed: ${guessed.join(', ')}`]),
  ];
  return lines.join('\n') || 'none';
}

goldenTests(import.meta, () => ({
  commands: {
    /** The body has the services of a Compose file. */
    nodes: command({ body: 'required', run: ({ body }) => nodesText(parse(`{ ${body} }`) as YamlMapping) }),
    /** The body has the variables of a leader beside follower1 to follower5. A variable with # stands for five, with their numbers. */
    'five-followers': command({ body: 'optional', run: ({ body }) => nodesText(five(body)) }),
    settings: command({ body: 'required', run: ({ body }) => settingsText(body) }),
  },
}));

test.each(LAB_NAMES)('the nodes of %s are told apart by its own variables', (lab) => {
  const nodes = findComposeNodes((parse(readLabText(lab)) as { services: YamlMapping }).services);
  const names = nodes.ok ? [nodes.value.leader, ...nodes.value.followers].map(({ name }) => name) : nodes.message;
  expect(names).toEqual(['leader', 'follower1', 'follower2', 'follower3', 'follower4', 'follower5']);
});
