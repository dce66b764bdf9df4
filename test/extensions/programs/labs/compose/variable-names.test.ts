/** Sets of variables in the conventions of five platforms. kvctl finds the right variable or leaves it open, and is never sure of a wrong one. */
import { expect, test } from 'vitest';
import { findComposeNodes } from '../../../../../src/extensions/programs/labs/compose/services.ts';
import { convert, withBounds } from '../../../../../src/extensions/programs/labs/compose/settings.ts';
import { findingsOf } from '../../../../../src/extensions/programs/labs/submission/findings.ts';

/** Returns what is found for a leader with five followers. Its program mentions every variable, unless `program` is given. */
function findingsFor(variables: string, program = variables.replace(/=\S*/g, '')) {
  const followers = Object.fromEntries([1, 2, 3, 4, 5].map((index) => [`f${index}`, { expose: [80] }]));
  const listed = `FOLLOWERS=${Object.keys(followers).map((name) => `http://${name}:80`)}`;
  const services = { leader: { environment: [listed, ...variables.split(' ')], expose: [80] }, ...followers };
  return findingsOf({ directory: '.', mapping: null, nodes: findComposeNodes(services) }, services, [{ name: 'app', text: program }]);
}

/** `A` is certain, `A or B?` are candidates that a trial must confirm, and `unknown` has none. */
function textOf(name: string | undefined, candidates: readonly string[] | undefined): string {
  return candidates === undefined ? (name ?? 'unknown') : `${candidates.join(' or ')}?`;
}

test.for([
  // .NET
  ['Replication__QuorumTimeoutMs=5000 Replication__WriteQuorum=2', 'Replication__WriteQuorum'],
  ['Store__ReadQuorum=1 Store__WriteQuorum=3', 'Store__WriteQuorum'],
  ['Store__MaxWriteQuorum=5 Store__WriteQuorum=3', 'Store__WriteQuorum'],
  ['Quorum__Size=3 Quorum__TimeoutSeconds=2 Quorum__Enabled=true', 'Quorum__Size'],
  ['KVStore:QuorumWaitMs=3 KVStore:Quorum=2', 'KVStore:Quorum'],
  ['Cache__WriteQuorum=1 Store__WriteQuorum=3', 'Cache__WriteQuorum or Store__WriteQuorum?'],
  ['Replication__QuorumTimeoutMs=5000', 'unknown'],
  ['Replication__RequiredAcks=2 Replication__TimeoutSeconds=3', 'Replication__RequiredAcks?'],
  // Spring
  ['KV_READQUORUM=1 KV_WRITEQUORUM=3', 'KV_WRITEQUORUM'],
  ['APP_QUORUMTIMEOUTMS=4 APP_WRITEQUORUM=3', 'APP_WRITEQUORUM'],
  ['APP_QUORUMTIMEOUT=5 APP_QUORUMSIZE=2', 'APP_QUORUMSIZE'],
  ['kv.read-quorum=1 kv.write-quorum=3', 'kv.write-quorum'],
  ['APP_MAXWRITEQUORUM=5 APP_WRITEQUORUM=3', 'APP_WRITEQUORUM or APP_MAXWRITEQUORUM?'],
  ['KV_READQUORUM=2', 'unknown'],
  ['APP_QUORUM_THREADS=4 APP_WRITE_QUORUM=3', 'APP_WRITE_QUORUM or APP_QUORUM_THREADS?'],
  // Go
  ['QUORUM_DEADLINE=2s QUORUM_SIZE=3', 'QUORUM_SIZE'],
  ['QUORUM_GRACE=250ms QUORUM_SIZE=3', 'QUORUM_SIZE or QUORUM_GRACE?'],
  ['N=6 R=1 W=6', 'W?'],
  ['N=5 R=2 W=3', 'unknown'],
  ['CLUSTER_SIZE=6 ACKS=2', 'ACKS?'],
  ['CLUSTER_SIZE=6', 'unknown'],
  ['ELECTION_QUORUM=4 COMMIT_QUORUM=2', 'COMMIT_QUORUM'],
  // Node
  ['MAX_WRITE_QUORUM=5 WRITE_QUORUM=3', 'WRITE_QUORUM'],
  ['quorumTimeout=3 writeQuorum=2', 'writeQuorum'],
  ['DEFAULT_QUORUM=1 QUORUM=3', 'QUORUM or DEFAULT_QUORUM?'],
  ['DEFAULT_WRITE_QUORUM=3 QUORUM_THREADS=4', 'DEFAULT_WRITE_QUORUM or QUORUM_THREADS?'],
  ['DEFAULT_QUORUM=3 QUORUM_ATTEMPTS=3', 'QUORUM_ATTEMPTS or DEFAULT_QUORUM?'],
  ['QUORUM_SIZE=majority QUORUM_ATTEMPTS=3', 'QUORUM_ATTEMPTS or QUORUM_SIZE?'],
  ['QUORUM_ATTEMPTS=3 QUORUM_COUNT=2', 'QUORUM_ATTEMPTS or QUORUM_COUNT?'],
  ['QUORUM_PERCENT=60', 'QUORUM_PERCENT?'],
  ['MAX_QUORUM=5', 'MAX_QUORUM?'],
  // Python
  ['QUORUM_POOL=4 WRITE_QUORUM=3', 'WRITE_QUORUM'],
  ['QUORUM_SIZE=3 WRITE_QUORUM=majority', 'WRITE_QUORUM'],
  ['QUORUM=3 QUORUM_LOGGING=true', 'QUORUM or QUORUM_LOGGING?'],
  ['write_quorum=3 read_quorum=1', 'write_quorum'],
  ['MIN_QUORUM=2 QUORUM_BUFFER=4096', 'MIN_QUORUM or QUORUM_BUFFER?'],
  ['ACKS=2 WORKERS=4', 'unknown'],
] as const)('the quorum of %s is %s', ([variables, expected]) => {
  for (const inOrder of [variables, variables.split(' ').sort().join(' ')]) {
    const { quorum, choices } = findingsFor(inOrder).settings;
    const candidates = choices?.quorum?.map(({ name }) => name);
    expect(textOf(quorum?.name, candidates)).toBe(expected);
  }
});

