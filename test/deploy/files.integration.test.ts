/**
 * The files in deploy/ start the cluster that `kvctl up` starts
 * with nothing given: each container's start line is run by the real shell, and the node's own parser reads what comes out.
 */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { parse, parseAllDocuments } from 'yaml';
import { packageRoot } from '#entry';
import { planCluster } from '../../src/cluster/spec/node-plan.ts';
import { graceSeconds, nodeIds, parseSpec } from '../../src/cluster/spec/spec.ts';
import { type NodeConfig, parseEnvironment } from '../../src/store/node/config.ts';

type Environment = Readonly<Record<string, string>>;

interface Container {
  /** Under which the other nodes find it. */
  readonly address: string;
  readonly image: string | undefined;
  readonly environment: Environment;
  /** The words of its start, as the orchestrator passes them on. */
  readonly start: readonly string[];
}

interface StackService {
  readonly image: string;
  readonly command: readonly string[];
  readonly environment: Environment;
  readonly volumes: readonly { readonly source?: string }[];
  readonly ports?: readonly object[];
  readonly deploy: { readonly placement: { readonly constraints: readonly string[] } };
}

interface Stack {
  readonly services: Readonly<Record<string, StackService>>;
  readonly volumes: object;
}

const textOf = (path: string) => readFileSync(join(packageRoot, path), 'utf8');
const IDS = nodeIds(5);
const TOKEN = '0123456789abcdef';
const directory = mkdtempSync(join(tmpdir(), 'kvctl-deploy-'));
afterAll(() => rmSync(directory, { recursive: true }));

const dockerfile = textOf('Dockerfile');
/** What the image starts, and with which variables. */
const IMAGE = {
  command: (JSON.parse(/^CMD (.*)$/m.exec(dockerfile)?.[1] ?? '[]') as string[]).join(' '),
  environment: Object.fromEntries((/^ENV (.*)$/m.exec(dockerfile)?.[1] ?? '').split(' ').map((pair) => pair.split('='))) as Environment,
};

// Both orchestrators read YAML 1.1.
const kubernetesText = textOf('deploy/kubernetes.yaml');
const objects = parseAllDocuments(kubernetesText, { version: '1.1' }).map((document) => document.toJS());
const objectOf = (kind: string) => objects.find((object) => object.kind === kind);
const statefulSet = objectOf('StatefulSet');
const pod = statefulSet.spec?.template;
const container = pod?.spec?.containers[0];
const swarmText = textOf('deploy/swarm.yaml');
const stack = parse(swarmText, { version: '1.1' }) as Stack;

/** The variables as the kubelet makes them: of the pod's fields, of the Secret, and of variables that stand above. */
function pods(token: string): Container[] {
  const start = statefulSet.spec?.ordinals?.start ?? 0;
  return Array.from({ length: statefulSet.spec?.replicas ?? 1 }, (_, index) => {
    const name = `${statefulSet.metadata?.name}-${start + index}`;
    const environment: Record<string, string> = {};
    for (const variable of container?.env ?? []) {
      const { fieldRef, secretKeyRef } = variable.valueFrom ?? {};
      const value = (variable.value ?? '').replace(/\$\((\w+)\)/g, (whole: string, above: string) => environment[above] ?? whole);
      const fields: Environment = { 'metadata.name': name, 'metadata.namespace': 'shop' };
      environment[variable.name] = secretKeyRef ? token : (fields[fieldRef?.fieldPath] ?? value);
    }
    return { address: `${name}.${statefulSet.spec?.serviceName}`, image: container?.image, environment, start: container?.args ?? [] };
  });
}

/** `docker stack deploy` makes one dollar of two. */
function services(token: string): Container[] {
  const secret = join(directory, 'secret');
  writeFileSync(secret, token);
  return Object.entries(stack.services).map(([address, { image, command, environment }]) => {
    const start = command.map((word) => word.replaceAll('$$', '$').replace('/run/secrets/kvctl-token', secret));
    return { address, image, environment, start };
  });
}

/** Runs the start line, with a program in the node's place that prints its environment. */
function startOf({ environment, start }: Container): {
  readonly stderr: string;
  readonly config: NodeConfig | null;
} {
  const [shell = '', ...words] = start.map((word) => word.replace(`exec ${IMAGE.command}\n`, 'exec env -0\n'));
  const env = { PATH: process.env['PATH'], ...IMAGE.environment, ...environment };
  const { status, stdout, stderr } = spawnSync(shell, words, { env, encoding: 'utf8' });
  if (status !== 0) return { stderr, config: null };
  const pairs = stdout.split('\0').map((pair) => [pair.slice(0, pair.indexOf('=')), pair.slice(pair.indexOf('=') + 1)]);
  const parsed = parseEnvironment(Object.fromEntries(pairs));
  if ('errors' in parsed) throw new Error(parsed.errors.join('\n'));
  return { stderr, config: parsed.config };
}

/** A configuration without what depends on where the node runs, and on who starts it. */
function comparable({
  host: _host,
  port: _port,
  publicUrl: _url,
  dataDir: _directory,
  managedCluster: _cluster,
  allowedHosts: _hosts,
  changedSettings: _changed,
  members,
  ...rest
}: NodeConfig): object {
  return { ...rest, members: members.map(({ id }) => id) };
}

