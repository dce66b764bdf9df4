import { expect, test } from 'vitest';
import { formatNetworkVariables, NO_LOSS_AND_CUTS, parseNetworkVariables } from '../../src/lib/network-variables.ts';

const IDS = ['n1', 'n2', 'n3'];

test.for([NO_LOSS_AND_CUTS, { loss: { n2: 1e-7, n3: 1 }, cut: ['n1 n3', 'n3 n1', 'n2 n1'] }])('%j is parsed as it was written', (given) => {
  expect(parseNetworkVariables(formatNetworkVariables(given), IDS)).toEqual({ ok: true, value: given });
});

test.for([
  ['SIMULATED_LOSS', 'n2=1.5'],
  ['SIMULATED_LOSS', 'n2='],
  ['SIMULATED_LOSS', 'n9=0.1'],
  ['SIMULATED_CUTS', 'n1>n1'],
  ['SIMULATED_CUTS', 'n1>n9'],
  ['SIMULATED_CUTS', 'n1>n2>n3'],
] as const)('%s=%s is refused', ([name, value]) => {
  expect(parseNetworkVariables({ [name]: value }, IDS)).toEqual({
    ok: false,
    message: expect.stringMatching(`^${name}: .*got "${value}"$`),
  });
});
