/** The users and the table of a MariaDB that kvctl starts. */
import { APPLICATION } from '../engines/application.ts';

export const DATABASE = 'kvctl';

/** They have the cluster's token as their password. */
export const USERS = {
  /** Changes the role of a server. */
  admin: 'root',
  /** Reads and writes rows. Unlike the administrator, it cannot write to a server that is read-only. */
  client: 'kvctl',
  /** A replica that stops ends a connection of this user by its number, which another primary may have given to another one. */
  replica: 'replica',
} as const;

/** A larger cache of the sequence means fewer commits of its own, each of which waits for a replica. */
export const SCHEMA_STATEMENTS: readonly string[] = [
  `create database if not exists ${APPLICATION}`,
  `create sequence if not exists ${DATABASE}.kv_seq minvalue 0 cache 1000000`,
  `create table if not exists ${DATABASE}.kv (name varbinary(1024) primary key, value longblob, seq bigint not null, existed bool not null)`,
];

/**
 * Returns the statements that each server runs when it starts, one per line. They bypass the binary log, so that all servers
 * begin with the same empty one.
 */
export function startStatements(token: string, applicationPassword: string): string {
  const account = (user: string): string => `${user}@'127.0.0.1'`;
  const statements = [
    // In a container, a shell would run what is between backticks.
    `set sql_log_bin = 0, sql_mode = 'ANSI_QUOTES'`,
    ...Object.values(USERS).map((user) => `create or replace user ${account(user)} identified by '${token}'`),
    `grant all on *.* to ${account(USERS.admin)} with grant option`,
    `grant select, insert, update on ${DATABASE}.* to ${account(USERS.client)}`,
    `grant replication slave on *.* to ${account(USERS.replica)}`,
    // It keeps the rights that an administrator has added.
    `create user if not exists ${account(APPLICATION)}`,
    `alter user ${account(APPLICATION)} identified by '${applicationPassword}'`,
    `grant slave monitor on *.* to ${account(APPLICATION)}`,
    ...[APPLICATION, 'test'].map((prefix) => `grant all on "${prefix}%".* to ${account(APPLICATION)}`),
    `create database if not exists ${DATABASE}`,
    ...SCHEMA_STATEMENTS,
    // MariaDB has no id of a start, and no global user variables. A statement without an effect keeps one for `startIdOf`.
    `set global init_slave = concat('do ', quote(uuid()))`,
  ];
  return statements.map((statement) => `${statement};\n`).join('');
}
