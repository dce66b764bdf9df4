/**
 * Publishes the checked-out commit: the npm package, and the image of a node. npm and Docker must be logged in to their registries.
 *
 *   npm run release -- --registry https://registry.npmjs.org --image ghcr.io/OWNER/kvctl-node [--repository URL] [--dry-run]
 *
 * The registries have no defaults, so a rehearsal cannot reach a public one by omission.
 *
 * Invariant: nothing is published unless all checks and tests have passed, here or, with `--tested`, in the jobs of the workflow. The package goes last, because only its version cannot be published
 * twice. So a release that failed at any step can be repeated.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { packageRoot } from '#entry';
import { EXIT } from '../src/lib/errors.ts';
import { checkCommit, checkRegistry } from './release/checks.ts';
import { type ReleaseOptions, readOptions } from './release/options.ts';
import { makePackage } from './release/package.ts';
import { output, run } from './release/programs.ts';

function release({ registry, image, repository, isDryRun, isTested }: ReleaseOptions, directory: string): string {
  const version = checkCommit();
  checkRegistry(registry, version);
  // Fails before the tests if there is no Docker engine.
  output('docker', ['version'], packageRoot);
  if (!isTested) run(join(packageRoot, '.ci', 'run'), ['--release'], packageRoot);
  // The tests take long, and files may have changed meanwhile.
  checkCommit();

  const versioned = `${image}:${version}`;
  const tags = [versioned, `${image}:latest`];
  const unpacked = makePackage(directory, versioned, repository);
  // The image is built from the package, so both contain the same program.
  run('docker', ['build', ...tags.flatMap((tag) => ['--tag', tag]), '.'], unpacked);
  if (isDryRun) return `kvctl ${version} can be released; nothing was published`;

  for (const tag of tags) run('docker', ['push', tag], unpacked);
  run('npm', ['publish', '--registry', registry, '--ignore-scripts', '--loglevel=warn'], unpacked);
  return `published kvctl@${version} to ${registry}, and ${versioned}`;
}

function main(): number {
  const options = readOptions(process.argv.slice(2));
  // Ctrl-C ends the running step, which then fails. This process stays to remove its files.
  process.on('SIGINT', () => undefined);
  const directory = mkdtempSync(join(tmpdir(), 'kvctl-release-'));
  try {
    process.stdout.write(`${release(options, directory)}\n`);
    return EXIT.ok;
  } catch (error) {
    process.stderr.write(`release: ${(error as Error).message}\n`);
    return EXIT.error;
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

process.exitCode = main();
