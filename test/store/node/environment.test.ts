/** What a node makes of its environment: the mistakes, or the settings that differ from those of a leader of four nodes. */
import { join } from 'node:path';
import { expect } from 'vitest';
import { z } from 'zod';
import { formatDistribution } from '../../../src/lib/distribution.ts';
import { type NodeConfig, parseEnvironment } from '../../../src/store/node/config.ts';
import { assignmentsOf, command, type Output, text } from '../../support/datadriven/command.ts';
import { goldenTests } from '../../support/datadriven/golden-tests.ts';
import { LAB_NAMES, readLab } from '../../support/lab-compose.ts';
import { configOf } from '../../support/node-config.ts';

type Texts = Readonly<Record<string, string>>;

const NODES = [1, 2, 3, 4].map((index) => `n${index}=http://127.0.0.1:${7999 + index}`).join(',');
const LEADER = { ROLE: 'leader', NODES };
/** The variables of the container image (Dockerfile). */
const IMAGE = { HOST: '0.0.0.0', DATA_DIR: '/data' };

function textOf(value: unknown): string {
  if (Array.isArray(value)) return value.join(',') || 'none';
  return typeof value === 'object' ? JSON.stringify(value) : `${value}`;
}

function settingsOf({ dialect, seed, limits, members, network, defaultLink, publicUrls, ...rest }: NodeConfig, hasSeed = false): Texts {
  const delays = [...network].map(([id, { delay }]) => `${id}=${formatDistribution(delay)}`);
  const usual = formatDistribution(defaultLink.delay);
  const all = {
    dialect: dialect?.name ?? 'native',
    members: members.map(({ id, url }) => `${id}=${url}`),
    publicUrls: [...publicUrls].map((pair) => pair.join('=')),
    seed: hasSeed ? seed : 'random',
    delay: [usual, ...delays.filter((delay) => !delay.endsWith(`=${usual}`))],
    ...rest,
    ...limits,
  };
  return Object.fromEntries(Object.entries(all).map(([name, value]) => [name, textOf(value)]));
}

const DEFAULTS = settingsOf(configOf(LEADER));

const linesOf = (settings: readonly (readonly string[])[]): string => settings.map((pair) => pair.join(': ')).join('\n');

function resultOf(environment: Texts): Output | string {
  const parsed = parseEnvironment(environment);
  if ('errors' in parsed) {
    for (const mistake of parsed.errors) expect(mistake, 'a mistake is one line that names its variable').toMatch(/^[A-Z_]+[:,] .*$/);
    return { status: 'refused', text: parsed.errors.join('\n') };
  }
  const { nodeId, members } = parsed.config;
  // These usually follow from other settings.
  const usual: Texts = { ...DEFAULTS, dataDir: join('data', nodeId), publicUrl: `${members.find(({ id }) => id === nodeId)?.url}` };
  const settings = settingsOf(parsed.config, Boolean(environment['SEED']));
  return linesOf(Object.entries(settings).filter(([name, value]) => usual[name] !== value));
}

goldenTests(import.meta, () => ({
  names: { $NODES: NODES },
  commands: {
    defaults: command({ run: () => linesOf(Object.entries(DEFAULTS)) }),
    node: command({ rest: 'VARIABLE=VALUE', run: ({ rest }) => resultOf(assignmentsOf(rest)) }),
    leader: command({ rest: 'VARIABLE=VALUE', run: ({ rest }) => resultOf({ ...LEADER, ...assignmentsOf(rest) }) }),
    service: command({
      args: { lab: z.enum(LAB_NAMES), name: text },
      run: ({ lab, name }) => {
        const service = readLab(lab).find((each) => each.name === name) ?? expect.fail(`${lab} has no service ${name}`);
        return resultOf({ ...IMAGE, ...service.environment });
      },
    }),
  },
}));
