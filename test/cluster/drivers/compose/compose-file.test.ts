/** The compose files, read as Compose does: merge keys are resolved and variables filled in. test/e2e/containers/compose.slow.test.ts runs them. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { renderClusterFile } from '../../../../src/cluster/drivers/compose/compose-file.ts';
import { planCluster } from '../../../../src/cluster/spec/node-plan.ts';
import { type ClusterSpecInput, nodeIds, parseSpec } from '../../../../src/cluster/spec/spec.ts';
import { parseEnvironment } from '../../../../src/store/node/config.ts';
import { SETTINGS } from '../../../../src/traits/setting-names.ts';

interface Service {
  readonly [member: string]: unknown;
  readonly environment: Readonly<Record<string, string | null>>;
  readonly pull_policy?: string;
  readonly ports: readonly string[];
  readonly volumes?: readonly string[];
}

interface ComposeFile {
  readonly services: Readonly<Record<string, Service>>;
  readonly volumes?: Readonly<Record<string, unknown>>;
}

const PACKAGE_FILE = readFileSync(new URL('../../../../docker-compose.yml', import.meta.url), 'utf8');
const TOKEN = 'a-secret-of-this-test';
const paths = { dataRoot: '/home/data', logRoot: '/home/logs', project: 'kvctl-lab-0a1b2c3d' };

/** Fills in `${NAME:-default}`, `${NAME}` and `$$` as Compose does. `variables` are the environment. */
function fillIn(text: string, variables: Readonly<Record<string, string>> = {}): string {
  return text.replaceAll(/\$(?:\$|\{([A-Z0-9_]+)(?::-([^}]*))?\})/g, (_whole, name?: string, otherwise = '') =>
    name === undefined ? '$' : variables[name] || otherwise,
  );
}

function read(text: string, variables?: Readonly<Record<string, string>>): ComposeFile {
  return parse(fillIn(text, variables), { merge: true }) as ComposeFile;
}

function clusterFile(input: ClusterSpecInput = {}, canLimitProcessors = true): string {
  return renderClusterFile(planCluster(parseSpec({ ...input, target: 'compose' }), input.port ?? 8000, paths, TOKEN), 'kvctl-node:test', {
    canLimitProcessors,
  });
}

const isForData = (mount: string): boolean => mount !== 'network:/network';

/** Returns a service without the parts in which the two files may differ: the image and how it is built, empty variables, who manages it, and the table of the network. */
function comparable({ image: _image, build: _build, pull_policy: _policy, environment, volumes, ...rest }: Service): object {
  return {
    ...rest,
    volumes: volumes?.filter(isForData),
    environment: Object.fromEntries(
      Object.entries({ ...environment, DELAY: environment['DELAY'] || '0-1000' }).filter(
        ([name, value]) => value && !['MANAGED_CLUSTER', 'NETWORK_FILE'].includes(name),
      ),
    ),
  };
}

test('docker-compose.yml with nothing set is the cluster that kvctl starts with nothing given', () => {
  const shipped = read(PACKAGE_FILE);
  const planned = read(clusterFile());
  expect(Object.keys(shipped.services)).toEqual(nodeIds(5));
  for (const [id, service] of Object.entries(shipped.services)) expect(comparable(service)).toEqual(comparable(planned.services[id]!));
  expect([...Object.keys(shipped.volumes ?? {}), 'network']).toEqual(Object.keys(planned.volumes ?? {}));
});

test('docker-compose.yml takes every variable of a node, its limits, and other ports from the environment', () => {
  const given = {
    WRITE_QUORUM: '1',
    DELAY: '0-200',
    CLUSTER_TOKEN: TOKEN,
    BATCH_MAX: '1',
    LOG_LEVEL: 'debug',
    NODE_MEMORY: '256m',
    NODE_CPUS: '0.5',
    PORT_PREFIX: '910',
    KVCTL_IMAGE: 'mine',
  };
  const { services } = read(PACKAGE_FILE, given);
  const { NODE_MEMORY, NODE_CPUS, PORT_PREFIX, KVCTL_IMAGE, ...environment } = given;
  for (const service of Object.values(services)) {
    expect(service.environment).toMatchObject(environment);
    // Fault injection is for kvctl's own tests, not for clusters that people start by hand.
    expect(SETTINGS.filter((name) => !(name in service.environment))).toEqual(['FAULT_INJECTION']);
    expect(service).toMatchObject({ image: KVCTL_IMAGE, mem_limit: NODE_MEMORY, cpus: NODE_CPUS });
  }
  expect(services['n6']?.ports).toEqual([`127.0.0.1:${PORT_PREFIX}5:8000`]);
  expect(services['n6']?.environment['PUBLIC_URLS']).toMatch(/^n1=http:\/\/127[.]0[.]0[.]1:9100,.*,n6=http:\/\/127[.]0[.]0[.]1:9105$/);
  expect(services['n6']?.environment['NODES']).toMatch(/^n1=http:\/\/n1:8000,.*,n6=http:\/\/n6:8000$/);
});

test('docker-compose.yml takes the names that other programs set only with the prefix KVCTL_', () => {
  const settings = { WINDOW: '4', STORE: 'memory', SEED: '7', ALLOWED_HOSTS: 'kv.example' };
  expect(read(PACKAGE_FILE, settings)).toEqual(read(PACKAGE_FILE));
  const prefixed = Object.fromEntries(Object.entries(settings).map(([name, value]) => [`KVCTL_${name}`, value]));
  for (const { environment } of Object.values(read(PACKAGE_FILE, prefixed).services)) expect(environment).toMatchObject(settings);
});

