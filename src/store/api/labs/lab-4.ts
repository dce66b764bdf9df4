/** Lab 4 is a plain Python HTTP server. Its documentation names PUT, GET and DELETE by key, but not their responses. */
import type { Dialect, DialectResponse } from './dialect.ts';
import type { LabEnvironment } from './lab-environment.ts';

const KEY_NOT_FOUND: DialectResponse = { status: 404, body: { error: 'key not found' } };
const QUORUM_NOT_MET: DialectResponse = {
  status: 500,
  body: { status: 'failed', reason: '{message}', acks: '{acks}', required_quorum: '{required}' },
};

export const LAB_4: Dialect = {
  name: 'lab-4',
  title: 'PUT, GET and DELETE /kv/{key}',
  write: {
    method: 'PUT',
    path: '/kv/{key}',
    body: { value: '{value}' },
    ok: { status: 200, body: null },
    more: { status: 'ok', key: '{key}', value: '{value}', version: '{version}', acks: '{acks}', required_quorum: '{required}' },
    quorumNotMet: QUORUM_NOT_MET,
  },
  read: {
    method: 'GET',
    path: '/kv/{key}',
    ok: { status: 200, body: { value: '{value}' } },
    more: { key: '{key}', version: '{version}' },
    keyNotFound: KEY_NOT_FOUND,
  },
  remove: {
    method: 'DELETE',
    path: '/kv/{key}',
    ok: { status: 200, body: null },
    more: { status: 'ok', key: '{key}', version: '{version}', acks: '{acks}', required_quorum: '{required}' },
    quorumNotMet: QUORUM_NOT_MET,
    keyNotFound: KEY_NOT_FOUND,
  },
  errorBody: { error: '{message}' },
};

export const LAB_4_ENVIRONMENT: LabEnvironment = {
  name: 'lab-4',
  role: 'ROLE',
  followers: { FOLLOWER_URLS: 'urls' },
  delay: { min: 'MIN_DELAY_MS', max: 'MAX_DELAY_MS', unit: 'ms', defaults: ['0.1', '1.0'] },
  quorum: 3,
  port: 8080,
};
