import { count } from '../../lib/text.ts';

/** Explains why an existing cluster refuses a quorum. It names the cluster, because the user may have forgotten that it exists. */
export function describeTooFewFollowers(name: string, followers: number, quorum: number): string {
  return `expected a quorum from 0 to ${followers}, because cluster "${name}" has ${count(followers, 'follower')}, got ${quorum}`;
}