test.for([
  ['Net__MinDelayMs=0 Net__MaxDelayMs=15', 'Net__MaxDelayMs in ms'],
  ['Net__MinDelayMicroseconds=100 Net__MaxDelayMicroseconds=900', 'Net__MaxDelayMicroseconds in us'],
  ['Retry__MinDelay=1 Retry__MaxDelay=30 Net__MinDelay=0 Net__MaxDelay=900', 'Net__MaxDelay in ms'],
  ['KV_MINDELAYMS=0 KV_MAXDELAYMS=10', 'KV_MAXDELAYMS in ms'],
  ['KV_MINDELAYMICROS=100 KV_MAXDELAYMICROS=1000', 'KV_MAXDELAYMICROS in us'],
  ['KV_RETRYMINDELAY=1 KV_RETRYMAXDELAY=50', 'unknown'],
  ['MIN_DELAY=100us MAX_DELAY=900µs', 'MAX_DELAY in us'],
  ['MIN_LAG_NS=0 MAX_LAG_NS=5000000', 'MAX_LAG_NS in ns'],
  ['INITIAL_DELAY_MAX=5000 INITIAL_DELAY_MIN=100 MAX_DELAY_MS=50 MIN_DELAY_MS=0', 'MAX_DELAY_MS in ms'],
  ['GOSSIP_DELAY_MAX=900 GOSSIP_DELAY_MIN=100 MAX_DELAY=50 MIN_DELAY=0', 'MAX_DELAY in ms'],
  ['DISK_DELAY_MAX=90 DISK_DELAY_MIN=0 NET_DELAY_MAX=50 NET_DELAY_MIN=0', 'DISK_DELAY_MAX or NET_DELAY_MAX? in ms'],
  ['MIN_DELAY_US=100 MAX_DELAY_US=1000', 'MAX_DELAY_US in us'],
  ['DELAY_SECONDS_MIN=0 DELAY_SECONDS_MAX=30', 'DELAY_SECONDS_MAX in s'],
  ['US_EAST_MIN_DELAY=0 US_EAST_MAX_DELAY=300', 'US_EAST_MAX_DELAY in ms'],
  ['APP_MINSIMULATEDDELAY=0 APP_MAXSIMULATEDDELAY=100', 'APP_MAXSIMULATEDDELAY? in ms'],
  ['APP_MINSYNCDELAY=0 APP_MAXSYNCDELAY=100', 'APP_MAXSYNCDELAY? in ms'],
  ['APP_MINREPLDELAY=0 APP_MAXREPLDELAY=100', 'APP_MAXREPLDELAY? in ms'],
  ['NETMIN_DELAY=0 NETMAX_DELAY=100', 'NETMAX_DELAY? in ms'],
  ['NETMIN_DELAY=0 NETMAX_DELAY=100 MIN_DELAY=0 MAX_DELAY=50', 'MAX_DELAY in ms'],
  ['NETMIN_DELAY=0 NETMAX_DELAY=100 DISK_DELAY_MIN=0 DISK_DELAY_MAX=50', 'DISK_DELAY_MAX or NETMAX_DELAY? in ms'],
  ['APP_MINSYNCRETRYDELAY=0 APP_MAXSYNCRETRYDELAY=100', 'unknown'],
  ['minDelay=0 maxDelay=2', 'maxDelay'],
] as const)('the longest delay of %s is %s', ([variables, expected]) => {
  const { delay, choices } = findingsFor(variables).settings;
  const candidates = choices?.delay?.map(({ max }) => max);
  expect(textOf(delay?.max, candidates) + (delay?.unit ? ` in ${delay.unit}` : '')).toBe(expected);
});

test('delays in microseconds are set as whole numbers', () => {
  const { delay } = findingsFor('MIN_DELAY_US=100 MAX_DELAY_US=1000').settings;
  const values = delay && withBounds(delay, convert(1001, 'ms', 'us'), convert(2100, 'ms', 'us'));
  expect(values).toEqual({ MIN_DELAY_US: '1001000', MAX_DELAY_US: '2100000' });
});

test.for(['WRITE_QUORUM = int(os.getenv("QUORUM_SIZE"))', '  WRITE_QUORUM: Number(process.env.QUORUM_SIZE),'])(
  'the constant in %s is not taken for a variable',
  (line) => expect(findingsFor('QUORUM_SIZE=3', line).settings.quorum?.name).toBe('QUORUM_SIZE'),
);
