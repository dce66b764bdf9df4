/** Reads the `console` blocks of a page, and compares what they show with the output of their commands. */

const OMITTED = '…';

export interface Exchange {
  readonly command: string;
  readonly lines: readonly string[];
}

export function exchangesOf(page: string): Exchange[] {
  return [...page.matchAll(/^```console\n(.*?)^```/gms)].flatMap(([, block = '']) =>
    block
      .split(/^\$ /m)
      .slice(1)
      .map((text) => {
        const [command = '', ...lines] = text.trimEnd().split('\n');
        return { command, lines };
      }),
  );
}

/** Returns the files that the page tells the reader to save, by their names. */
export function filesOf(page: string): Map<string, string> {
  return new Map([...page.matchAll(/Save it as `([\w.-]+)`:\n\n```\w+\n(.*?)^```/gms)].map(([, name = '', text = '']) => [name, text]));
}

/** What differs between runs, outside tables. */
const VARYING: readonly RegExp[] = [
  // A follower outside the quorum may not have the write yet.
  /(?<=\bn2 )(?:found # \S+|missing # #)/g,
  /(?:about )?(?<![\d.-])\d[\d.]{0,20} m?s\b/g,
  /(?<=127\.0\.0\.1:|\bpid |: got |PostgreSQL |"lag_records":|"follower_acks":)\d[\d.]*/g,
  /(?<=\band )\d followers?(?= \()/g,
  /(?<![\d.])\d{1,9}\.\d{3,20}/g,
  /(?<=runs\/)\d[\d,TZ]*/g,
];

/** A number with its sign and marks, a lag with its follower, a dash in its place, or the state of a follower. */
const TABLE_CELL = /(?<!\S)(?:[+−>~≥]?\d[\d.]{0,20}[?*]{0,2}(?: m?s(?:, n\d)?)?|✓|behind|-)(?!\S)/g;

/** What a sweep concludes only from reliable means, which a busy machine does not give. */
const OF_RELIABLE_MEANS = /^(?:The mean latency rises|Recommended:)/;
/** The cell of a table that has the mark of an unreliable mean. */
const UNRELIABLE_CELL = / {2}\d[\d.]{0,20}\? /;

/** Returns the words of a text on one line, with `#` for each measured value. */
function masked(text: string): string {
  // A node that is killed late has a result before it is down.
  const settled = text.replace(/(?:\d{1,9}|✓)→(?=down)/g, '');
  const lines = settled.split('\n').map((line) => (/\S {2}/.test(line) ? line.replace(TABLE_CELL, '#') : line));
  return VARYING.reduce((words, varying) => words.replace(varying, '#'), lines.join(' ').replace(/\s+/g, ' ').trim());
}

const LOG_TIME = /^\d\d:\d\d:\d\d\.\d{3} /;

/** On a busy machine, other followers may be the first to store a write. So the lines of a log may have any numbers, and any order. */
function maskedLogLine(line: string): string {
  return line.trimEnd().replace(/\d+/g, '#');
}

/**
 * Returns the first line of a page that does not follow the earlier ones in the output, or undefined if all do. The output may have more
 * lines, because a busy machine adds notes, and may be wrapped at other words.
 */
export function firstMissing(lines: readonly string[], output: string): string | undefined {
  const printed = masked(output);
  let position = 0;
  const isNext = (part: string): boolean => {
    const found = printed.indexOf(part, position);
    position = found + part.length;
    return found >= 0;
  };
  const expected = UNRELIABLE_CELL.test(output) ? lines.filter((line) => !OF_RELIABLE_MEANS.test(line)) : lines;
  const logged = output.split('\n').map(maskedLogLine);
  const isShown = (line: string): boolean =>
    LOG_TIME.test(line) ? logged.includes(maskedLogLine(line)) : masked(line).split(OMITTED).every(isNext);
  return expected.find((line) => !isShown(line));
}
