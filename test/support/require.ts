// For tests that need something which a machine may lack, such as Docker or a browser. They are skipped, and the summary lists the
// reason, unless KVCTL_TEST_REQUIRE (a comma list, e.g. `docker,browser`) names it: then the test fails.
import { existsSync } from 'node:fs';
import type { TestContext } from 'vitest';
import type { EngineName } from '../../src/store/api/store.ts';
import { CHROME, hasBrowser } from './browser-path.ts';
import { whyNoDocker } from './docker.ts';

type Requirement =
  | 'docker'
  | 'docker-registry'
  | 'browser'
  | 'namespaces'
  | 'newest'
  | 'rails'
  | 'history'
  | 'kubernetes'
  | 'podman'
  | 'pods'
  | 'swarm'
  | 'zsh'
  | 'flock'
  | 'faketime'
  | 'django'
  | 'mysql'
  | 'patroni'
  | EngineName;

/** Continues if the thing is available; otherwise skips the test, or fails if it is required. `why` says what is missing. */
export function requireOrSkip(ctx: Pick<TestContext, 'skip'>, what: Requirement, available: boolean, why: string): void {
  if (available) return;
  const required = (process.env.KVCTL_TEST_REQUIRE ?? '').split(',').map((name) => name.trim());
  if (required.includes(what)) throw new Error(`KVCTL_TEST_REQUIRE names ${what}, which this machine lacks: ${why}`);
  ctx.skip(`needs ${what}: ${why}`);
}

/** `npm run check:core` removes this file with its extension, so it is not imported by name. */
const PROGRAMS = new URL('../../src/extensions/databases/engines/programs.ts', import.meta.url);
const programs: { findProgram(engine: EngineName): unknown } | null = existsSync(PROGRAMS) ? await import(PROGRAMS.href) : null;

/** Returns why this database cannot run here, or an empty text. */
export function whyNoEngine(engine: EngineName): string {
  if (programs === null) return 'kvctl has no extension for databases';
  try {
    programs.findProgram(engine);
    return '';
  } catch (error) {
    return (error as Error).message;
  }
}

export function requireEngine(ctx: Pick<TestContext, 'skip'>, engine: EngineName): void {
  const missing = whyNoEngine(engine);
  requireOrSkip(ctx, engine, missing === '', missing);
}

export function requireDocker(ctx: Pick<TestContext, 'skip'>): void {
  const missing = whyNoDocker();
  requireOrSkip(ctx, 'docker', missing === null, missing ?? '');
}

export function requireBrowser(ctx: Pick<TestContext, 'skip'>): void {
  requireOrSkip(ctx, 'browser', hasBrowser, `no browser at ${CHROME}; set CHROME_PATH`);
}