describe.each([
  ['kubernetes', pods],
  ['swarm', services],
])('deploy/%s.yaml', (_name, containersOf) => {
  test('starts the nodes that `kvctl up --failover 2s` starts, and each knows all of them by their addresses', () => {
    const paths = { dataRoot: directory, logRoot: directory, project: '' };
    const planned = planCluster(parseSpec({ settings: { FAILOVER_MS: '2000' } }), 8000, paths, TOKEN).nodes.map(({ environment }) =>
      parseEnvironment(environment),
    );
    const containers = containersOf(TOKEN);
    const configs = containers.map((each) => startOf(each).config as NodeConfig);
    expect(configs.map(comparable)).toEqual(planned.map((each) => comparable((each as { config: NodeConfig }).config)));
    const members = containers.map(({ address }, index) => ({ id: IDS[index], url: `http://${address}:8000` }));
    for (const [index, config] of configs.entries()) {
      expect(config).toMatchObject({ members, publicUrl: members[index]?.url, host: '0.0.0.0', port: 8000 });
      expect(config.dataDir).toMatch(/^\/data(\/|$)/);
    }
  });

  test('starts no node without a token, because it would obey everybody', () => {
    const [first] = containersOf('');
    expect(startOf(first as Container)).toMatchObject({ config: null, stderr: expect.stringContaining('expected a token in the') });
  });

  test('names the image of this version', () => {
    const { version } = JSON.parse(textOf('package.json')) as { version: string };
    expect(new Set(containersOf(TOKEN).map(({ image }) => image))).toEqual(new Set([`kvctl-node:${version}`]));
  });
});

describe('deploy/kubernetes.yaml', () => {
  test('allows the names of the pod and of the service, with namespace and cluster domain', () => {
    const names = ['kvctl-2.kvctl', 'kvctl'].flatMap((name) => ['', '.svc', '.svc.cluster.local'].map((end) => `${name}.shop${end}`));
    expect(startOf(pods(TOKEN)[1] as Container).config?.allowedHosts).toEqual(names);
  });

  test('has a client with the same image and token', () => {
    const [client] = parse(textOf('deploy/kubernetes-client.yaml')).spec.containers;
    expect([client.image, client.env.at(-1).valueFrom]).toEqual([container.image, container.env.at(-1).valueFrom]);
  });

  test('has names that belong to something: labels, ports, volumes, the Secret', () => {
    const labels = pod?.metadata?.labels;
    const service = objectOf('Service');
    const policy = objectOf('NetworkPolicy');
    expect(objects).toHaveLength(4);
    expect([
      statefulSet.spec?.selector.matchLabels,
      pod?.spec?.topologySpreadConstraints?.[0]?.labelSelector?.matchLabels,
      service.spec?.selector,
      policy.spec?.podSelector?.matchLabels,
      policy.spec?.egress?.[0]?.to?.[0]?.podSelector?.matchLabels,
      objectOf('PodDisruptionBudget').spec?.selector?.matchLabels,
    ]).toEqual(Array(6).fill(labels));
    expect(service).toMatchObject({
      metadata: { name: statefulSet.spec?.serviceName },
      spec: { clusterIP: 'None', publishNotReadyAddresses: true, ports: [{ port: 8000 }] },
    });
    expect([policy.spec?.ingress?.[0]?.ports, policy.spec?.egress?.[0]?.ports]).toEqual([[{ port: 8000 }], [{ port: 8000 }]]);
    expect(container?.ports).toEqual([{ name: 'http', containerPort: 8000 }]);
    for (const probe of [container?.startupProbe, container?.livenessProbe, container?.readinessProbe])
      expect(probe?.httpGet?.port).toBe('http');
    const volumes = [statefulSet.spec?.volumeClaimTemplates?.[0]?.metadata?.name, pod?.spec?.volumes?.[0]?.name];
    expect(container?.volumeMounts).toEqual([
      { name: volumes[0], mountPath: '/data' },
      { name: volumes[1], mountPath: '/tmp' },
    ]);
    const secret = container?.env?.find(({ name }: { name: string }) => name === 'CLUSTER_TOKEN')?.valueFrom?.secretKeyRef;
    expect(kubernetesText).toContain(`kubectl create secret generic ${secret?.name} --from-file=${secret?.key}=`);
  });
});

describe('deploy/swarm.yaml', () => {
  test('gives every node a volume and a machine of its own, no rights that it does not need, limits, and time to end', () => {
    expect(Object.keys(stack.services)).toEqual(IDS);
    expect(Object.keys(stack.volumes)).toEqual(IDS);
    expect(Object.values(stack.services).flatMap(({ ports = [] }) => ports)).toEqual([]);
    for (const [id, service] of Object.entries(stack.services)) {
      expect(service).toMatchObject({
        volumes: [`${id}:/data`, { type: 'tmpfs', target: '/tmp' }],
        deploy: {
          placement: { constraints: [`node.labels.kvctl-${id} == true`] },
          resources: { limits: { cpus: '2', memory: '1024M' } },
        },
        user: '1000:1000',
        read_only: true,
        cap_drop: ['ALL'],
        stop_grace_period: `${graceSeconds({})}s`,
        healthcheck: { test: ['CMD', '/app/health'] },
      });
    }
  });
});
