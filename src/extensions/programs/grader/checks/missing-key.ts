/** The check of deletes that find nothing to delete. What becomes of a key that there was is asked in reordering.ts. */
import { isRouteMissing } from '../../labs/api/client.ts';
import { isCrash, wordsOf } from '../../labs/api/exchange.ts';
import { type Check, failed, pass, unknown } from '../harness/check.ts';

const NEIGHBOURS = 5;

export const DELETE_MISSING: Check = {
  id: 'delete-missing',
  part: 'beyond',
  title: 'Deleting a nonexistent key is harmless',
  about:
    'A client that gets no response retries the delete. ' +
    'The retry may return success or 404, but it must not cause a server error or delete another key.',
  needs: ['writes', 'remove'],
  run: async ({ subject }) => {
    const { api, leader, pace } = subject;
    await subject.useQuorum(subject.followers.length);
    const [gone, never] = [subject.newKey('gone'), subject.newKey('never')];
    const written = await api.write(leader, gone, subject.newValue());
    const removed = await api.remove(leader, gone);
    if (isRouteMissing(removed)) return unknown('Not tested: the leader does not have this route.');
    if (written.outcome !== 'success' || removed.outcome !== 'success')
      return unknown('Not tested: the leader did not delete an existing key, see deletes.');
    // They are written last, because a program that does not find a key in a list may return the last one.
    const { written: neighbours } = await subject.writeAll(subject.newKeys('neighbour', NEIGHBOURS));
    const expected = new Map([...neighbours, [never, null]]);
    // What a node did not show before is not missed there afterwards.
    const lost = await subject.pollForMismatches(expected, subject.peers, pace.settleMs);
    const whole = subject.peers.filter((peer) => lost.every((copy) => copy.peer !== peer));
    if (neighbours.size === 0 || !whole.includes(leader))
      return unknown('Not tested: the leader does not return plain writes, so a wrong delete could not be detected, see round-trip.');

    const replies = [await api.remove(leader, gone), await api.remove(leader, never)];
    const crashed = replies.filter(isCrash);
    if (crashed.length > 0)
      return failed(
        'delete of nothing',
        'Deleting a key that does not exist causes a server error (status 500 or above, or no response).',
        crashed,
      );
    await subject.waitForMessagesInFlight();
    const harmed = await subject.pollForMismatches(expected, whole, pace.settleMs);
    if (harmed.length > 0) {
      const names = [...new Set(harmed.map(({ peer }) => peer.name))].join(', ');
      return failed('delete of the last', `Two keys that did not exist were deleted, and other keys changed by it, at ${names}.`, [
        ...replies,
        ...harmed,
      ]);
    }
    const excuse = replies.find(({ status }) => status !== null && status >= 500);
    if (excuse !== undefined) {
      return unknown(
        `Nothing else changed, but the leader answered ${excuse.status} (${wordsOf(excuse)}), ` +
          'as if it could not delete at the moment, though it had just deleted a key that existed. ' +
          'Do its followers refuse to delete what they do not have, and does it wait for them?',
      );
    }
    const statuses = [...new Set(replies.map(({ status }) => status))].join(' and ');
    return pass(
      `Deletes of a key that was gone already and of one that never existed were answered with ${statuses}, and changed nothing.`,
    );
  },
};
