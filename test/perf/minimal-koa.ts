/** The reference for reads: a server of Koa and @koa/router that has the keys of the loads in a Map. Its argument is its port. */
import Router from '@koa/router';
import Koa from 'koa';
import { KEYS, VALUE } from './wrk.ts';

const values = new Map(KEYS.map((key) => [key, VALUE]));
const router = new Router().get('/kv/:key', (context) => {
  const { key = '' } = context.params;
  const value = values.get(key);
  if (value === undefined) context.status = 404;
  context.body = value === undefined ? { error: 'key_not_found', key } : { key, value };
});
new Koa().use(router.routes()).listen(Number(process.argv[2]), '127.0.0.1', () => process.send?.('listening'));
