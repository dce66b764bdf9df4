/**
 * The users of a Redis that kvctl starts. `CONFIG GET` shows every setting, so applications may use it only if no setting has the token:
 * the administrator's password is not in `requirepass`, and replicas log in with the password that applications have anyway.
 */
import { APPLICATION } from '../engines/application.ts';

const REPLICA = 'replica';

/** Returns the lines of the configuration. */
export function accountSettings(token: string, password: string): readonly string[] {
  return [
    `user default on >${token} ~* &* +@all`,
    `user ${REPLICA} on >${password} +psync +replconf +ping`,
    `user ${APPLICATION} on >${password} ~* &* +@all -@admin +client|list +role +config|get`,
    `masteruser ${REPLICA}`,
    `masterauth ${password}`,
  ];
}
