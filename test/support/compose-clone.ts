/** A copy of the sources with docker-compose.yml, whose containers have a project, an image and ports of their own. */

import { cpSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { packageRoot } from '#entry';
import { claimPorts } from './port-claims.ts';

const SOURCES = ['docker-compose.yml', 'Dockerfile', '.dockerignore', 'package.json', 'package-lock.json', 'tsconfig.json'];
const DIRECTORIES = ['docker', 'scripts', 'bin', 'src', 'scenarios', 'lessons', 'docs'];

/** Replaces the sources in the directory, as `git pull` does. */
export function copySources(directory: string, root = packageRoot): void {
  for (const path of [...SOURCES, ...DIRECTORIES]) {
    rmSync(join(directory, path), { recursive: true, force: true });
    cpSync(join(root, path), join(directory, path), { recursive: true });
  }
}

/**
 * Returns the port of n1.
 * @param more further lines of `.env`
 */
export async function copyClone(directory: string, project: string, more: readonly string[], root = packageRoot): Promise<number> {
  copySources(directory, root);
  const firstPort = 10 * Math.ceil(claimPorts(16) / 10);
  const { stdout: registry } = await execa('npm', ['config', 'get', 'registry']);
  const variables = [`COMPOSE_PROJECT_NAME=${project}`, `KVCTL_IMAGE=${project}`, `PORT_PREFIX=${firstPort / 10}`];
  writeFileSync(join(directory, '.env'), [...variables, `NPM_CONFIG_REGISTRY=${registry}`, ...more].join('\n'));
  return firstPort;
}
