/**
 * The first module of every process of a local cluster, run as `node launcher.js PROGRAM [FILE...]` with a pipe from kvctl as file descriptor 3.
 *
 * Invariant: a node does nothing before it is in the state file. kvctl writes a byte to the pipe once it has recorded the process. If
 * kvctl was killed before that, the pipe just closes and this process ends; otherwise a node would run that no command knows of.
 */

import { closeSync, readSync } from 'node:fs';
import { pathToFileURL } from 'node:url';
import { host } from '../../../io/host/host.ts';

const PIPE = 3;

host.register();
const isRecorded = readSync(PIPE, Buffer.alloc(1)) === 1;
closeSync(PIPE);
// Close the files that this process has inherited from kvctl, whose descriptors are the FILE arguments. Other descriptors must stay open:
// they belong to V8 or a library, which would otherwise write into the next file that gets the same number.
for (const descriptor of process.argv.splice(3).map(Number)) closeSync(descriptor);
if (isRecorded) await import(pathToFileURL(process.argv[2] as string).href);
