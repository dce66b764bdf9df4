/** Selects the implementation for this operating system. Other Unix systems are treated like macOS, whose `ps` and `lsof` they have. */
import { linux } from './linux.ts';
import { macos } from './macos.ts';
import type { Host } from './types.ts';
import { windows } from './windows.ts';

const HOSTS: Partial<Record<NodeJS.Platform, Host>> = { linux, win32: windows };

export const host: Host = HOSTS[process.platform] ?? macos;
