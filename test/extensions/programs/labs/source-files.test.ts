/** Directories as students hand them in, with what their containers left there. */
import { chmodSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { profilesIn, readComposeFile } from '../../../../src/extensions/programs/labs/compose/text.ts';
import { findComposeFile, sourcesIn } from '../../../../src/extensions/programs/labs/source-files.ts';
import { directoryWith } from './directory.ts';

/** Calls it as a user without access to all files, because root can read everything. */
function asOrdinaryUser<T>(work: () => T): T {
  if (process.getuid?.() !== 0) return work();
  process.seteuid?.(65_534);
  try {
    return work();
  } finally {
    process.seteuid?.(0);
  }
}

test('unreadable optional files are skipped', () => {
  const root = directoryWith({
    'docker-compose.yml': 'services: {}',
    'app.py': 'the author',
    'secret.py': 'x',
    'pgdata/PG_VERSION.py': '15',
  });
  chmodSync(join(root, 'secret.py'), 0);
  chmodSync(join(root, 'pgdata'), 0);
  expect(asOrdinaryUser(() => findComposeFile(root))).toBe(join(root, 'docker-compose.yml'));
  expect(asOrdinaryUser(() => sourcesIn(root))).toEqual([{ name: 'app.py', text: 'the author' }]);
  chmodSync(join(root, 'pgdata'), 0o700);
});

test('what is needed and cannot be read is named', () => {
  const root = directoryWith({ 'docker-compose.yml': 'services: {}' });
  chmodSync(join(root, 'docker-compose.yml'), 0);
  expect(() => asOrdinaryUser(() => readComposeFile(join(root, 'docker-compose.yml')))).toThrow(
    /^expected to read .*docker-compose\.yml, got "permission denied": change its permissions$/,
  );
  chmodSync(root, 0);
  expect(() => asOrdinaryUser(() => findComposeFile(root))).toThrow(/^expected to read .*kvctl-handed-in-.*, got "permission denied"/);
  chmodSync(root, 0o755);
});

test('the author’s own sources come before packages', () => {
  const packages = Object.fromEntries(Array.from({ length: 250 }, (_, index) => [`env/lib/p${index}.py`, 'theirs']));
  const root = directoryWith({
    ...packages,
    'env/pyvenv.cfg': '',
    'node_modules/x/index.js': 'theirs',
    'src/deep/app.py': 'own',
    '.git/x.py': 'x',
  });
  expect(sourcesIn(root)).toEqual([{ name: 'app.py', text: 'own' }]);
});

test('programs in the usual languages are sources, and data are not', () => {
  const sources = ['a.mts', 'b.cts', 'c.mjs', 'd.cjs', 'e.tsx', 'f.py', 'g.kt', 'h.scala', 'i.cpp', 'j.exs', 'Dockerfile'];
  const root = directoryWith(Object.fromEntries([...sources, 'results.csv', 'README.md', 'plot.png'].map((name) => [name, name])));
  expect(sourcesIn(root).map(({ name }) => name)).toEqual(sources.toSorted());
});

test.each([
  ['services: { a: { env_file: *common } }', /got the alias \*common without its anchor &common\. Correct it/],
  ['services: { a: !important {} }', /got Unresolved tag: !important/],
])('%s is refused for what it is', (text, message) => {
  const root = directoryWith({ 'docker-compose.yml': text });
  expect(() => readComposeFile(join(root, 'docker-compose.yml'))).toThrow(message);
});

test('the tags of Compose itself are read, and so are profiles', () => {
  const text =
    'services: { a: { ports: !override ["1:1"], environment: !reset null, profiles: [cluster] }, b: { profiles: [cluster, tests] } }';
  const file = join(directoryWith({ 'docker-compose.yml': text }), 'docker-compose.yml');
  expect(readComposeFile(file).toJS()).toMatchObject({ services: { a: { ports: ['1:1'], environment: 'null' } } });
  expect(new Set(profilesIn(file))).toEqual(new Set(['cluster', 'tests']));
  expect(profilesIn(join(file, 'none'))).toEqual([]);
});

test('a Compose file with a name of its own is found if it is the only one', () => {
  const root = directoryWith({ 'lab/docker-compose.leader-follower.yml': '', 'notes.yml': '' });
  expect(findComposeFile(root)).toBe(join(root, 'lab/docker-compose.leader-follower.yml'));
  const several = directoryWith({ 'docker-compose.test.yml': '', 'compose-lab.yaml': '' });
  expect(() => findComposeFile(several)).toThrow(
    /got compose-lab\.yaml, docker-compose\.test\.yml: call the right one docker-compose\.yml$/,
  );
});

test.each(['utf8', 'utf16le'] as const)('a file in %s with a byte order mark is read as its text', (encoding) => {
  const root = directoryWith({});
  writeFileSync(join(root, 'app.py'), '\ufeffé', encoding);
  expect(sourcesIn(root)).toEqual([{ name: 'app.py', text: 'é' }]);
});
