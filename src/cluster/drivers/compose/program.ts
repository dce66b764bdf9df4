/** Chooses the program that controls containers. It loads no package, because most commands ask before they look for containers. */
import { findInPath } from '../../../io/find-in-path.ts';

/** Returns null if neither is installed. `docker` comes first, even if its engine is stopped, because it may have a cluster's data. */
export function containerProgram(): 'docker' | 'podman' | null {
  return (['docker', 'podman'] as const).find((program) => findInPath(program) !== null) ?? null;
}
