import { type Caveat, caveatSchema } from '../../../src/bench/analysis/rows/caveats.ts';

const DATA = { from: 3, to: 2, nodes: ['n2'], processors: 0.5, action: 'kill n4', late_ms: 860, text: 'an older reason' };
export const CAVEATS: readonly Caveat[] = caveatSchema.options
  .flatMap(({ shape: { code } }) => ('options' in code ? code.options : [code.value]))
  .map((code) => caveatSchema.parse({ code, ...DATA }));
