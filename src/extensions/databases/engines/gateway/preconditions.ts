/** Obeys `If-Match` and `If-None-Match` on a database that compares versions, and refuses them on the others. */
import { KvctlError } from '../../../../lib/errors.ts';
import { type Preconditions, requirePreconditions } from '../../../../store/api/conditions.ts';
import { ZERO } from '../../../../store/core/version.ts';
import { formatSeq, versionOf } from '../engine.ts';
import type { Gateway } from './gateway.ts';
import type { GatewayAcceptedWrite, GatewayWrite } from './write.ts';

function requireVersions({ engine, servers }: Gateway): void {
  if (engine.comparesVersions) return;
  const message = `If-Match and If-None-Match cannot be used with ${servers.title}: only kvctl's own nodes and etcd compare versions`;
  throw new KvctlError('bad_request', message);
}

/** Checks the headers against the present version, and writes only if the key still has that version. Otherwise it begins again. */
export async function writeIf(
  gateway: Gateway,
  node: number,
  write: GatewayWrite,
  preconditions: Preconditions,
): Promise<GatewayAcceptedWrite> {
  requireVersions(gateway);
  const { engine, servers, config } = gateway;
  const timeoutMs = write.timeoutMs ?? config.quorumTimeoutMs;
  const deadline = performance.now() + timeoutMs;
  do {
    // With `isLocal: false`, the primary confirms that it still has a majority before it responds.
    const row = await servers.awaitResponse(node, timeoutMs, engine.read(node, write.key, { primary: node, isLocal: false }));
    requirePreconditions(preconditions, write.key, { version: row && formatSeq(row.seq), isPending: false });
    try {
      return await gateway.write(node, { ...write, ifVersion: row === null ? ZERO : versionOf(row.seq) });
    } catch (error) {
      if (!(error instanceof KvctlError) || error.code !== 'version_differs') throw error;
    }
  } while (performance.now() < deadline);
  throw new KvctlError('overloaded', `other clients kept writing ${JSON.stringify(write.key)} for ${timeoutMs} ms: nothing was written`);
}