test.each(['INFO', 'Debug'])('a node of docker-compose.yml accepts LOG_LEVEL=%s', (level) => {
  const environment = read(PACKAGE_FILE, { LOG_LEVEL: level }).services['n1']?.environment as Record<string, string>;
  expect(parseEnvironment(environment)).toMatchObject({ config: { logLevel: level.toLowerCase() } });
});

test.each([
  [{}, 0, 1000],
  [{ DELAY: '5-20' }, 5, 20],
  [{ MIN_DELAY_MS: '0', MAX_DELAY_MS: '50' }, 0, 50],
  [{ MAX_DELAY_MS: '0.5' }, 0, 0.5],
  [{ MIN_DELAY: '10', MAX_DELAY: '50' }, 10, 50],
  [{ MIN_DELAY: '0.0001', MAX_DELAY: '1' }, 0.1, 1000],
  [{ MIN_DELAY: '0.1s', MAX_DELAY: '500' }, 100, 500],
  [{ MIN_DELAY_MS: '100', MAX_DELAY: '500ms' }, 100, 500],
  [{ MAX_DELAY: 'long', MAX_DELAY_MS: '60' }, 0, 60],
  [{ MIN_DELAY_MS: '100', MIN_DELAY: '0.01', MAX_DELAY: '2' }, 100, 2000],
  [{ DIALECT: 'lab-3', MAX_DELAY: '500ms' }, 0, 500],
  [{ DIALECT: 'lab-3', MAX_DELAY: '2' }, 0, 2000],
])('with %o, the nodes of docker-compose.yml delay messages by %d to %d ms', (variables, min, max) => {
  for (const { environment } of Object.values(read(PACKAGE_FILE, variables).services))
    expect(parseEnvironment(environment as Record<string, string>)).toMatchObject({ config: { defaultLink: { delay: { min, max } } } });
});

test.each([{ MAX_DELAY: 'long' }, { MAX_DELAY: 'long', MIN_DELAY_MS: '60' }])(
  'with %o, a node of docker-compose.yml names the wrong variable',
  (variables) => {
    const environment = read(PACKAGE_FILE, variables).services['n1']?.environment as Record<string, string>;
    expect(parseEnvironment(environment)).toMatchObject({ errors: [expect.stringMatching(/^MAX_DELAY: expected /)] });
  },
);

test.each([
  ['kvctl', clusterFile()],
  ['the package', PACKAGE_FILE],
])(
  'every node of the file of %s is published on 127.0.0.1 only, is limited, stays dead when killed, and has its own volume',
  (_whose, text) => {
    for (const [id, service] of Object.entries(read(text).services)) {
      expect(service.ports.every((port) => port.startsWith('127.0.0.1:'))).toBe(true);
      expect(service).toMatchObject({ restart: 'no', mem_limit: '1g', cpus: '1', pids_limit: 100, read_only: true, cap_drop: ['ALL'] });
      expect(service).not.toHaveProperty('deploy');
      expect(service, "Docker's snap refuses no-new-privileges").not.toHaveProperty('security_opt');
      expect(service.volumes?.filter(isForData)).toEqual([`${id}:/data`]);
    }
    expect(parse(text)).not.toHaveProperty('version');
  },
);

test.each([0, 1, 9])('kvctl writes the file of a cluster of %i followers, on the ports that it chose', (followers) => {
  const { services, volumes } = read(clusterFile({ followers, port: 9100 }));
  expect(Object.keys(services)).toEqual(nodeIds(followers));
  expect(Object.keys(volumes ?? {})).toEqual([...nodeIds(followers), 'network']);
  expect(Object.values(services).map(({ ports }) => ports[0])).toEqual(
    nodeIds(followers).map((_, index) => `127.0.0.1:${9100 + index}:8000`),
  );
  expect(Object.values(services).map(({ environment }) => environment['ROLE'])).toEqual(['leader', ...Array(followers).fill('follower')]);
});

test('an engine that cannot limit processors gets all other limits', () => {
  const { cpus: _, ...others } = read(clusterFile()).services['n1']!;
  expect(read(clusterFile({}, false)).services['n1']).toEqual(others);
});

test('docker-compose.yml names only the pull policy that both Podman and docker-compose 1.29 accept', () => {
  const policies = Object.values(read(PACKAGE_FILE).services).map(({ pull_policy: policy }) => policy);
  expect(policies).toEqual([undefined, ...Array(5).fill('never')]);
});

test('a cluster in memory has only the volume of the network', () => {
  const { services, volumes } = read(clusterFile({ store: 'memory' }));
  expect(volumes).toEqual({ network: {} });
  for (const service of Object.values(services)) expect(service.volumes).toEqual(['network:/network']);
});

test('the token is in no file, but reaches the nodes by the environment of the one who calls Compose', () => {
  expect(clusterFile()).not.toContain(TOKEN);
  expect(read(clusterFile()).services['n1']?.environment['CLUSTER_TOKEN']).toBeNull();
});

test('a value arrives as it was planned, whatever is special in it to Compose or to YAML', () => {
  const odd = `\${HOME} $$ "quoted" #: - {x}`;
  const spec = { ...parseSpec({ target: 'compose' }), settings: { DIALECT: odd } };
  const { services } = read(renderClusterFile(planCluster(spec, 8000, paths, TOKEN), 'kvctl-node:test', { canLimitProcessors: true }));
  expect(services['n1']?.environment['DIALECT']).toBe(odd);
});
