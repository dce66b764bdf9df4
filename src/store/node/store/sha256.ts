/** SHA-256, as the digest of a node's data needs it. */
import { hash } from 'node:crypto';
import type { Hash } from './digest.ts';

export const sha256: Hash = (text) => hash('sha256', text, 'hex');
