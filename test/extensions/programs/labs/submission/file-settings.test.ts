import { expect, test } from 'vitest';
import { settingsOf, variablesOf } from '../../../../../src/extensions/programs/labs/compose/settings.ts';
import { type FileSettings, fileSettingsOf } from '../../../../../src/extensions/programs/labs/submission/file-settings.ts';

function settingsWith(environment: Readonly<Record<string, string | number>>): FileSettings {
  const sources = [{ name: 'WRITE_QUORUM', value: '2', isCertain: true }];
  return fileSettingsOf(settingsOf({ environment }, sources), variablesOf({ environment }));
}

test('the quorum and the delays of a Compose file are converted to followers and ms', () => {
  expect(settingsWith({ WRITE_QUORUM: 4, MIN_DELAY_S: 0.1, MAX_DELAY_S: 2 })).toEqual({
    quorum: 4,
    delay: { kind: 'uniform', min: 100, max: 2_000 },
    longestDelayMs: 2_000,
    quorumVariables: { WRITE_QUORUM: '4' },
    delayVariables: { MIN_DELAY_S: '0.1', MAX_DELAY_S: '2' },
  });
  expect(settingsWith({ MIN_DELAY_MS: 0, MAX_DELAY_MS: 0 }).delay).toEqual({ kind: 'constant', value: 0 });
});

test('delays without a unit are unknown, and are waited for as if they were seconds', () => {
  expect(settingsWith({ MIN_DELAY: 0, MAX_DELAY: 3 })).toMatchObject({ delay: null, longestDelayMs: 3_000 });
});

test('a default in the sources is not reported as a setting of the Compose file', () => {
  expect(settingsWith({})).toEqual({ quorum: null, delay: null, longestDelayMs: 0, quorumVariables: {}, delayVariables: {} });
});
