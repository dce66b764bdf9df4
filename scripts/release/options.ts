/** The command line of `npm run release`. */
import { Command, InvalidArgumentError } from 'commander';
import { EXIT } from '../../src/lib/errors.ts';

export interface ReleaseOptions {
  readonly registry: string;
  /** The name of the image with its registry, without a tag. */
  readonly image: string;
  /** The URL of the sources. npm's trusted publishing compares it with the repository of the workflow. */
  readonly repository: string | undefined;
  readonly isDryRun: boolean;
  /** True if this commit has passed all parts of a release elsewhere. */
  readonly isTested: boolean;
}

/** Docker takes the first part of a name for a registry only if it has a dot or a port. Otherwise it would push to Docker Hub. */
const IMAGE = /^[a-z\d-]+(?:(?:\.[a-z\d-]+)+(?::\d+)?|:\d+)(?:\/[a-z\d]+(?:[._-]+[a-z\d]+)*)+$/;

/** Ends the process after `--help`, and after a usage error. */
export function readOptions(args: readonly string[]): ReleaseOptions {
  const command = new Command('npm run release --')
    .description('check version, changelog and tests, and publish the package and the image')
    .requiredOption('--registry <url>', 'npm registry, for example https://registry.npmjs.org', parseUrl)
    .requiredOption('--image <name>', 'image with its registry, for example ghcr.io/OWNER/kvctl-node', parseImage)
    .option('--repository <url>', 'repository for package.json, for example https://github.com/OWNER/kvctl', parseUrl)
    .option('--dry-run', 'check, test and build, and publish nothing', false)
    .option('--tested', 'skip `.ci/run --release`, because this commit has passed it', false)
    .showHelpAfterError()
    .exitOverride(({ exitCode }) => process.exit(exitCode === 0 ? EXIT.ok : EXIT.usage));
  const { registry, image, repository, dryRun, tested } = command
    .parse(args, { from: 'user' })
    .opts<Omit<ReleaseOptions, 'isDryRun' | 'isTested'> & { dryRun: boolean; tested: boolean }>();
  return { registry, image, repository, isDryRun: dryRun, isTested: tested };
}

function parseUrl(text: string): string {
  if (!/^https?:$/.test(URL.parse(text)?.protocol ?? '')) throw new InvalidArgumentError('Expected a URL with http or https.');
  return text;
}

/** Names of images are in lower case, and those of GitHub's users need not be. */
function parseImage(text: string): string {
  const name = text.toLowerCase();
  if (!IMAGE.test(name)) throw new InvalidArgumentError('Expected REGISTRY/NAME without a tag.');
  return name;
}
