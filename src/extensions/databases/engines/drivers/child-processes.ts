import { host } from '../../../../io/host/host.ts';
import type { ProcessFound } from '../../../../io/host/types.ts';

export function findChildren(parent: number): ProcessFound[] {
  return host.findProcesses(host.childrenOf(parent));
}
