import { sleep } from '../../../../io/wait.ts';
import { NOT_READY } from '../../labs/api/client.ts';
import type { LabExchange } from '../../labs/api/exchange.ts';
import { type Check, doesNotApply, failed, pass, unknown } from '../harness/check.ts';
import type { SystemUnderTest } from '../harness/system-under-test.ts';

const KEYS = 8;
/** The most writes that find out whether the leader is ready again. */
const PROBES = 8;

/** All nodes are stopped at once, so what they show afterwards can only come from their disks. */
export const RESTART: Check = {
  id: 'restart',
  part: 'beyond',
  title: 'A restart keeps the data',
  about:
    'If a program stores its data on a disk, every key is still there after a restart, and can be written again. This check runs only if a volume keeps the data, or with --durable.',
  needs: ['writes', 'reads', 'control'],
  run: async ({ subject }) => {
    const { api, leader, peers, followers, pace } = subject;
    if (!subject.target.isDurable) return doesNotApply('Not promised: no volume keeps the data, and --durable was not given.');
    await subject.useQuorum(followers.length);
    // These raise the versions of the keys below, so that a leader that counts from one again cannot reach them through the probes.
    await subject.writeAll(subject.newKeys('before-restart', PROBES + 1));
    const { written, replies } = await subject.writeAll(subject.newKeys('restart', KEYS));
    if (written.size === 0 || (await subject.pollForMismatches(written, followers, pace.settleMs)).length > 0)
      return unknown('Not tested: the keys did not reach every follower before the restart.');
    let whileDown: LabExchange | null = null;
    try {
      await subject.stop(peers);
      // Between the write and the last read it shows that all nodes were down.
      whileDown = await api.read(leader, [...written.keys()][0] as string);
      await subject.startStoppedAndWait();
    } finally {
      await subject.startStopped();
    }
    const lost = await subject.pollForMismatches(written, peers, pace.catchUpMs);
    if (lost.length > 0) {
      const names = [...new Set(lost.map(({ peer }) => peer.name))].join(', ');
      return failed(
        'no volume',
        `All ${peers.length} nodes were stopped and started again: ` +
          `${lost.length} of ${written.size * peers.length} copies are gone, at ${names}.`,
        // The first key stands in its write, so that the commands repeat all of it.
        [
          ...replies.filter(({ url, body }) => `${url} ${body}`.includes(lost[0]?.key ?? '')),
          ...(whileDown === null ? [] : [whileDown]),
          ...lost.filter(({ key }) => key === lost[0]?.key),
        ],
      );
    }
    await waitUntilWritable(subject);
    const again = await subject.writeAll([...written.keys()]);
    const refused = again.replies.filter(({ outcome }) => outcome !== 'success');
    if (refused.length > 0) {
      return failed(
        refused.every(({ status }) => status === NOT_READY) ? 'not ready' : 'refuses after restart',
        `The data are there after the restart, but ${refused.length} of ${again.replies.length} writes no longer succeed.`,
        refused,
      );
    }
    const stuck = await subject.pollForMismatches(again.written, peers, pace.settleMs);
    if (stuck.length > 0) {
      return failed(
        'number from one',
        `The data are there after the restart, but ${stuck.length} copies do not take over what is written now: ` +
          'a new write counts as older than the stored one.',
        stuck,
      );
    }
    return pass(
      `All ${peers.length} nodes were stopped and started again: ${written.size} keys were there at each, and could be written again.`,
    );
  },
};

/** A leader that serves reads may not have reached all followers yet. The pauses double, and add up to the time for a catch-up. */
async function waitUntilWritable(subject: SystemUnderTest): Promise<void> {
  for (let left = PROBES - 1; ; left--) {
    const { replies } = await subject.writeAll(subject.newKeys('after-restart', 1));
    if (left === 0 || replies.every(({ status }) => status !== NOT_READY)) return;
    await sleep(subject.pace.catchUpMs / 2 ** left, subject.signal);
  }
}
