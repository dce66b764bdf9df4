/** Plays the last minutes of a real cluster again, which `kvctl dashboard --save` has kept. */
import type { DashboardLine } from '../model/dashboard-protocol.ts';
import { countAgain } from './replay.ts';
import type { PageMode } from './start.ts';

const NOTE = 'This is a recording of a real cluster. You can pause it and go back, but not change anything.';

/** @param lines the oldest first, at least one */
export function recordingMode(lines: readonly DashboardLine[]): PageMode {
  const [fromMs, toMs] = [lines[0]?.atMs ?? 0, lines.at(-1)?.atMs ?? 0];
  return {
    source: 'recorded',
    listen: (tell) => {
      tell({ kind: 'connection', connection: 'live' });
      tell({ kind: 'restart', spanMs: toMs - fromMs });
      for (const line of lines) if (line.kind !== 'writes') tell(line);
      const seen = lines.flatMap((line) => (line.kind === 'writes' ? line : []));
      tell({ kind: 'writes', atMs: toMs, writes: seen.flatMap(({ writes }) => writes), refused: seen.flatMap(({ refused }) => refused) });
      tell({ kind: 'set', change: { note: NOTE } });
      tell({ kind: 'hold', isStill: false, nowMs: fromMs });
    },
    act: async () => ({ ok: false, command: null, error: 'usage', message: NOTE }),
    advance: () => toMs,
    step: null,
    link: null,
    openLink: null,
    replay: (quorum, feed) => countAgain(feed, quorum),
    showTask: null,
    adopt: null,
    lesson: null,
  };
}
