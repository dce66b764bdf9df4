/**
 * Finds the integration test of a submission, and the commands that run it in a container beside the servers. Pure.
 *
 * A service of the Compose file that runs tests comes first, because its author says there how to run them. Otherwise, the programs in the
 * submission's files tell their runner. A test that controls Docker itself cannot run in a container without access to this machine. One
 * that only names a command of Docker, as in advice for people, is run.
 */
import { basename } from 'node:path';
import { shellWord } from '../../../../lib/text.ts';
import type { SourceFile } from '../../labs/submission/source-settings.ts';

export type TestPlan =
  | { readonly kind: 'service'; readonly service: string; readonly missingDependencies: readonly string[] }
  | { readonly kind: 'program'; readonly files: readonly string[]; readonly language: Language; readonly script: string }
  /** `why` continues "Not run: ". */
  | { readonly kind: 'none' | 'not-run'; readonly files: readonly string[]; readonly why: string };

type Language = keyof typeof PROGRAMS;

/** Exit code of the script if something that the test needs is missing and could not be installed. */
export const NOT_PREPARED = 97;
/** Where the script finds a copy of the submission. */
export const DIRECTORY = '/submission';
/** The public images for submissions whose own image does not have the language of their test. */
export const IMAGES = { python3: 'python:3-slim', node: 'node:24-slim' } as const;
/** The image must have one of these programs. */
export const PROGRAMS = { python: ['python3'], node: ['node'], shell: ['python3', 'node'] } as const;

