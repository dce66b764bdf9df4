/** How long the clients of the databases wait, unless their callers say otherwise. */

/** How long the server may take to accept a connection. */
export const CONNECT_MS = 10_000;
/** How long a write may wait for its replicas. */
export const WRITE_MS = 5_000;
