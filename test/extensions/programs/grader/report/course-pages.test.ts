/** A page and a row for each submission, whatever the names of their directories, without overwriting files of the user. */
import { appendFileSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { dockerError } from '../../../../../src/cluster/drivers/compose/docker.ts';
import { namesOf, Pages } from '../../../../../src/extensions/programs/grader/report/course-pages.ts';
import { rethrowWithReason } from '../../../../../src/extensions/programs/labs/compose/containers.ts';
import {
  blameOf,
  failedStart,
  forStudent,
  gradingErrorOf,
  isTemporary,
  rewordForAuthor,
} from '../../../../../src/extensions/programs/labs/grading-error.ts';
import { findComposeFile } from '../../../../../src/extensions/programs/labs/source-files.ts';
import { KvctlError } from '../../../../../src/lib/errors.ts';
import { directoryWith } from '../../labs/directory.ts';

test.each([
  ['anna boris/', 'anna boris'],
  ['../a/lab4 ../b/lab4 ../c', 'a/lab4 b/lab4 c'],
  ['../x/a/lab ../y/a/lab', 'x/a/lab y/a/lab'],
  ['lab lab', 'lab lab'],
  ['/marks/2026/anna/ /marks/2026/boris /marks/2025/boris', 'anna 2026/boris 2025/boris'],
])('the directories %s are called %s', (roots, names) => {
  expect(namesOf(roots.split(' '))).toEqual(names.split(' '));
});

test('each submission has a page of its own, in every alphabet', () => {
  const directory = directoryWith({});
  const pages = new Pages(directory);
  for (const name of ['Анна', 'Борис', '李', 'a/lab', 'a-lab', 'Lab', 'lab', '../..', 'é', 'e\u0301']) pages.write(name, name);
  expect(readdirSync(directory).sort()).toEqual(
    ['..-...md', 'Lab.md', 'a-lab-2.md', 'a-lab.md', 'lab-2.md', 'é-2.md', 'é.md', 'Анна.md', 'Борис.md', '李.md'].sort(),
  );
});

test('only unchanged pages of kvctl are replaced', () => {
  const directory = directoryWith({});
  const own = join(directory, 'own.md');
  new Pages(directory).write('own', 'first');
  expect(new Pages(directory).write('own', 'second')).toBeNull();
  appendFileSync(own, 'Well done, but see me about the quorum.\n');
  writeFileSync(join(directory, 'notes.md'), 'mine');
  const pages = new Pages(directory);
  expect(pages.write('own', 'third')).toMatch(/^own: its page is .*own-2\.md, because .*own\.md was changed after kvctl wrote it/);
  expect(pages.write('notes', 'x')).toMatch(/notes-2\.md, because .*notes\.md was/);
  expect(readFileSync(join(directory, 'own-2.md'), 'utf8')).toMatch(/^third/);
  expect(readFileSync(own, 'utf8')).toMatch(/^second[\s\S]*see me/);
  expect(readFileSync(join(directory, 'notes.md'), 'utf8')).toBe('mine');
});

test('a result that is not new replaces a page that is older still, and no page that was edited', () => {
  const directory = directoryWith({});
  const read = () => readFileSync(join(directory, 'anna.md'), 'utf8');
  new Pages(directory).write('anna', 'failed');
  new Pages(directory).keep('anna', 'passed');
  expect(read()).toContain('passed');
  appendFileSync(join(directory, 'anna.md'), 'Well done.');
  new Pages(directory).keep('anna', 'again');
  expect([read(), readdirSync(directory)]).toEqual([expect.stringContaining('Well done.'), ['anna.md']]);
});

test('a page does not follow a link, which another user could have put there', () => {
  const directory = directoryWith({});
  const elsewhere = directoryWith({});
  new Pages(elsewhere).write('anna', 'older');
  for (const name of ['anna', 'boris']) symlinkSync(join(elsewhere, `${name}.md`), join(directory, `${name}.md`));
  const pages = new Pages(directory);
  for (const name of ['anna', 'boris']) expect(pages.write(name, 'new')).toContain(`${name}-2.md`);
  expect(readdirSync(elsewhere)).toEqual(['anna.md']);
  expect(readFileSync(join(elsewhere, 'anna.md'), 'utf8')).toMatch(/^older/);
});

const FAILED_STEP = 'failed to solve: process "/bin/sh -c make" did not complete successfully: exit code: 1';

test.each([
  'error getting credentials - err: exec: "docker-credential-desktop": executable file not found in $PATH, out: ``',
  'compose build requires buildx 0.17 or later',
  'runc create failed: unable to start container process: error setting cgroup config',
  `runc run failed: unable to start container process: error during container init\n${FAILED_STEP}`,
  `Temporary failure in name resolution\n${FAILED_STEP}`,
  '',
])('a failure of Docker without evidence is that of the machine, and is not stored: %j', (output) => {
  const error = new KvctlError('node_failed', '', { output });
  expect([blameOf(error), isTemporary(error)]).toEqual(['this machine or its network', true]);
});

test.each([
  FAILED_STEP,
  "The command '/bin/sh -c nosuch' returned a non-zero code: 127",
  'failed to solve: dockerfile parse error on line 2: unknown instruction: RUNN (did you mean RUN?)',
  'failed to solve: failed to read dockerfile: open Dockerfile: no such file or directory',
  'unable to prepare context: unable to evaluate symlinks in Dockerfile path: lstat Dockerfile: no such file or directory',
  'building at STEP "COPY .": COPY requires at least two arguments',
  'building at STEP "HEALTHCHECK x": Unknown type "X" in HEALTHCHECK (try CMD)',
  'parsing main Dockerfile: /lab/Dockerfile: ENV must have two arguments',
  'reading multiple stages: FROM requires an argument',
  'building: no stages to build',
  'failed to solve: target stage "x" could not be found',
  'failed to solve: failed to compute cache key: failed to calculate checksum of ref 90da::o9gv: "/a.txt": not found',
  'failed to solve: lstat /var/lib/docker/tmp/buildkit-mount1180647812/src: no such file or directory',
  'failed to solve: no:1: failed to resolve source metadata for example.org/no:1: example.org/no:1: not found',
  'runc create failed: unable to start container process: exec: "pyton": executable file not found in $PATH: unknown',
  "Error response from daemon: the working directory 'app' is invalid, it needs to be an absolute path",
  'dependency failed to start: container lab-f1-1 has no healthcheck configured',
  'Service "f1" is missing a healthcheck configuration',
])('what Docker finds in the files is the fault of the submission: %j', (output) => {
  const error = new KvctlError('node_failed', '', { output });
  expect([blameOf(error), isTemporary(error)]).toEqual(['the submission', false]);
});

test.each([
  ['no_engine', {}, 'this machine or its network'],
  ['node_failed', { output: 'Temporary failure in name resolution' }, 'this machine or its network'],
  ['node_failed', { output: 'driver failed programming external connectivity on endpoint f1' }, 'this machine or its network'],
  ['node_failed', { output: 'Get "https://example.org/v2/": net/http: TLS handshake timeout' }, 'this machine or its network'],
  ['node_failed', { output: 'x509: certificate signed by unknown authority' }, 'this machine or its network'],
  ['node_failed', { output: 'main.go:5:2: example.org/a@v1: dial tcp: lookup example.org: no such host' }, 'this machine or its network'],
  ['node_failed', { output: `./handshake.go:12:2: undefined: x\n${FAILED_STEP}` }, 'the submission'],
  ['node_failed', { output: 'COPY failed: stat tls_handshake.py: file does not exist' }, 'the submission'],
  ['node_failed', { output: `./x509.go:3:1: undefined: TooManyRequests\n${FAILED_STEP}` }, 'the submission'],
  ['node_failed', { output: `./main.go:9:2: "timed out" (untyped string constant) is not used\n${FAILED_STEP}` }, 'the submission'],
  ['node_failed', { needs_newer_compose: true }, 'this machine or its network'],
  ['usage', { is_unrecognised: true }, 'kvctl, which does not recognise it'],
  ['usage', {}, 'the submission'],
  ['internal', {}, 'kvctl, which has a bug here'],
] as const)('%s with %o is the fault of %s, whatever its message says', (code, detail, fault) => {
  for (const message of ['', 'connection refused', 'give it with --mapping'])
    expect(blameOf(new KvctlError(code, message, detail))).toBe(fault);
});

test.each([
  ['build', 'this machine or its network'],
  ['program', 'the submission'],
  ['slow', 'the submission or this machine, which may be too slow for it'],
] as const)('a failed start (%s) with the words "connection refused" is the fault of %s', (start, fault) => {
  expect(blameOf(failedStart(start, 'expected leader to answer, but its container ended', 'connection refused'))).toBe(fault);
});

test('an error that kvctl does not know is a bug of its own, and one submission’s trouble like any other', () => {
  expect(gradingErrorOf(new TypeError('x is not a function'))).toMatchObject({
    code: 'internal',
    message: expect.stringMatching(/^unexpected error: x is not a function\nthis is a bug in kvctl/),
  });
  const known = new KvctlError('usage', 'expected x');
  expect(gradingErrorOf(known)).toBe(known);
});

test('errors have the addresses of the submission’s own file, and no advice for clusters of kvctl', () => {
  const addresses = new Map([['http://127.0.0.1:4677', 'http://127.0.0.1:5000']]);
  const error = new KvctlError('usage', 'expected a store at http://127.0.0.1:4677, and not http://127.0.0.1:46779');
  expect(rewordForAuthor(error, addresses).message).toBe('expected a store at http://127.0.0.1:5000, and not http://127.0.0.1:46779');
  expect(rewordForAuthor(dockerError('Cannot connect to the Docker daemon') as KvctlError, addresses).message).toMatch(
    /systemctl start docker`\)$/,
  );
});

test.each([
  ['an archive', 'lab4.zip', 'expected a Compose file (docker-compose.yml) in the directory, found only an archive: unpack lab4.zip'],
  ['other files', 'notes.txt', 'expected a Compose file (docker-compose.yml) in the directory, found none'],
])('a student with %s reads neither a path of this machine nor advice for the teacher', (_what, file, expected) => {
  const directory = directoryWith({ [file]: '' });
  expect.assertions(1);
  try {
    findComposeFile(directory);
  } catch (error) {
    expect(forStudent(error as KvctlError, directory)).toBe(expected);
  }
});

test('a failed build begins with its reason', () => {
  const output = [
    'expected `docker compose build` to work, got:',
    '#7 [leader 3/4] RUN pip install -r requirements.txt',
    '#7 1.532 ERROR: No matching distribution found for flask==99',
    'failed to solve: process "/bin/sh -c pip install -r requirements.txt" did not complete successfully: exit code: 1',
  ].join('\n');
  expect(() => rethrowWithReason(new KvctlError('node_failed', output, { output }))).toThrow(
    /^expected the images to build, got: ERROR: No matching distribution found for flask==99\nexpected `docker compose build`/,
  );
  expect(() => rethrowWithReason(new KvctlError('node_failed', output, { exit_code: 17, output }))).toThrow(
    expect.objectContaining({ detail: { exit_code: 17, start: 'build', output } }),
  );
  expect(() => rethrowWithReason(new KvctlError('no_engine', 'x'))).toThrow(/^x$/);
});