const TEST = /(^|[/_.-])(tests?|specs?|it|integration)([/_.-]|\d|$)/i;
/** A test by its own name, also in camel case. Other programs beside tests are their helpers. */
const OWN_NAME = /(^|[^A-Za-z])([Tt]ests?|TESTS?|[Ss]pecs?|it|IT|[Ii]ntegration)(?![a-z])|[a-z\d](Tests?|Specs?|IT)(?![a-z])/;
const PROGRAM = /\.(py|[cm]?[jt]sx?|go|java|kts?|rb|rs|cs|php|sh|bash|ipynb)$/i;
/** Libraries for Docker, the program as one word of a command, and functions that run the text of a command. */
const CALLS_DOCKER = [
  /^[ \t]*(import|from) (docker|testcontainers|python_on_whales)\b|docker\.from_env|(from|require\(|import\()\s*["'`](testcontainers|dockerode)/m,
  /\[\s*["'`]docker(-compose)?["'`]\s*,|\b(spawn|exec(File)?|execa|fork)(Sync)?\(\s*["'`]docker(-compose)?["'`]/,
  /(\b(run|call|check_call|check_output|get(status)?output|[Pp]open\w*|system|exec\w*|spawn\w*|sh|shell|bash|command)\(|\$)\s*[rf]?["'`]+(\w+=\S* )*(sudo )?docker\b/,
];
/** Docker where a shell expects a command. */
const DOCKER_IN_SHELL =
  /(^|[;&|(`]|\b(then|do|else|if|while|until|sudo|exec|time|timeout \S+|!))[ \t]*(docker|docker-compose)[ \t]+[a-z-]/m;
/** A text between quotes, up to its end or to a command in it. Its end may be missing, so that no text is searched twice. */
const QUOTED = /'[^']*'?|"(?:[^"\\$]|\\[\s\S]|\$(?!\())*"?/g;
const SHELL = /\.(sh|bash)$/i;
const LINE_COMMENTS = /^[ \t]*(#|\/\/).*$/gm;
const COMMENTS = /^[ \t]*(#|\/\/).*$|\/\*[\s\S]*?\*\//gm;
/** Packages that tests import and images of servers may lack, as pip calls them. */
const PYTHON_PACKAGES = ['pytest', 'requests', 'httpx', 'aiohttp', 'numpy', 'pytest_asyncio'];

/** Returns the files that seem to be tests or their helpers, from the paths of a submission. */
export function testFiles(files: readonly string[]): string[] {
  return files.filter((file) => TEST.test(file) && PROGRAM.test(file) && !/(^|\/)(__init__|conftest)\.py$/.test(file));
}

/** `tests` are the files of `testFiles` with their paths as names, and `packages` the files `package.json` of the submission. */
export function planTest(tests: readonly SourceFile[], packages: readonly SourceFile[]): TestPlan {
  const plan = planFor(tests, packages);
  const docker = withImports(plan.files, tests).find(callsDocker);
  return plan.kind !== 'program' || docker === undefined
    ? plan
    : { kind: 'not-run', files: plan.files, why: `${docker.name} controls Docker, to which a submission has no access here` };
}

type FoundPlan = Exclude<TestPlan, { readonly kind: 'service' }>;

function planFor(tests: readonly SourceFile[], packages: readonly SourceFile[]): FoundPlan {
  const files = tests.map(({ name }) => name);
  if (files.length === 0) return { kind: 'none', files, why: 'no program has `test` in its name or directory' };
  const of = (endings: RegExp) => tests.filter(({ name }) => endings.test(name));
  const [python, node, shell] = [of(/\.py$/i), of(/\.[cm]?[jt]sx?$/i), of(/\.(sh|bash)$/i)];
  if (python.some(isTest)) return programOf('python', python.filter(isTest), pythonScript(python));
  const script = node.length > 0 ? nodeScript(node, packages) : null;
  if (script !== null) return programOf('node', node.some(isTest) ? node.filter(isTest) : node, script);
  if (shell.some(isTest)) return programOf('shell', shell.filter(isTest), shellScript(shell));
  const test = tests.find(isTest);
  if (test === undefined)
    return { kind: 'none', files, why: `no program has \`test\` in its own name, only in its directory: ${files[0]}` };
  const why = node.includes(test)
    ? `${test.name} needs a test runner such as Jest, and no package.json has a test script`
    : `kvctl runs only tests in Python, JavaScript and shell, so it cannot run ${test.name}`;
  return { kind: 'not-run', files, why };
}

/** Returns the files with these names, and those that they import or run. */
function withImports(names: readonly string[], all: readonly SourceFile[]): readonly SourceFile[] {
  const reached = new Set(all.filter(({ name }) => names.includes(name)));
  for (const { text } of reached) {
    const lines = text.split('\n').filter((line) => /\b(import|from|require|source|bash|sh|python3?|node)\b|^\s*\./.test(line));
    const words = new Set(lines.flatMap((line) => line.split(/[^\w-]+/)));
    for (const file of all) if (words.has(basename(file.name).replace(/\..*/, ''))) reached.add(file);
  }
  return [...reached];
}

function callsDocker({ name, text }: SourceFile): boolean {
  const program = withoutComments(text);
  if (!SHELL.test(name)) return CALLS_DOCKER.some((call) => call.test(program));
  return DOCKER_IN_SHELL.test(withoutHeredocs(program).replace(QUOTED, '""'));
}

/** Leaves out the texts that a shell passes to a command, as in `cat <<END`. */
function withoutHeredocs(text: string): string {
  let end: string | null = null;
  const lines = text.split('\n').filter((line) => {
    const isText = end !== null;
    if (line.trim() === end) end = null;
    else end ??= /(?<!<)<<-?\s*["']?(\w+)/.exec(line)?.[1] ?? null;
    return !isText;
  });
  return lines.join('\n');
}

function withoutComments(text: string): string {
  // Where no comment ends any more, the search for an end would take quadratic time.
  const end = text.lastIndexOf('*/') + 2;
  return text.slice(0, end).replace(COMMENTS, '') + text.slice(end).replace(LINE_COMMENTS, '');
}

function isTest({ name }: SourceFile): boolean {
  return OWN_NAME.test(basename(name));
}

function programOf(language: Language, files: readonly SourceFile[], script: string): FoundPlan {
  return { kind: 'program', files: files.map(({ name }) => name), language, script };
}

/** Runs all commands, and ends with the last exit code that is not 0. */
function inTurn(commands: readonly string[]): string {
  return ['code=0', ...commands.map((command) => `${command} || code=$?`), 'exit $code'].join('\n');
}

function pythonScript(tests: readonly SourceFile[]): string {
  const isForPytest = ({ text }: SourceFile) => /^[ \t]*(import|from) pytest\b/m.test(text) || isOnlyForPytest(text);
  const forPytest = tests.filter((test) => isTest(test) && isForPytest(test));
  const others = tests.filter((test) => isTest(test) && !isForPytest(test));
  const imported = PYTHON_PACKAGES.filter((name) =>
    tests.some(({ text }) => new RegExp(`^[ \\t]*(import|from) ${name}\\b`, 'm').test(text)),
  );
  const needed = [...new Set([...(forPytest.length > 0 ? ['pytest'] : []), ...imported])];
  // What these print would look like a reason for a failed test.
  const install = needed.map((name) => {
    const attempts = [
      `python3 -c 'import ${name}'`,
      `python3 -m pip install --root-user-action=ignore ${name}`,
      `python3 -m pip install --break-system-packages ${name}`,
      `{ apt-get update && apt-get install -y python3-${name.replace('_', '-')}; }`,
    ];
    return `{ ${attempts.join(' || ')}; } >/dev/null 2>&1 || { echo 'could not install ${name}'; exit ${NOT_PREPARED}; }`;
  });
  const commands = others.map(
    ({ name, text }) => `python3 ${/\bunittest\b/.test(text) && !text.includes('__main__') ? '-m unittest ' : ''}${shellWord(name)}`,
  );
  const whole =
    forPytest.length === 0 ? [] : [`python3 -m pytest -p no:cacheprovider ${forPytest.map(({ name }) => shellWord(name)).join(' ')}`];
  return [...install, inTurn([...whole, ...commands])].join('\n');
}

/** Functions that nothing in the file calls. */
function isOnlyForPytest(text: string): boolean {
  return /^(async )?def test_/m.test(text) && !text.includes('__main__') && !/^test_\w+\(/m.test(text);
}

/** Returns null if the tests need a runner that no package.json names. */
function nodeScript(tests: readonly SourceFile[], packages: readonly SourceFile[]): string | null {
  const withScript = packages.find(({ text }) => /"test"\s*:\s*"(?!echo )/.test(text));
  const directoryOf = (name: string) => shellWord(name.slice(0, Math.max(0, name.lastIndexOf('/'))) || '.');
  const install = packages
    .filter(({ text }) => /ependencies"\s*:\s*\{\s*"/.test(text))
    .map(
      ({ name }) =>
        `(cd ${directoryOf(name)} && { [ -d node_modules ] || npm install --no-audit --no-fund --loglevel=error; ` +
        `}) || { echo 'npm install failed'; exit ${NOT_PREPARED}; }`,
    );
  if (withScript !== undefined) return [...install, `cd ${directoryOf(withScript.name)} && npm test`].join('\n');
  const own = tests.filter(isTest);
  if (own.length === 0 || own.some(({ text }) => /\b(describe|it|test)\(/.test(text) && !/node:test/.test(text))) return null;
  return [...install, inTurn(own.map(({ name, text }) => `node ${text.includes('node:test') ? '--test ' : ''}${shellWord(name)}`))].join(
    '\n',
  );
}

function shellScript(tests: readonly SourceFile[]): string {
  const needed = ['curl', 'jq', 'bash'].filter((name) => tests.some(({ text }) => new RegExp(`\\b${name}\\b`).test(text)));
  const install = needed.map(
    (name) =>
      `command -v ${name} >/dev/null || { apt-get update && apt-get install -y ${name} || apk add ${name}; } >/dev/null 2>&1 || ` +
      `{ echo 'could not install ${name}'; exit ${NOT_PREPARED}; }`,
  );
  const shellOf = (text: string) => (/^#!.*\bbash\b/.test(text) || /\[\[|\bfunction /.test(text) ? 'bash' : 'sh');
  return [...install, inTurn(tests.filter(isTest).map(({ name, text }) => `${shellOf(text)} ${shellWord(name)}`))].join('\n');
}
