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

/** Programs that take the place of the database's clients. */
export interface ClientWrappers {
  /** It has to be first in PATH. */
  readonly directory: string;
  /** A program that prints a space and the assignment that adds the directory to PATH, unless the wrappers are in effect already. */
  readonly pathProgram: string;
}

/** How applications reach one kind of database. */
export interface ApplicationAccess {
  readonly scheme: string;
  /** Further names that frameworks give this database in a URL. */
  readonly frameworkSchemes?: readonly string[];
  /** The words with which projects name this database in a variable, as in POSTGRES_HOST. */
  readonly usualNames: readonly string[];
  /** True if projects also call it just DB or DATABASE. */
  readonly isSql: boolean;
  /** The name or the number of the database that the URLs lead to. */
  readonly database: string;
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
  /** Returns the variables that keep the database's own programs from reading a file that leads them to another server. */
  hideClientFiles?(): Promise<Readonly<Record<string, string>>>;
  /** Writes the wrappers into the directory. */
  wrapClients?(directory: string): Promise<ClientWrappers>;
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
