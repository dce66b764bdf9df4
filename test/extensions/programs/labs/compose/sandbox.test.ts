/** What an untrusted Compose file may not ask for, and that the file that runs instead has no access to this machine. */

import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { parse } from 'yaml';
import { refusedReads, sandboxedFile, type YamlMapping } from '../../../../../src/extensions/programs/labs/compose/sandbox.ts';
import { readComposeFile } from '../../../../../src/extensions/programs/labs/compose/text.ts';
import { command } from '../../../../support/datadriven/command.ts';
import { goldenTests } from '../../../../support/datadriven/golden-tests.ts';

let root = '';
let outside = '';

beforeAll(() => {
  const directory = mkdtempSync(join(tmpdir(), 'kvctl-contained-'));
  [root, outside] = [join(directory, 'submission'), join(directory, 'secrets')];
  mkdirSync(join(root, 'data', 'inner'), { recursive: true });
  mkdirSync(outside);
  writeFileSync(join(outside, '.env'), 'PASSWORD=x');
  symlinkSync(outside, join(root, 'link'));
  mkdirSync(join(root, 'parts'));
  writeFileSync(
    join(root, 'parts', 'base.yml'),
    'services: { b: { env_file: ../x.env, extends: { file: ../docker-compose.yml, service: c } } }',
  );
  writeFileSync(join(root, 'parts', 'greedy.yml'), 'services: { b: { env_file: ../../secrets/.env } }');
});
afterAll(() => rmSync(join(root, '..'), { recursive: true, force: true }));

const contained = (text: string) => sandboxedFile(parse(text.replaceAll('ROOT', root)) as YamlMapping, root, 'kvctl-check-x');

const refusalsOf = (file: string): string => contained(file).refused.join('\n') || 'nothing is refused';

goldenTests(import.meta, () => ({
  names: { $ROOT: root, $PARENT: dirname(root) },
  commands: {
    service: command({ body: 'required', run: ({ body }) => refusalsOf(`services: { a: ${body} }`) }),
    'top-level': command({ body: 'required', run: ({ body }) => refusalsOf(`services: { a: { image: x } }\n${body}`) }),
  },
}));

test('an ordinary submission is refused nothing, and meets nothing of this machine by its names', () => {
  const { document, refused } = contained(`
name: lab
services:
  leader:
    build: { context: ROOT, dockerfile: Dockerfile, tags: ["python:3.11-slim"] }
    image: python:3.11-slim
    container_name: boss
    privileged: false
    cap_add: []
    environment: { ROLE: leader, PRICE: 5$$ }
    ports: ["0.0.0.0:5000:5000"]
    volumes: ["ROOT:/app", "data:/data", { type: volume, source: data, target: /x }]
    labels: { com.docker.compose.project: another }
    annotations: { org.systemd.property.TasksMax: "1000000" }
    restart: always
  f1: { build: { context: ROOT, dockerfile: Dockerfile, tags: ["python:3.11-slim"] }, networks: { default: null } }
  f2: { image: python:3.11-slim }
  cache: { image: redis }
volumes: { data: { name: somebody-elses } }
networks: { default: { name: lab_default } }`);
  expect(refused).toEqual([]);
  expect(document).toEqual({
    services: {
      leader: {
        build: { context: root, dockerfile: 'Dockerfile' },
        image: 'kvctl-check-x:leader',
        environment: { ROLE: 'leader', PRICE: '5$$' },
        volumes: ['kvctl-files-1:/app:nocopy', 'data:/data', { type: 'volume', source: 'data', target: '/x' }],
        restart: 'always',
        networks: { default: { aliases: ['boss'] } },
      },
      f1: { image: 'kvctl-check-x:leader', networks: { default: null } },
      f2: { image: 'kvctl-check-x:leader', networks: { default: null } },
      cache: { image: 'redis', networks: { default: null } },
    },
    volumes: { data: {}, 'kvctl-files-1': {} },
    networks: { default: {} },
  });
});

test('an empty program replaces that of the image, and what Compose ignores is left out at every level', () => {
  const { document, refused } = contained(`
services:
  a: { image: x, entrypoint: [], command: '', x-note: hi, networks: { back: { x-note: 1 } } }
  b: { build: { context: ROOT, x-note: 1 }, entrypoint: null, command: null }
volumes: { data: { x-note: 1 } }
networks: { back: { x-note: 1 } }
secrets: { key: { file: ROOT/conf.json, x-note: 1 } }
x-note: 1`);
  expect(refused).toEqual([]);
  expect(document.services['a']).toEqual({ image: 'x', entrypoint: [], command: '', networks: { back: { 'x-note': 1 } } });
  expect(Object.keys(document.services['b'] ?? {})).toEqual(['build', 'image', 'networks']);
});

test('a node whose networks are all internal can be reached from this machine', () => {
  const { document, refused } = contained('services: { a: { image: x, networks: [back] } }\nnetworks: { back: { internal: true } }');
  expect([refused, document['networks']]).toEqual([[], { back: {} }]);
});

test('a variable without a value gets none from this machine', () => {
  const { document } = contained(
    `services: { a: { build: { context: ROOT, args: { HOME: null, A: 1 } }, environment: { HOME: null, B: "" } } }`,
  );
  expect(document.services['a']).toMatchObject({ build: { args: { A: 1 } }, environment: { B: '' } });
  expect(JSON.stringify(document)).not.toContain('HOME');
});

