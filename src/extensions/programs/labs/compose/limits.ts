/**
 * Limits what a submission can use of this machine, so that a program which forks, allocates, computes or prints without end does
 * not stop the grading of the others.
 *
 * The limits are far above what the course's programs use. The memory of all containers together stays below that of the engine,
 * and each container leaves processors to the rest of the machine. The limit of processors is near their real number, because JVM
 * and Go count by it.
 */
import { asMapping, type YamlMapping } from './sandbox.ts';

export interface Limits {
  /** Bytes of each container. */
  readonly memory: number;
  /** Processes and threads of each container. */
  readonly processes: number;
  /** Processors of each container; Infinity if the engine cannot limit them. */
  readonly processors: number;
}

/** What is known about a container. */
export interface Usage {
  /** True if the kernel has ended a process of the container because its memory was full. */
  readonly isOutOfMemory?: boolean;
  readonly processes?: number;
  readonly processors?: number;
  readonly output?: string;
}

/** Ten followers, with some services beside them. */
const MAX_CONTAINERS = 16;
/** The share of the engine's memory that all containers get together, and of its processors that each can use. */
const SHARE = 0.75;
const MAX_MEMORY = 2 ** 30;
const MAX_PROCESSES = 1000;
/** Above this part of a limit it counts as reached, because what is measured varies. */
const NEAR = 0.95;
/** What Docker keeps of a container's output. Only its last lines are ever shown. */
export const LOGGING = { driver: 'json-file', options: { 'max-size': '10m', 'max-file': '2' } };
const OWN_LIMITS =
  /^(mem_limit|mem_reservation|mem_swappiness|memswap_limit|pids_limit|cpus|cpuset|cpu_(count|percent|period|quota|shares|rt_period|rt_runtime))$/;
/** What programs say when they can start no more processes or threads. */
const NO_PROCESS =
  /cannot fork|can't start new thread|unable to create (new )?native thread|spawn \S+ EAGAIN|fork.*resource temporarily unavailable/i;

export function copiesOf({ deploy, scale }: YamlMapping): number {
  return Number(asMapping(deploy)['replicas'] ?? scale ?? 1);
}

export function tooManyContainers(services: YamlMapping): string[] {
  const count = containersOf(services);
  return count <= MAX_CONTAINERS ? [] : [`${count} containers, more than the limit of ${MAX_CONTAINERS}`];
}

/** `engine` has the bytes of memory and the processors of the Docker engine. */
export function limitsFor(services: YamlMapping, engine: Pick<Limits, 'memory' | 'processors'>): Limits {
  return {
    memory: Math.min(MAX_MEMORY, Math.floor((SHARE * engine.memory) / containersOf(services))),
    processes: MAX_PROCESSES,
    processors: SHARE * engine.processors,
  };
}

export function limited(service: YamlMapping, { memory, processes, processors }: Limits): YamlMapping {
  const { deploy, ...others } = service;
  const { resources: _, ...rest } = asMapping(deploy);
  return {
    ...Object.fromEntries(Object.entries(others).filter(([name]) => !OWN_LIMITS.test(name))),
    ...(Object.keys(rest).length === 0 ? {} : { deploy: rest }),
    mem_limit: memory,
    // The same number for memory and swap together means no swap.
    memswap_limit: memory,
    pids_limit: processes,
    ...(processors === Infinity ? {} : { cpus: processors }),
  };
}

/** Returns the limits that the container of this service has reached, with what to tell a student about each. */
export function limitsReached(name: string, usage: Usage, { memory, processes, processors }: Limits): ReadonlyMap<keyof Limits, string> {
  const { isOutOfMemory = false, output = '' } = usage;
  const reached = new Map<keyof Limits, string>();
  if (isOutOfMemory) reached.set('memory', `${name} reached its memory limit of ${Math.floor(memory / 2 ** 20)} MiB`);
  if ((usage.processes ?? 0) >= NEAR * processes || NO_PROCESS.test(output))
    reached.set('processes', `${name} reached its limit of ${processes} processes and threads`);
  if ((usage.processors ?? 0) >= NEAR * processors) reached.set('processors', `${name} reached its limit of ${processors} processors`);
  return reached;
}

function containersOf(services: YamlMapping): number {
  return Object.values(services).reduce((sum: number, service) => sum + copiesOf(asMapping(service)), 0);
}
