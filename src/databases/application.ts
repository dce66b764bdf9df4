/** The account with which users' applications connect to a database that kvctl started. */
import { createHmac } from 'node:crypto';

/** The name of the user, and of its database. */
export const APPLICATION = 'app';

/** Connection URLs end up in logs, so the password must not reveal the token, which administers the cluster. */
export function applicationPassword(token: string): string {
  return createHmac('sha256', token).update('application').digest('hex').slice(0, 32);
}

export interface Account {
  readonly user: string;
  readonly password: string;
}

export interface Endpoint extends Account {
  readonly host: string;
  readonly port: number;
}

/** How applications reach one kind of database. */
export interface ApplicationAccess {
  readonly scheme: string;
  /** Further names that frameworks give this database in a URL. */
  readonly frameworkSchemes?: readonly string[];
  /** The part of the URL after the port. */
  readonly path: string;
  /** The user whose password is the cluster's token. */
  readonly administrator: string;
  /** Returns the variables that the database's own programs read. */
  variablesOf(leader: Endpoint): Readonly<Record<string, string>>;
  /** The variables that would lead the database's own programs to another server, or keep them from connecting. */
  readonly overriding: readonly string[];
  /**
   * Returns a warning for each setting that outranks the variables, and that kvctl cannot remove.
   * @param command the user's command; empty if it is not known
   */
  warnings(command: readonly string[]): Promise<readonly string[]>;
  /** Fills a directory with programs that take the place of the database's clients if it is first in PATH. */
  wrapClients?(directory: string): Promise<void>;
  /** What the administrator can do by accident. */
  readonly administratorRisk?: string;
  /** The command that opens a session with these variables. */
  readonly client: string;
  /**
   * Creates the user and its database on the leader, unless they exist. Returns true if it created something. Absent if each server
   * does that when it starts.
   */
  create?(port: number, token: string): Promise<boolean>;
}
