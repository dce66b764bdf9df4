/**
 * What differs between the stores of a cluster: kvctl's own nodes, and databases. A further database needs a record in
 * descriptors/, a line in descriptors.ts, and its name in `ENGINES`.
 */
import { type DatabaseName, type EngineName, MEASURED_DATABASES, type MeasuredStore } from '../store/api/store.ts';
import { DATABASE_DEFAULTS, type Settings, semiSyncTimeoutText } from './database-settings.ts';
import type { DatabaseDescriptor, MeasuredDescriptor, StoreTraits } from './descriptor.ts';
import { mysql } from './descriptors/mysql.ts';
import * as records from './descriptors.ts';

export type { MeasuredDescriptor, StoreTraits } from './descriptor.ts';

export const DESCRIPTORS: Readonly<Record<EngineName, DatabaseDescriptor>> = records;

export const MEASURED_DESCRIPTORS: Readonly<Record<DatabaseName, MeasuredDescriptor>> = { ...DESCRIPTORS, mysql };

const KVCTL: StoreTraits = {
  title: 'kvctl',
  engine: null,
  hasKnownRules: true,
  hasGateway: false,
  onlyQuorum: null,
  mostQuorum: null,
  hasQuorumPerWrite: false,
  canSkipQuorum: true,
  withoutQuorum: 'fails',
  isDurable: true,
  waitsForDrive: 'everywhere',
  maxConnections: null,
  countsReplicaConnections: false,
  namesReplicas: false,
  locksRows: false,
  writesInPlace: false,
  keepsTombstones: true,
  successor: 'by majority',
  failoverBy: null,
  databaseSettings: [],
  settingStatement: null,
  storesPorts: false,
  copiesOldLeader: false,
  trialMs: 700,
};

const entries = MEASURED_DATABASES.map((name) => [name, MEASURED_DESCRIPTORS[name].traits]);
const ofDatabases = Object.fromEntries(entries) as Record<DatabaseName, StoreTraits>;

const TRAITS: Readonly<Record<MeasuredStore, StoreTraits>> = {
  sqlite: KVCTL,
  memory: { ...KVCTL, isDurable: false, waitsForDrive: 'nowhere' },
  ...ofDatabases,
  // Its rules are not known, so reports give no advice that rests on them.
  lab: { ...KVCTL, title: 'the program', hasKnownRules: false, isDurable: false, successor: 'any' },
};

export function traitsOf(store: MeasuredStore): StoreTraits {
  return TRAITS[store];
}

/** Returns null for what is not a database: kvctl's own nodes and users' programs. */
export function descriptorOf(store: MeasuredStore): MeasuredDescriptor | null {
  const name = MEASURED_DATABASES.find((database) => database === store);
  return name === undefined ? null : MEASURED_DESCRIPTORS[name];
}

/** Returns the highest quorum of a cluster, and the reason in brackets for messages. */
export function quorumLimit(store: MeasuredStore, followers: number): { readonly most: number; readonly why: string } {
  const { title, mostQuorum } = traitsOf(store);
  if (mostQuorum === null || mostQuorum >= followers) return { most: followers, why: '(the number of followers)' };
  return { most: mostQuorum, why: `(${title} waits for no more followers)` };
}

/** Returns why a cluster cannot have this write quorum; null if it can. */
export function whyQuorumRefused(store: MeasuredStore, followers: number, quorum: number): string | null {
  const { title, onlyQuorum } = traitsOf(store);
  if (onlyQuorum !== null) {
    const majority = onlyQuorum(followers);
    const why = `${title} always waits for a majority of its ${followers + 1} members`;
    return quorum === majority ? null : `expected quorum ${majority}, because ${why}, got ${quorum}`;
  }
  const { most, why } = quorumLimit(store, followers);
  return Number.isInteger(quorum) && quorum >= 0 && quorum <= most ? null : `expected a quorum from 0 to ${most} ${why}, got ${quorum}`;
}

/** @param system the operating system of a run, as `environmentOf` records it */
export function waitsForDriveOn(store: MeasuredStore, system = ''): boolean {
  const { waitsForDrive } = traitsOf(store);
  return waitsForDrive === 'everywhere' || (waitsForDrive === 'except on macOS' && !system.startsWith('Darwin'));
}

/** Returns why the latencies of these stores are not comparable on this system, as a clause; null if their syncs are as everywhere. */
export function driveCacheCaveat(stores: readonly MeasuredStore[], system: string | undefined): string | null {
  const skipping = stores.find((store) => traitsOf(store).waitsForDrive === 'except on macOS' && !waitsForDriveOn(store, system));
  if (skipping === undefined || stores.every((store) => store === skipping)) return null;
  return `on macOS, a commit of ${traitsOf(skipping).title} does not wait for the drive's cache, unlike a sync of kvctl's store or etcd`;
}

/**
 * Returns which writes of applications do not wait for this quorum, as a clause; null if all do.
 * @param settings those of the leader that differ from their defaults; null if they are unknown
 */
export function quorumCaveat(store: MeasuredStore, quorum: number, settings: Settings | null): string | null {
  const { title, hasQuorumPerWrite, withoutQuorum } = traitsOf(store);
  if (quorum === 0) return null;
  if (hasQuorumPerWrite) return `an application's write to ${title} waits for followers only if the client sends WAIT ${quorum}`;
  if (withoutQuorum !== 'waits for a time') return null;
  const timeout = settings === null ? 'for its timeout' : semiSyncTimeoutText({ ...DATABASE_DEFAULTS, ...settings });
  return `${title} acknowledges an application's commits without a follower after it has waited ${timeout}`;
}

/** The refusal of a cut in one direction, by a gateway and by the command that would record it. */
export const NO_ONE_WAY_CUT =
  'expected a partition of both directions, because a database replicates by one TCP connection, which ends without answers';
