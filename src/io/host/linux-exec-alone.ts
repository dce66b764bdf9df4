/** Closes the files that this process inherited, and replaces itself with the command in its arguments (../outliving-command.ts). */
import { closeSync } from 'node:fs';
import { linux } from './linux.ts';

for (const descriptor of linux.inheritedFiles()) closeSync(descriptor);
// The shell finds the program in PATH. If there is none, it ends with 127, where execve would abort.
process.execve?.('/bin/sh', ['sh', '-c', 'exec "$0" "$@"', ...process.argv.slice(2)], process.env);
