/** Keeps a primary from acknowledging writes until the gateway opens it. */
import { appendFileSync, existsSync } from 'node:fs';
import { dirname, join } from 'node:path';

/** A client can overrule either of these for its session, so both are set. No standby has this name. */
export const FENCED = { default_transaction_read_only: 'on', synchronous_standby_names: 'fenced' };

/** Makes a stopped primary start fenced, because its data may be an older copy. */
export function fenceNextStart(dataDir: string): void {
  // Without this file no gateway has recorded anything, so there is no newer copy to protect.
  if (!existsSync(join(dirname(dataDir), 'refills.json'))) return;
  const lines = Object.entries(FENCED).map(([name, value]) => `${name} = '${value}'\n`);
  appendFileSync(join(dataDir, 'postgresql.auto.conf'), lines.join(''));
}