test('what containers may write to is a copy, the same for all of them, and the rest stays where it is', () => {
  writeFileSync(join(root, 'conf.json'), '{}');
  const { document, refused, copies } = contained(`
services:
  a: { volumes: ["ROOT/data:/data:rw", "ROOT/conf.json:/conf.json", "ROOT/data/inner:/inner:ro"], secrets: [key] }
  b: { volumes: [{ type: bind, source: ROOT/data, target: /seen, read_only: true }] }
secrets: { key: { file: ROOT/conf.json } }`);
  expect(refused).toEqual([]);
  expect(document.services['a']?.['volumes']).toEqual([
    'kvctl-files-1:/data:nocopy',
    './kvctl-files-2/conf.json:/conf.json',
    `${root}/data/inner:/inner:ro`,
  ]);
  expect(document.services['b']?.['volumes']).toEqual(['kvctl-files-1:/seen:ro,nocopy']);
  expect(document['secrets']).toEqual({ key: { file: join(root, 'conf.json') } });
  expect(copies.map(({ source, isFile }) => [source, isFile])).toEqual([
    [join(root, 'data'), false],
    [join(root, 'conf.json'), true],
  ]);
});

const reads = (bytes: string | Uint8Array) => {
  const file = join(root, 'docker-compose.yml');
  writeFileSync(file, bytes);
  return refusedReads(file, readComposeFile, root);
};

test.each([
  ['services: { a: { env_file: ../secrets/.env } }', 'env_file: ../secrets/.env'],
  ['services: { a: { env_file: [{ path: link/.env, required: false }] } }', 'env_file: link/.env'],
  ['services: { a: { env_file: $HOME/x } }', 'env_file: $HOME/x'],
  ['services: { a: { label_file: ../secrets/.env } }', 'label_file: ../secrets/.env'],
  ['services: { a: { label_file: [own.labels, link/.env] } }', 'label_file: link/.env'],
  ['x-common: &common { env_file: /etc/passwd }\nservices: { a: { <<: *common } }', 'env_file: /etc/passwd'],
  ['services:\n  a:\n    restart: always\n    env_file: /etc/passwd\n    restart: always', 'env_file: /etc/passwd'],
  ['services: { a: { env_file: /etc/passwd, env_file: x.env } }', 'env_file: /etc/passwd'],
  ['x-name: &name env_file\nservices: { a: { *name : /etc/passwd } }', 'env_file: /etc/passwd'],
  ['include: [../other.yml]\nservices: {}', 'include: other Compose files'],
  ['services: { a: { extends: { file: ../other.yml, service: b } } }', 'extends: ../other.yml, a Compose file outside of the submission'],
  ['services: { a: { extends: { file: link/base.yml, service: b } } }', 'extends: link/base.yml, a Compose file outside of the submission'],
  [
    'services: { a: { extends: { file: $HOME/base.yml, service: b } } }',
    'extends: $HOME/base.yml, a Compose file outside of the submission',
  ],
  [
    'services: { a: { extends: { file: "github.com/x/base.yml", service: b } } }',
    'extends: github.com/x/base.yml, a Compose file outside of the submission',
  ],
  ['services: { a: { extends: { file: ./parts/greedy.yml, service: b } } }', 'parts/greedy.yml: env_file: ../../secrets/.env'],
  // A version of Compose that does not know the tag takes the value.
  ['services: { a: { env_file: !reset /etc/passwd } }', 'env_file: /etc/passwd'],
])('%s is not read', (text, line) => {
  expect(reads(text)).toEqual([line]);
  expect(reads(Buffer.from(`\ufeff${text}`, 'utf16le'))).toEqual([line]);
});

test.each([
  ['variables of the submission’s own files', 'services: { a: { env_file: [x.env], image: y } }'],
  ['files whose names begin with two dots', 'services: { a: { env_file: ..data/x.env, image: y } }'],
  ['services of the same file', 'services: { a: { image: y }, b: { extends: { service: a } }, c: { extends: a } }'],
  ['services of another file of the submission', 'services: { a: { extends: { file: parts/base.yml, service: b } }, c: { image: y } }'],
])('%s are read', (_what, text) => {
  expect(reads(text)).toEqual([]);
});

test.each([
  ['no YAML', 'services: [', /line 1, column/],
  ['bytes that are no text', Buffer.from([0x61, 0xff]), /bytes that are not UTF-8/],
  ['UTF-16 without a mark', Buffer.from('services: {}', 'utf16le'), /not everyone reads alike/],
  ['a comment that ends with a carriage return for some', 'services: # x\r  a: { env_file: /etc/passwd }', /not everyone reads alike/],
  ['a tag that Compose does not have', 'services: { a: { env_file: !file x } }', /!file/],
  ['a comment that ends for some versions', 'services: # x\u2028  a: { env_file: /etc/passwd }', /not everyone reads alike/],
  ['a missing file to extend', 'services: { a: { extends: { file: parts, service: b } } }', /parts: .* got no file/],
  ['two documents', 'services: {}\n---\nservices: { a: { env_file: /etc/passwd } }', /multiple documents/],
])('a file that Compose may read differently is refused: %s', (_what, text, why) => {
  expect(() => reads(text)).toThrow(why);
});
