/** Parses the environment of a node. */
import type { Environment } from '../../src/store/api/labs/recognise.ts';
import { type NodeConfig, parseEnvironment } from '../../src/store/node/config.ts';

/** Throws if there are mistakes in it. */
export function configOf(env: Environment): NodeConfig {
  const parsed = parseEnvironment(env);
  if ('errors' in parsed) throw new Error(parsed.errors.join('\n'));
  return parsed.config;
}
