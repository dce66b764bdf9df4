// A leader that answers committed reads with results that are up to 400 ms old.
import { Runtime } from '../../../src/store/node/runtime.ts';

const LASTING_MS = 400;
const committed = Runtime.prototype.readCommitted;
const answers = new Map<string, { readonly untilMs: number; readonly answer: ReturnType<typeof committed> }>();
Runtime.prototype.readCommitted = function (key) {
  const kept = answers.get(key);
  if (kept !== undefined && performance.now() < kept.untilMs) return kept.answer;
  const answer = committed.call(this, key);
  answers.set(key, { untilMs: performance.now() + LASTING_MS, answer });
  return answer;
};
await import('../../../src/store/node/main.ts');
