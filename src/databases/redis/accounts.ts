/**
 * The users of a Redis that kvctl starts. `CONFIG GET` shows every setting, so applications may use it only if no setting has the token:
 * the administrator's password is not in `requirepass`, and replicas log in with the password that applications have anyway.
 */
import { APPLICATION, applicationPassword } from '../application.ts';
import type { Client } from './client.ts';

const REPLICA = 'replica';

/** Returns the lines of the configuration. A primary of an older kvctl has no user for replicas, so they begin with the token. */
export function accountSettings(token: string, password: string): readonly string[] {
  return [
    `user default on >${token} ~* &* +@all`,
    `user ${REPLICA} ${replicaRules(password).join(' ')}`,
    `user ${APPLICATION} on >${password} ~* &* +@all -@admin +client|list +role`,
    `masterauth ${token}`,
  ];
}

function replicaRules(password: string): readonly string[] {
  return ['on', `>${password}`, '+psync', '+replconf', '+ping'];
}

/** Removes the token from the settings of a server, and then lets applications read them. Call it for every server after its start. */
export async function shareSettings(client: Client, token: string): Promise<void> {
  const password = applicationPassword(token);
  await client.sendCommand(['ACL', 'SETUSER', REPLICA, ...replicaRules(password)]);
  const [, requiredPassword] = await client.sendCommand<string[]>(['CONFIG', 'GET', 'requirepass']);
  // An older kvctl has started this server.
  if (requiredPassword !== '') return;
  await client.sendCommand(['CONFIG', 'SET', 'masteruser', REPLICA, 'masterauth', password]);
  await client.sendCommand(['ACL', 'SETUSER', APPLICATION, '+config|get']);
}
