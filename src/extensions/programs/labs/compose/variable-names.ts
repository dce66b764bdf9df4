/** What the name of an environment variable says: whether it may set the write quorum or a delay, and in which unit. Pure. */

export const MS_OF = { ns: 1e-6, us: 1e-3, ms: 1, s: 1000 };
export type Unit = keyof typeof MS_OF;

export interface DelayNames {
  readonly min: string;
  /** The same as `min` if one variable holds a range. */
  readonly max: string;
}

const words = (text: string): readonly string[] => text.split(' ');

const UNIT_WORDS: Readonly<Record<Unit, readonly string[]>> = {
  ns: words('NS NANOS NANOSECONDS'),
  us: words('US USEC USECS MICRO MICROS MICROSEC MICROSECONDS'),
  ms: words('MS MSEC MSECS MILLI MILLIS MILLISEC MILLISECS MILLISECOND MILLISECONDS'),
  s: words('S SEC SECS SECONDS'),
};
const UNITS = Object.values(UNIT_WORDS).flat();
const WRITES = words('W WRITE WRITES');
const DELAYS = words('DELAY LATENCY LAG');
const LEAST = words('MIN MINIMUM');
const MOST = words('MAX MAXIMUM');
/** These make a name that of another quorum, or of something else about the quorum. */
const OTHER_QUORUM = [
  ...words('R READ READS ELECTION VOTE TIMEOUT DEADLINE TTL WAIT INTERVAL DELAY RETRY RETRIES ENABLE ENABLED STRICT MODE TYPE'),
  ...UNITS,
];
/** These often make a name that of a limit or a fallback of the quorum. */
const QUORUM_LIMITS = [...MOST, ...words('DEFAULT LIMIT')];
/** A word that begins with one of these makes a delay that of something else than replication. */
const OTHER_DELAY = words(
  'BACKOFF RETRY RETRIES RESEND TIMEOUT CONNECT RECONNECT ELECTION HEARTBEAT HEALTH START RESTART INITIAL SHUTDOWN READ POLL',
);
const FILLERS = words('KV REPLICATION SIZE COUNT NETWORK');
/** The longest first, so that MILLIS is not taken for MILLI and S. */
const VOCABULARY = ['QUORUM', WRITES, DELAYS, LEAST, MOST, OTHER_QUORUM, QUORUM_LIMITS, OTHER_DELAY, FILLERS]
  .flat()
  .filter(({ length }) => length > 1)
  .sort((a, b) => b.length - a.length);

/** Returns WRITE and QUORUM for `WRITE_QUORUM`, `write.quorum`, `WriteQuorum` and Spring's `WRITEQUORUM`. */
export function wordsOfName(name: string): string[] {
  return name
    .replace(/(?<=[a-z\d])(?=[A-Z])|(?<=[A-Z])(?=[A-Z][a-z])/g, '_')
    .toUpperCase()
    .split(/[^A-Z\d]+|(QUORUM|DELAY|LATENCY)/)
    .filter(Boolean)
    .flatMap((part) => knownWordsIn(part) ?? part);
}

/** Returns null unless the whole text consists of known words, so that THREADS does not contain READS. */
function knownWordsIn(text: string): string[] | null {
  const found: string[] = [];
  for (let at = 0; at < text.length; ) {
    const word = VOCABULARY.find((each) => text.startsWith(each, at));
    if (word === undefined) return null;
    found.push(word);
    at += word.length;
  }
  return found;
}

function hasWord(name: string, wanted: readonly string[]): boolean {
  return wordsOfName(name).some((word) => wanted.includes(word));
}

/** Returns true for a name of the assignment in any spelling and with any unit, also in a section of .NET, like `Store__WriteQuorum`. */
export function isAssigned(name: string): boolean {
  const own = wordsOfName(name.split(/__|:/).at(-1) ?? '').filter((word) => !UNITS.includes(word));
  return ['WRITE QUORUM', 'MIN DELAY', 'MAX DELAY'].includes(own.join(' '));
}

export function isNamedQuorum(name: string): boolean {
  return hasWord(name, ['QUORUM']) && !hasWord(name, OTHER_QUORUM);
}

export function isNamedQuorumLimit(name: string): boolean {
  return hasWord(name, QUORUM_LIMITS);
}

export function isAboutWrites(name: string): boolean {
  return hasWord(name, WRITES);
}

/** Returns false if the name is that of a time, or of something else that cannot count followers. */
export function mayCountFollowers(name: string): boolean {
  // WAIT_FOR may count followers, unlike QUORUM_WAIT.
  const all = wordsOfName(name).filter((word, index, { length }) => word !== 'WAIT' || index === length - 1);
  return !all.some((word) => DELAYS.includes(word) || OTHER_QUORUM.includes(word));
}

/** Returns the pairs of names that differ only in MIN and MAX, and may be those of the replication's delays. */
export function delayPairs(names: readonly string[]): DelayNames[] {
  const isOther = (name: string): boolean => wordsOfName(name).some((word) => OTHER_DELAY.some((other) => word.startsWith(other)));
  const delays = names.filter((name) => hasWord(name, DELAYS) && !isOther(name));
  const withoutBound = (name: string): string => `${wordsOfName(name).filter((word) => !LEAST.includes(word) && !MOST.includes(word))}`;
  return delays
    .filter((min) => hasWord(min, LEAST))
    .flatMap((min) => {
      const max = delays.find((name) => name !== min && hasWord(name, MOST) && withoutBound(name) === withoutBound(min));
      return max === undefined ? [] : [{ min, max }];
    });
}

/**
 * Returns the pairs that `delayPairs` misses, because MIN and MAX are joined to an unknown word, as in `APP_MINSYNCDELAY`. These letters may
 * also be a part of another word, so such a pair is only a guess.
 */
export function joinedDelayPairs(names: readonly string[]): DelayNames[] {
  const isOther = (name: string): boolean => OTHER_DELAY.some((other) => name.toUpperCase().includes(other));
  const delays = names.filter((name) => hasWord(name, DELAYS) && !isOther(name));
  const withoutBound = (name: string): string => name.replace(/MIN(IMUM)?|MAX(IMUM)?/i, '');
  const paired = delayPairs(names).map(({ min }) => min);
  return delays
    .filter((min) => /MIN/i.test(min) && !paired.includes(min))
    .flatMap((min) => {
      const max = delays.find((name) => name !== min && /MAX/i.test(name) && withoutBound(name) === withoutBound(min));
      return max === undefined ? [] : [{ min, max }];
    });
}

/** A unit is the last word apart from the bound, as in `DELAY_MS_MAX`. So `US_EAST_MAX_DELAY` has none. */
export function unitInName(name: string): Unit | null {
  const last = wordsOfName(name).findLast((word) => !LEAST.includes(word) && !MOST.includes(word)) ?? '';
  return (Object.keys(UNIT_WORDS) as Unit[]).find((unit) => UNIT_WORDS[unit].includes(last)) ?? null;
}
