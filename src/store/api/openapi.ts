/** Makes the OpenAPI 3.1 description from the table of operations. This file loads zod, so a node imports it on demand. */
import * as z from 'zod/mini';
import { API_ERRORS } from '../../lib/errors.ts';
import * as api from './api.ts';
import { MAX_KEY_BYTES } from './key.ts';
import { ALL_OPERATIONS, KEY_PATH, needsToken, type Operation, type SchemaName } from './operations.ts';
import { IGNORED_HEADER } from './request.ts';

const JSON_TYPE = 'application/json';
const TEXT = { type: 'string' };
const IGNORED = 'The parts of the request that had no effect';

const KEY = { name: 'key', in: 'path', required: true, description: `1 to ${MAX_KEY_BYTES} bytes of UTF-8`, schema: TEXT };
const PRECONDITIONS = [
  { name: 'If-Match', in: 'header', description: 'Versions in double quotes, of which the key must have one; * for any', schema: TEXT },
  { name: 'If-None-Match', in: 'header', description: 'Versions in double quotes that the key must not have; * for any', schema: TEXT },
];

/** @param url the address of the server; `/` stands for the server that has sent the description */
export function describeApi(url: string): object {
  const paths: Record<string, object> = {};
  for (const [operationId, operation] of ALL_OPERATIONS) {
    const { path, method } = operation;
    paths[path] = { ...paths[path], [method.toLowerCase()]: { operationId, ...describeOperation(operation) } };
  }
  return {
    openapi: '3.1.0',
    info: {
      title: 'kvctl',
      version: '1',
      description: 'A node of a replicated key-value store. The write quorum is a number of followers, not counting the leader.',
    },
    servers: [{ url }],
    paths,
    components: {
      securitySchemes: { token: { type: 'http', scheme: 'bearer', description: "The cluster's token, which `kvctl token` prints" } },
      responses: { error: describeErrors() },
      schemas: describeSchemas(),
    },
  };
}

/** Members that are undefined are left out of the JSON text. */
function describeOperation(operation: Operation): object {
  const { method, path, summary, only, query = {} } = operation;
  const inQuery = Object.entries(query).map(([name, { meaning, schema }]) => ({ name, in: 'query', description: meaning, schema }));
  const inHeaders = method === 'GET' ? [] : PRECONDITIONS;
  return {
    summary,
    description: only && `Only for ${only}.`,
    security: needsToken(path) ? [{ token: [] }] : [],
    parameters: path === KEY_PATH ? [KEY, ...inHeaders, ...inQuery] : inQuery,
    requestBody: describeBody(operation),
    responses: { ...describeSuccess(operation), default: { $ref: '#/components/responses/error' } },
  };
}

function describeBody({ body }: Operation): object | undefined {
  // Postman's importer takes the member `value` of a single `example` for the whole body.
  const required = (schema: object, example: object): object => ({
    required: true,
    content: { [JSON_TYPE]: { schema, examples: { usual: { value: example } } } },
  });
  if (body === undefined) return undefined;
  if (body === 'empty') return required({ type: 'object' }, {});
  if (body === 'value') return required(reference('writeRequest'), { value: 1 });
  return required(reference(body.schema), JSON.parse(body.example));
}

function describeSuccess({ method, path, response }: Operation): object {
  if (typeof response !== 'string') {
    const { type, lines } = response;
    const description = lines === undefined ? 'Success' : `The first line is a ${lines[0]}, and each further line a ${lines[1]}`;
    const schema = type === JSON_TYPE ? { type: 'object' } : TEXT;
    return { 200: { description, headers: { [IGNORED_HEADER]: { description: IGNORED, schema: TEXT } }, content: { [type]: { schema } } } };
  }
  const success = { description: 'Success', content: { [JSON_TYPE]: { schema: reference(response) } } };
  if (path !== KEY_PATH || method === 'DELETE') return { 200: success };
  const tagged = { ...success, headers: { ETag: { description: 'The version in double quotes', schema: TEXT } } };
  return { 200: tagged };
}

function describeErrors(): object {
  const lines = Object.entries(API_ERRORS).map(([code, { status, when }]) => `- ${status} \`${code}\`: ${when}`);
  const description = ['An error. Unless `definite` is true, the request may still take effect.', '', ...lines].join('\n');
  return { description, content: { [JSON_TYPE]: { schema: reference('errorBody') } } };
}

function describeSchemas(): Record<string, object> {
  const schemas: Record<string, object> = {
    writeRequest: { type: 'object', properties: { value: { description: 'Any JSON value' } }, required: ['value'] },
    errorBody: jsonSchemaOf('errorBody'),
  };
  for (const [, { body, response }] of ALL_OPERATIONS) {
    if (typeof body === 'object') schemas[body.schema] = jsonSchemaOf(body.schema);
    if (typeof response === 'string') schemas[response] = responseSchemaOf(response);
    else for (const line of response.lines ?? []) schemas[line] = jsonSchemaOf(line);
  }
  return schemas;
}

function responseSchemaOf(name: SchemaName): object {
  const schema = jsonSchemaOf(name);
  return { ...schema, properties: { ...schema.properties, ignored: { type: 'array', items: TEXT, description: IGNORED } } };
}

/** As input, a response allows unknown members, so that a generated client keeps working with a later kvctl. */
function jsonSchemaOf(name: SchemaName): z.core.JSONSchema.BaseSchema {
  const schemas: Readonly<Record<SchemaName, z.ZodMiniType>> = api;
  const { $schema: _, ...schema } = z.toJSONSchema(schemas[name], {
    io: 'input',
    override: ({ jsonSchema }) => simplifyForGenerators(jsonSchema),
  });
  return schema;
}

/** Generators of clients declare a member with a default as always present, and turn a boolean constant into a string. */
function simplifyForGenerators(schema: z.core.JSONSchema.BaseSchema): void {
  delete schema.default;
  if (schema.type === 'boolean') delete schema.const;
}

function reference(name: string): object {
  return { $ref: `#/components/schemas/${name}` };
}
