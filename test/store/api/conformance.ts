/** Checks a response against the OpenAPI description with Ajv, which shares no code with zod. */
import { Ajv2020 } from 'ajv/dist/2020.js';
import { expect } from 'vitest';
import { describeApi } from '../../../src/store/api/openapi.ts';
import type { Answer } from '../../support/raw-http.ts';

interface Response {
  readonly description: string;
  readonly headers?: { readonly ETag?: object };
  readonly content?: Readonly<Record<string, { readonly schema: { readonly $ref?: string } }>>;
}

interface Description {
  readonly paths: Readonly<Record<string, Record<string, { readonly responses: Record<number, Response> }>>>;
  readonly components: { readonly responses: { readonly error: Response } };
}

/** The description allows further members. Here they are forbidden, so that a member cannot stay undescribed. */
const { paths, components }: Description = JSON.parse(JSON.stringify(describeApi('/')), (_, value) =>
  value?.properties === undefined ? value : { additionalProperties: false, ...value },
);
const ajv = new Ajv2020({ strict: false, validateSchema: false }).addSchema({ components }, 'api');

function expectValid(reference: string, text: string): void {
  const isValid = ajv.validate(`api${reference}`, JSON.parse(text));
  expect(isValid ? [] : ajv.errors, `${reference} describes ${text.slice(0, 200)}`).toEqual([]);
}

export function expectDescribed(method: string, target: string, { status, headers, text }: Answer): void {
  const [path = ''] = target.replace(/^\w+:\/\/[^/?]*\/?/, '/').split('?');
  if (status < 400 && /^\/(replicate|internal)/.test(path)) return;
  const operation = paths[path.startsWith('/kv/') ? '/kv/{key}' : path]?.[method.toLowerCase()];
  const response = status < 400 ? operation?.responses[status] : components.responses.error;
  if (response === undefined) expect.fail(`status ${status} of ${method} ${path} is not described`);
  if (method === 'GET' && [200, 404].includes(status)) expect(headers['cache-control']).toBe('no-store');
  if (response.content === undefined) return expect(text).toBe('');
  const [type = ''] = `${headers['content-type']}`.split(';');
  expect(Object.keys(response.content)).toEqual([type]);
  const reference = response.content[type]?.schema.$ref;
  if (reference !== undefined) expectValid(reference, text);
  // The value of an application has no tag.
  if (method !== 'GET' || headers.etag !== undefined) expect(headers.etag).toBe(response.headers?.ETag && `"${JSON.parse(text).version}"`);
  if (type !== 'application/x-ndjson') return;
  const [first, further] = response.description.match(/(?<= a )\w+/g) ?? [];
  for (const [index, line] of text.trim().split('\n').entries()) expectValid(`#/components/schemas/${index === 0 ? first : further}`, line);
}
