/**
 * Stands in for `docker` and `docker compose` where a test needs no real container. By default a container is a process of this machine; a test can give another
 * `runtime`. Containers are not limited, and one that is taken off its network can still be reached.
 *
 * A command, option, filter or template field that it does not know fails the call, and then the test. Add it to docker-stand-in/, with a case in its
 * golden/contract, which also runs on the real Docker.
 */
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Call } from './docker-stand-in/call.ts';
import { composeCall, type Input } from './docker-stand-in/compose-commands.ts';
import { DOCKER_COMMANDS } from './docker-stand-in/docker-commands.ts';
import { DockerFailure, Engine, type Runtime } from './docker-stand-in/engine.ts';
import { runAsProcess } from './docker-stand-in/processes.ts';

/** Sends its words, the token and the Compose file, each with a zero at its end, and gets the exit code and the output. */
const programOf = (port: number) => `#!/usr/bin/env bash
case " $* " in *' --file - '*) file=$(cat) ;; *' - ') cat >/dev/null ;; esac
exec 3<>/dev/tcp/127.0.0.1/${port}
printf '%s\\0' "$#" "$@" "$CLUSTER_TOKEN" "$file" >&3
read -r code <&3
if [ "$code" = 0 ]; then cat <&3; else cat <&3 >&2; fi
exit "$code"
`;

export interface DockerCall {
  readonly words: readonly string[];
  /** The words without the project and the file of Compose, like `compose up --detach n1`. */
  readonly command: string;
  /** The Compose file, if it was sent on stdin. */
  readonly stdin: string;
  readonly isRead: boolean;
}

/** Returns the output that a known call gets instead of being carried out, `hangs` for no response, or undefined to carry it out. */
export type Interceptor = (call: DockerCall) => { readonly fails: boolean; readonly output: string } | 'hangs' | undefined;

export class DockerStandIn implements AsyncDisposable {
  readonly directory = mkdtempSync(join(tmpdir(), 'kvctl-docker-'));
  readonly engine: Engine;
  /** In the order in which they arrived. */
  readonly calls: DockerCall[] = [];
  intercept: Interceptor = () => undefined;
  readonly #server = createServer((socket) => this.#serve(socket));
  readonly #unknown: string[] = [];

  private constructor(runtime: Runtime) {
    this.engine = new Engine(this.directory, runtime);
  }

  static async start({ runtime = runAsProcess }: { readonly runtime?: Runtime } = {}): Promise<DockerStandIn> {
    const docker = new DockerStandIn(runtime);
    await once(docker.#server.listen(0, '127.0.0.1'), 'listening');
    writeFileSync(join(docker.directory, 'docker'), programOf((docker.#server.address() as AddressInfo).port), { mode: 0o755 });
    // Hides a real one, which kvctl would use if a test lets `docker compose` fail.
    writeFileSync(join(docker.directory, 'docker-compose'), '#!/bin/sh\nexit 127\n', { mode: 0o755 });
    return docker;
  }

  /** The PATH with which kvctl finds it. */
  get path(): string {
    return `${this.directory}:${process.env['PATH']}`;
  }

  /** What a test has left. */
  get left(): readonly string[] {
    const { containers, volumes, networks } = this.engine;
    return [...[...containers.values()].map(({ id, launch }) => launch.service || id), ...volumes.keys(), ...networks.keys()];
  }

  /** Throws if there was a call that it does not know. */
  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([...this.engine.containers.values()].map((container) => this.engine.remove(container)));
    this.#server.close();
    rmSync(this.directory, { recursive: true, force: true });
    if (this.#unknown.length > 0) throw new Error(`the stand-in for Docker does not know:\n${this.#unknown.join('\n')}`);
  }

  #serve(socket: Socket): void {
    let request = '';
    socket.on('error', () => {});
    socket.setEncoding('utf8').on('data', async (text: string) => {
      request += text;
      const [count = '', ...parts] = request.split('\0');
      if (parts.length <= Number(count) + 2) return;
      request = '';
      const words = parts.slice(0, Number(count));
      const [token = '', stdin = ''] = parts.slice(Number(count));
      const respond = (code: number, output: string) => socket.end(`${code}\n${output}${output === '' ? '' : '\n'}`);
      try {
        respond(0, await this.#run(words, { token, stdin }));
      } catch (error) {
        const { message } = error as Error;
        if (!(error instanceof DockerFailure)) this.#unknown.push(`docker ${words.join(' ')}: ${message}`);
        respond(1, message);
      }
    });
  }

  async #run(words: readonly string[], input: Input): Promise<string> {
    const { isRead, run } = this.#parse(words, input);
    const call = { words, command: words.join(' ').replace(/ --project-name \S+( --file \S+)+/, ''), stdin: input.stdin, isRead };
    this.calls.push(call);
    const intercepted = this.intercept(call);
    if (intercepted === 'hangs') return new Promise(() => undefined);
    if (intercepted?.fails) throw new DockerFailure(intercepted.output);
    return intercepted?.output ?? run();
  }

  #parse(words: readonly string[], input: Input): Call {
    if (words[0] === 'compose') return composeCall(words.slice(1), this.engine, input);
    const length = words[0] === 'volume' || words[0] === 'network' ? 2 : 1;
    const name = words.slice(0, length).join(' ');
    const handler = Object.hasOwn(DOCKER_COMMANDS, name) ? DOCKER_COMMANDS[name] : undefined;
    if (handler === undefined) throw new Error('this command');
    return handler(words.slice(length), this.engine);
  }
}
