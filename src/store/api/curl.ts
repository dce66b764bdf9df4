/** The shell lines with which users call the administration of a node. They pass the token by a pipe, so that `ps` does not show it. */

/** Returns the shell expression for the token: of the cluster of `kvctl up` with this name, or with null of any other cluster. */
export function tokenExpression(cluster: string | null): string {
  if (cluster === null) return '$CLUSTER_TOKEN';
  return cluster === 'default' ? '$(kvctl token)' : `$(kvctl token -n ${cluster})`;
}

/**
 * Returns the line that reads the quorum, or the example that sets it to 2. The first has no quotes, so it also works if it is copied from
 * the JSON text of an error.
 */
export function quorumCurl(origin: string, cluster: string | null, method: 'GET' | 'POST'): string {
  const read = `echo Authorization: Bearer ${tokenExpression(cluster)} | curl -H @- ${origin}/admin/quorum`;
  return method === 'GET' ? read : `${read} -H 'Content-Type: application/json' -d '{"write_quorum":2}'`;
}
