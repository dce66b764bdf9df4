/** Makes the files of the published package: those of `npm pack`, and a Compose file that pulls the published image. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse, stringify } from 'yaml';
import { packageRoot } from '#entry';
import { run } from './programs.ts';

const HEADER = `# One leader, n1, and five followers, from the published image: copy this file to any directory, and run \`docker compose up\` there.
# docs/containers.md lists the variables that change the cluster. Data stays in the volumes until \`docker compose down --volumes\`.
`;

/** Builds and unpacks the package in an empty directory, and returns its path. `image` is the name of the image with its tag. */
export function makePackage(directory: string, image: string, repository: string | undefined): string {
  // `prepare` must make the build, also for users who have turned scripts off.
  run('npm', ['pack', '--no-ignore-scripts', '--pack-destination', directory], packageRoot);
  // npm gives all files the same time, and Docker would reuse those of the last release whose size is unchanged. -m sets the current time.
  run('tar', ['-xmzf', ...readdirSync(directory)], directory);
  const unpacked = join(directory, 'package');
  const building = readFileSync(join(unpacked, 'docker-compose.yml'), 'utf8');
  writeFileSync(join(unpacked, 'deploy', 'compose.yaml'), pullingFile(building, image));
  if (repository !== undefined) run('npm', ['pkg', 'set', 'repository.type=git', `repository.url=git+${repository}.git`], unpacked);
  return unpacked;
}

/** Returns the same cluster as the given Compose file, with an image that is pulled instead of built. */
function pullingFile(text: string, image: string): string {
  const { services, volumes } = parse(text, { merge: true }) as {
    services: Record<string, { build?: object; pull_policy?: string }>;
    volumes: object;
  };
  const pulling = Object.entries(services).map(([id, { build: _build, pull_policy: _policy, ...service }]) => [id, { ...service, image }]);
  // docker-compose 1.29 reads YAML 1.1, in which `restart: no` needs quotes.
  return HEADER + stringify({ services: Object.fromEntries(pulling), volumes }, { version: '1.1', lineWidth: 0 });
}
