/** A real API server validates deploy/kubernetes.yaml. It has no kubelet, so no pod runs; test/prerelease/kubernetes.test.ts does that. */
import { generateKeyPairSync, randomUUID } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { Agent } from 'node:https';
import { join } from 'node:path';
import { execa, execaSync } from 'execa';
import { expect, onTestFinished, test } from 'vitest';
import { parse } from 'yaml';
import { packageRoot } from '#entry';
import { sendRequest } from '../../../../../src/io/http.ts';
import { textOf } from '../../../../../src/store/client/body.ts';
import { Home } from '../../../../cli/kvctl.ts';
import { freePorts, until } from '../../../../cluster/sandbox.ts';
import { requireEngine, requireOrSkip } from '../../../../support/require.ts';

const START_MS = 240_000;
const NAMESPACE = `
kind: Namespace
apiVersion: v1
metadata:
  name: restricted
  labels: { pod-security.kubernetes.io/enforce: restricted, pod-security.kubernetes.io/warn: restricted }`;
const RESOURCES: Readonly<Record<string, string>> = {
  Service: 'services',
  NetworkPolicy: 'networkpolicies',
  PodDisruptionBudget: 'poddisruptionbudgets',
  StatefulSet: 'statefulsets',
};

interface ApiResponse {
  readonly status: number;
  readonly warning: string | undefined;
  readonly text: string;
}

/** Sends a GET, or a POST if there is a YAML document. */
type Api = (path: string, yaml?: string) => Promise<ApiResponse>;

/** Starts etcd and kube-apiserver on 127.0.0.1, until the end of the test. */
async function startApiServer(): Promise<Api> {
  const home = new Home();
  onTestFinished(() => home[Symbol.dispose]());
  const start = (program: string, flags: Readonly<Record<string, string | number>>) => {
    const args = Object.entries(flags).map(([name, value]) => `--${name}=${value}`);
    const server = execa(program, args, { cwd: home.path, reject: false, killSignal: 'SIGKILL' });
    onTestFinished(async () => {
      server.kill();
      await server;
    });
    return server;
  };
  const [port, token] = [await freePorts(3), randomUUID()];
  const [clients, peers] = [`http://127.0.0.1:${port + 1}`, `http://127.0.0.1:${port + 2}`];
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  writeFileSync(join(home.path, 'accounts.key'), privateKey.export({ type: 'sec1', format: 'pem' }));
  writeFileSync(join(home.path, 'tokens.csv'), `${token},test,test,system:masters\n`);
  const etcd = start('etcd', {
    'listen-client-urls': clients,
    'advertise-client-urls': clients,
    'listen-peer-urls': peers,
    'initial-advertise-peer-urls': peers,
    'initial-cluster': `default=${peers}`,
  });
  const apiServer = start('kube-apiserver', {
    'bind-address': '127.0.0.1',
    'advertise-address': '127.0.0.1',
    // Otherwise the advertised address must not be a loopback address.
    'endpoint-reconciler-type': 'none',
    'secure-port': port,
    'etcd-servers': clients,
    'cert-dir': home.path,
    'token-auth-file': 'tokens.csv',
    'service-cluster-ip-range': '10.0.0.0/24',
    'service-account-issuer': 'kvctl-test',
    'service-account-key-file': 'accounts.key',
    'service-account-signing-key-file': 'accounts.key',
  });
  const api: Api = async (path, yaml) => {
    const { statusCode, headers, body } = await sendRequest(`https://127.0.0.1:${port}`, {
      method: yaml === undefined ? 'GET' : 'POST',
      timeout: { request: 120_000 },
      path,
      headers: { authorization: `Bearer ${token}`, 'content-type': 'application/yaml' },
      body: yaml,
      agent: { https: new Agent({ ca: readFileSync(join(home.path, 'apiserver.crt')) }) },
    });
    return { status: statusCode, warning: headers.warning, text: await textOf(body) };
  };
  const isReady = async () => (await api('/readyz').catch(() => null))?.status === 200;
  const ended = await Promise.race([until('the API server is ready', isReady, START_MS, 500), etcd, apiServer]);
  expect(ended?.stderr).toBeUndefined();
  return api;
}

test('the API server accepts each object, without unknown fields and within the pod security standard "restricted"', async (ctx) => {
  requireEngine(ctx, 'etcd');
  const hasApiServer = !execaSync('kube-apiserver', ['--version'], { reject: false }).failed;
  requireOrSkip(ctx, 'kubernetes', hasApiServer, 'there is no kube-apiserver on the PATH');
  const api = await startApiServer();
  expect(await api('/api/v1/namespaces', NAMESPACE)).toMatchObject({ status: 201 });
  const validate = (yaml: string) => {
    const { apiVersion, kind } = parse(yaml) as { apiVersion: string; kind: string };
    const group = apiVersion === 'v1' ? 'api/v1' : `apis/${apiVersion}`;
    return api(`/${group}/namespaces/restricted/${RESOURCES[kind]}?fieldValidation=Strict&dryRun=All`, yaml);
  };
  const [, ...objects] = readFileSync(join(packageRoot, 'deploy', 'kubernetes.yaml'), 'utf8').split(/^---$/m);
  expect(objects).toHaveLength(4);
  for (const object of objects) {
    const { status, warning, text } = await validate(object);
    expect({ status, warning }, text).toEqual({ status: 201, warning: undefined });
  }

  // The server does detect both kinds of mistakes.
  const statefulSet = objects.at(-1) ?? '';
  expect((await validate(statefulSet.replace('readinessProbe', 'readynessProbe'))).text).toContain('unknown field');
  expect((await validate(statefulSet.replace('runAsNonRoot: true', 'runAsNonRoot: false'))).warning).toContain('PodSecurity');
}, 300_000);
