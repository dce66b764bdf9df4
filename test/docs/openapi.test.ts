import { expect, test } from 'vitest';
import { describeApi } from '../../src/store/api/openapi.ts';

const text = `${JSON.stringify(describeApi('http://127.0.0.1:8000'), null, 2)}\n`;

test('the manual has the description that the table of operations gives', async () => {
  await expect(text).toMatchFileSnapshot('../../docs/openapi.json');
});
