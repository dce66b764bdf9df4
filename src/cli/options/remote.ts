/**
 * The options that select a cluster elsewhere: --leader, --token-file and --node-url.
 *
 * The token itself is never an option, because every user of the machine can see command lines, and shells store them. Anyone who has the
 * token may administer the cluster.
 */

import { type Command, Option } from 'commander';
import type { RemoteAddress } from '../../cluster/inspect/cluster-ref.ts';
import { host } from '../../io/host/host.ts';
import { readFileWithin, textOf } from '../../io/incoming.ts';
import { parseOrigin } from '../../lib/origin.ts';
import { fail, ok, type Result } from '../../lib/result.ts';
import { listItems } from '../../lib/text.ts';
import type { CommandEntry } from '../command.ts';
import { orUsage, parsedBy, path, usage } from './parsers.ts';

export interface RemoteOptions {
  /** The text as it was typed. */
  readonly leader?: string;
  readonly tokenFile?: string;
  readonly nodeUrl?: NodeUrls;
}

type NodeUrls = ReadonlyMap<string, string>;

const LEADER_VARIABLE = 'KVCTL_LEADER';
const TOKEN_VARIABLE = 'KVCTL_TOKEN';
const MAX_TOKEN_BYTES = 64 * 1024;
const NODE_URLS_VARIABLE = 'KVCTL_NODE_URLS';

export function addRemoteOptions(program: Command): Command {
  const urls = new Option('--node-url <id=url>', 'with --leader: URL at which this machine reaches another node; a list, or repeated');
  return program
    .addOption(fromVariable(new Option('--leader <url>', 'connect to a remote cluster through the URL of its leader'), LEADER_VARIABLE))
    .option('--token-file <file>', `with --leader: holds the cluster's token (or put it into ${TOKEN_VARIABLE})`, path)
    .addOption(fromVariable(urls.argParser(collectNodeUrls), NODE_URLS_VARIABLE));
}

/**
 * Returns the cluster elsewhere that options or variables name. Options take precedence over variables. Returns null for a cluster of this
 * machine. Throws `usage`, also if the command does not support clusters elsewhere.
 */
export async function selectRemote(program: Command, entry: CommandEntry): Promise<RemoteAddress | null> {
  const { leader, tokenFile, nodeUrl = new Map() } = program.opts<RemoteOptions>();
  const isTyped = (name: string) => program.getOptionValueSource(name) === 'cli';
  const isNamed = ['cli', 'env'].includes(`${program.getOptionValueSource('name')}`);
  if (leader === undefined) {
    const [lonely] = [...(isTyped('tokenFile') ? ['--token-file'] : []), ...(isTyped('nodeUrl') ? ['--node-url'] : [])];
    if (lonely !== undefined) throw usage(`${lonely}: expected only with --leader; a cluster of this machine needs none`);
    return null;
  }
  if (isNamed && isTyped('name') === isTyped('leader')) {
    const both = isTyped('name') ? '--name and --leader' : `KVCTL_NAME and ${LEADER_VARIABLE}`;
    throw usage(`expected a cluster of this machine or one elsewhere, got both ${both}`);
  }
  if (isTyped('name')) return null;
  // The variable is for commands that use a cluster, and not for those that make their own.
  if (entry.isLocal && entry.hasNoCluster && !isTyped('leader')) return null;
  if (entry.isLocal) {
    const told = isTyped('leader') ? '--leader' : `the variable ${LEADER_VARIABLE}`;
    throw usage(
      'this command works only on local clusters, because it needs their processes and files; ' +
        `but ${told} names one elsewhere: ${isTyped('leader') ? 'leave it out' : 'unset it'}`,
    );
  }
  const url = orUsage(parseOrigin(leader), `${isTyped('leader') ? '--leader' : LEADER_VARIABLE}: `);
  const option = [
    ` --leader ${host.quoteForShell(url)}`,
    tokenFile === undefined ? '' : ` --token-file ${host.quoteForShell(tokenFile)}`,
    isTyped('nodeUrl') ? ` --node-url ${host.quoteForShell([...nodeUrl].map((pair) => pair.join('=')).join())}` : '',
  ].join('');
  return { url, token: await tokenOf(tokenFile), nodeUrls: nodeUrl, option };
}

/** An empty variable counts as not set. */
function fromVariable(option: Option, variable: string): Option {
  return process.env[variable] === '' ? option : option.env(variable);
}

async function tokenOf(file: string | undefined): Promise<string | null> {
  const text = file === undefined ? process.env[TOKEN_VARIABLE] : await readToken(file);
  if (text === undefined || (file === undefined && text === '')) return null;
  const token = text.trim();
  if (/^[\x21-\x7e]{8,512}$/.test(token)) return token;
  const place = file === undefined ? TOKEN_VARIABLE : `--token-file ${file}`;
  throw usage(
    `${place}: expected a token, 8 to 512 printable characters without spaces, ` +
      `got ${token.length === 0 ? 'nothing' : `${token.length} characters${/^[\x21-\x7e]*$/.test(token) ? '' : ' with a space or an unprintable one'}`}`,
  );
}

async function readToken(file: string): Promise<string> {
  return textOf(await readFileWithin(file, MAX_TOKEN_BYTES, `to read --token-file ${file}`), file);
}

function collectNodeUrls(text: string, before: NodeUrls = new Map()): NodeUrls {
  return new Map([...before, ...parsedBy(parseNodeUrls)(text)]);
}

/** Parses a list like `n2=http://127.0.0.1:8001,n3=…`, the format of a node's variable NODES. */
function parseNodeUrls(text: string): Result<NodeUrls> {
  const urls = new Map<string, string>();
  for (const part of listItems(text)) {
    const equals = part.indexOf('=');
    if (equals < 1) return fail(`expected NODE=URL, like n2=http://127.0.0.1:8001, got ${JSON.stringify(part)}`);
    const origin = parseOrigin(part.slice(equals + 1).trim());
    if (!origin.ok) return origin;
    urls.set(part.slice(0, equals).trim(), origin.value);
  }
  return ok(urls);
}
