// A node as released before `GET /proof`. It knows only the token itself.
import Router from '@koa/router';
import { PROOF_PATH } from '../../../src/store/handshake/proof.ts';

const { get } = Router.prototype;
Router.prototype.get = function (this: Router, ...args: Parameters<typeof get>) {
  return `${args[0]}` === PROOF_PATH ? this : get.apply(this, args);
} as typeof get;
await import('../../../src/store/node/main.ts');
