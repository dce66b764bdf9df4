/** The zones of the nodes, as in `--zones n1=a,n2=a,n3=b`. A zone is a machine, a room or a data centre that fails as a whole. */
import { fail, ok, type Result } from './result.ts';

/** The zone of each node, by its id or name. */
export type Zones = Readonly<Record<string, string>>;

export function parseZones(text: string): Result<Zones> {
  // For the space, see `listItems`.
  const pairs = text.split(/,|(?<=\w) (?=n\d+=)/).map((pair) => pair.split('=').map((word) => word.trim()));
  const zones = Object.fromEntries(pairs.map(([node = '', zone = '']) => [node, zone]));
  const isComplete =
    pairs.every((pair) => pair.length === 2 && pair.every((word) => word !== '')) && Object.keys(zones).length === pairs.length;
  return isComplete ? ok(zones) : fail(`expected the zone of each node, like n1=a,n2=a,n3=b, got ${JSON.stringify(text)}`);
}

/** The zone that a cluster loses together with its leader. */
export interface LeaderZone {
  readonly name: string;
  /** How many followers are in it. */
  readonly followers: number;
}

/** Returns null if the zone of the leader is not known. */
export function leaderZoneOf(
  nodes: readonly { readonly id: string; readonly zone?: string | undefined }[],
  leader: string,
): LeaderZone | null {
  const name = nodes.find(({ id }) => id === leader)?.zone;
  return name === undefined ? null : { name, followers: nodes.filter(({ id, zone }) => id !== leader && zone === name).length };
}
