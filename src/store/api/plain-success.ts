/**
 * A database can report a commit as a plain success that kvctl counts as failed: it had stopped waiting for its replicas (`unreplicated`),
 * or kvctl could not check that (`unverified`). An application would have seen such a write succeed, so it can be lost.
 */

export interface PlainSuccess {
  readonly version: string;
  readonly isUnreplicated: boolean;
}

/** Returns null for any other failure. `detail` is that of the error with which the gateway has responded to a write. */
export function plainSuccessIn(detail: unknown): PlainSuccess | null {
  const { version, unreplicated, unverified } = (detail ?? {}) as Record<string, unknown>;
  const isUnreplicated = unreplicated === true;
  return typeof version === 'string' && (isUnreplicated || unverified === true) ? { version, isUnreplicated } : null;
}
