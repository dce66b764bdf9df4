// A node that responds to its first change of the quorum like a leader that has just been replaced.
import { Runtime } from '../../../src/store/node/runtime.ts';

const { setQuorum } = Runtime.prototype;
Runtime.prototype.setQuorum = async () => {
  Runtime.prototype.setQuorum = setQuorum;
  return { ok: false, code: 'deposed', message: 'a newer epoch ended the leadership while the request waited', detail: {} };
};
await import('../../../src/store/node/main.ts');
