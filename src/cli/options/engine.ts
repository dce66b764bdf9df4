/** The option `--engine`, which chooses what keeps a cluster's data: kvctl's own nodes, with `--store` beside it, or a real database. */

import { fail, ok, type Result } from '../../lib/result.ts';
import { listItems } from '../../lib/text.ts';
import { ENGINES, isEngine, type StoreName } from '../../store/api/store.ts';
import { traitsOf } from '../../traits/traits.ts';
import { usage } from './parsers.ts';

export const ENGINE_CHOICES = ['kvctl', ...ENGINES] as const;
/** Those of which kvctl can make any replica the leader. */
export const PROMOTING_ENGINES = ['kvctl', ...ENGINES.filter((engine) => traitsOf(engine).successor !== 'elected')];

/** Returns the store that both options mean together, or nothing if neither was given. Throws `usage` if they contradict each other. */
export function storeOption({ engine, store }: { readonly engine?: string | undefined; readonly store?: string | undefined }): {
  readonly store?: string;
} {
  if (engine === undefined) return store === undefined ? {} : { store };
  if (!isEngine(engine)) return { store: store ?? 'sqlite' };
  if (store === undefined) return { store: engine };
  throw usage(`--store cannot be used with --engine ${engine}, because ${traitsOf(engine).title} has its own storage`);
}

/** Returns the engine's name as kvctl writes it. */
export function engineNamed(text: string): string {
  const name = text.trim().toLowerCase();
  return name === 'postgresql' ? 'postgres' : name;
}

/** Parses `postgres` or `kvctl,postgres,redis`: distinct engines in the order in which they are written. */
export function parseEngines(text: string): Result<readonly string[]> {
  const engines = listItems(text).map(engineNamed);
  const isKnown = engines.every((name) => ENGINE_CHOICES.some((choice) => choice === name));
  if (isKnown && new Set(engines).size === engines.length) return ok(engines);
  return fail(`expected engines among ${ENGINE_CHOICES.join(', ')}, each once and with commas between them, got ${JSON.stringify(text)}`);
}

export function storesOf(engines: readonly string[], store?: string): readonly StoreName[] {
  const own = store === 'memory' ? 'memory' : 'sqlite';
  return engines.map((engine) => (isEngine(engine) ? engine : own));
}
