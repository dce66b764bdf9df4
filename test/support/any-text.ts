import * as fc from 'fast-check';
import { expect } from 'vitest';
import type { Result } from '../../src/lib/result.ts';
import { damagedText } from './damaged-text.ts';

/** Linux allows 128 KiB for one argument. */
const LONGEST_ARGUMENT = 131_000;

/** Checks that a parser accepts the samples, and ends with a value or a message for damaged and for very long text. */
export async function expectValueOrMessage(parse: (text: string) => Result<unknown>, samples: readonly string[]): Promise<void> {
  expect(samples.filter((sample) => !parse(sample).ok)).toEqual([]);
  await fc.assert(
    fc.property(damagedText(samples, LONGEST_ARGUMENT), (text) => {
      const parsed = parse(text);
      if (parsed.ok)
        expect(String(JSON.stringify(parsed.value, (_, value) => (Number.isNaN(value) ? 'NaN' : value)))).not.toContain('"NaN"');
      else expect(parsed.message).toMatch(/expected|takes a limit/);
    }),
  );
}
