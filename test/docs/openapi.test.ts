import { Validator } from '@seriousme/openapi-schema-validator';
import { Ajv2020 } from 'ajv/dist/2020.js';
import { expect, test } from 'vitest';
import { describeApi } from '../../src/store/api/openapi.ts';

const text = `${JSON.stringify(describeApi('http://127.0.0.1:8000'), null, 2)}\n`;

test('the manual has the description that the table of operations gives', async () => {
  await expect(text).toMatchFileSnapshot('../../docs/openapi.json');
});

test('an independent validator accepts the description, with its references and schemas', async () => {
  const description = JSON.parse(text);
  const ajv = new Ajv2020({ allowUnionTypes: true });
  for (const schema of Object.values<object>(description.components.schemas)) ajv.compile(schema);
  expect(await new Validator().validate(description)).toEqual({ valid: true });
});
