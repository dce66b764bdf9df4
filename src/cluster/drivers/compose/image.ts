/**
 * Names and builds the image of a node.
 *
 * Invariant: images of equal names have equal contents. The name holds a hash of all files that go into the Dockerfile's stage `node-only`,
 * so an image is built again only when the sources change, and a new container runs the same code as the kvctl that creates it.
 */

import { createHash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { join, relative, sep } from 'node:path';
import { execa } from 'execa';
import { packageRoot } from '#entry';
import { host } from '../../../io/host/host.ts';
import type { DriverOptions } from '../driver.ts';
import { IMAGE } from './compose-file.ts';
import { docker } from './docker.ts';

/** The files that every image is built from. */
const COMMON_FILES = ['Dockerfile', 'package.json', 'docker', 'bin/programs.mjs', 'scripts/build.mjs', 'scripts/licences.mjs'];
/** The further files in a checkout of the repository: the sources of a node. */
const SOURCE_FILES = [
  'package-lock.json',
  'src/store/api',
  'src/store/core',
  'src/store/handshake',
  'src/io/alarm.ts',
  'src/io/clock.ts',
  'src/io/compiler.ts',
  'src/io/file-error.ts',
  'src/io/file-lock.ts',
  'src/io/host',
  'src/io/log.ts',
  'src/io/read-text.ts',
  'src/io/suspension.ts',
  'src/io/wait.ts',
  'src/lib',
  'src/store/node',
];
/** The further files in an installed package, which has bundles instead of the sources. */
const BUNDLE_FILES = ['node-main.js', 'sqlite-worker.js', 'LICENSES.txt'];
export const QUERY_TIMEOUT_MS = 15_000;
/** Time limit of a build, in ms, enough to download the base image and some 80 packages over a slow line. */
export const BUILD_MS = 15 * 60_000;
const NPM_MS = 10_000;

/** Returns a name like `kvctl-node:0.1.0-1a2b3c4d5e6f`. `root` is a checkout or an installed package. */
export function imageName(root: string = packageRoot): string {
  const { version } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as { version: string };
  const hash = createHash('sha256');
  for (const file of filesOf(root)) {
    const content = readFileSync(join(root, file));
    hash.update(`\0${file}\0${content.length}\0`).update(content);
  }
  return `${IMAGE}:${version}-${hash.digest('hex').slice(0, 12)}`;
}

/**
 * Builds the image if it does not exist, and returns its name. Throws `no_engine`, `interrupted`,
 * or `node_failed` with the end of the build's output.
 */
export async function ensureImage({ signal, onStep }: DriverOptions, root: string = packageRoot): Promise<string> {
  const name = imageName(root);
  if ((await docker(['images', '--quiet', name], { timeoutMs: QUERY_TIMEOUT_MS, signal })) !== '') return name;
  onStep?.(`building the image ${name}`);
  // The image also gets the name without a tag, by which the user's own Compose files find the newest image. It does not get the tag
  // with only the version, which belongs to the image for deploy/.
  const args = ['build', '--target', 'node-only', '--tag', name, '--tag', IMAGE, ...(await registryArgument()), '-'];
  const input = await createArchive(root);
  await docker(args, { timeoutMs: BUILD_MS, signal, input, onLine: (line) => onStep?.(`building the image: ${line.trim()}`) });
  return name;
}

/** Returns the files of the image as a tar archive, because Docker may see other files than this process. */
async function createArchive(root: string): Promise<Uint8Array> {
  // On macOS, tar would store extended attributes in a file and a header of their own. Docker then takes the archive for a Dockerfile.
  const env = { COPYFILE_DISABLE: '1' };
  const { stdout } = await execa('tar', [...host.plainTarOptions, '-cf', '-', '-C', root, ...filesOf(root)], {
    encoding: 'buffer',
    stdin: 'ignore',
    env,
  });
  return stdout;
}

/**
 * Makes npm inside the build use the same registry as outside, but without user and password,
 * because build arguments stay in the image's history.
 */
async function registryArgument(): Promise<string[]> {
  const { stdout } = await execa('npm', ['config', 'get', 'registry'], {
    reject: false,
    timeout: NPM_MS,
    killDescendants: true,
    stdin: 'ignore',
  });
  if (!URL.canParse(stdout ?? '')) return [];
  const url = new URL(stdout ?? '');
  url.username = '';
  url.password = '';
  return ['--build-arg', `NPM_CONFIG_REGISTRY=${url.href}`];
}

/** Returns all files of which the image is made, relative to the root. */
export function filesOf(root: string): string[] {
  const isCheckout = existsSync(join(root, 'src', 'store', 'node'));
  if (isCheckout) return [...COMMON_FILES, ...SOURCE_FILES].flatMap((part) => filesIn(root, part));
  // In an installed package, dist/build.json names the directory of the bundles.
  const { directory } = JSON.parse(readFileSync(join(root, 'dist', 'build.json'), 'utf8')) as { directory: string };
  return [
    ...COMMON_FILES.flatMap((part) => filesIn(root, part)),
    'dist/build.json',
    ...BUNDLE_FILES.map((file) => `dist/${directory}/${file}`),
  ];
}

/** Returns every file below a directory, sorted, or the file itself. */
function filesIn(root: string, part: string): string[] {
  if (!statSync(join(root, part)).isDirectory()) return [part];
  const entries = readdirSync(join(root, part), { recursive: true, withFileTypes: true });
  return entries
    .filter((entry) => entry.isFile())
    .map((entry) => relative(root, join(entry.parentPath, entry.name)).split(sep).join('/'))
    .sort();
}
