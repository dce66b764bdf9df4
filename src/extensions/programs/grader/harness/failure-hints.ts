/**
 * The usual cause in the code of each failure, in one sentence for the student who has to find it. The reason of a verdict says what was
 * seen, and this is where to look.
 */
import { SPLIT_CAUSE } from '../../labs/api/split-node.ts';

export const CAUSES = {
  // Writes and reads.
  'missing key': 'The program reads a key without checking that it exists: in Python, `store[key]` raises `KeyError`.',
  'other key': 'The program returns the last value that it stored, and does not look for the key.',
  'refused write': 'An exception ends the request, or the leader rejects the write because a follower did not respond in time.',
  'changed value': 'The program stores the whole request, or converts the value to another type.',
  'several processes': SPLIT_CAUSE,
  'late store': 'The leader responds before it stores the value, or stores it under another key.',
  'wrong count':
    'The leader compares the number of responses with a wrong number, or expects another status than the one that its followers send.',
  'no address': 'The leader does not reach its followers: compare the addresses in its variables with the names and ports of the services.',
  'no role': 'The follower handles the requests of clients like the leader: check the role before anything is stored.',
  'role too late': 'The handler stores the value before it checks the role.',
  'no response': 'The follower forwards the write to an address that does not respond.',
  'held lock': 'The program holds a lock while it waits for another node, or all its threads are waiting.',
  'overtaken write': 'A follower rejects a write that a newer one has overtaken: it must also confirm a write that it ignores.',
  'one connection': 'The server handles one connection at a time: in Python, `HTTPServer` does, and `ThreadingHTTPServer` does not.',
  'one write': 'The leader holds a lock while it waits for its followers: release it before the messages are sent.',
  // The quorum.
  'waits for all': 'In Python, the end of `with ThreadPoolExecutor()` waits for all tasks; in JavaScript, `Promise.all` does.',
  'waits for more': 'The leader compares the number of responses with `>` instead of `>=`, or with another number than the quorum.',
  'chosen followers':
    'The leader waits for followers that it has chosen in advance instead of the fastest ones, or something delays their responses.',
  'too early': 'The leader counts itself as a follower, or it does not wait for its requests, because an `await` or a `join` is missing.',
  'no wait':
    'The leader does not wait for its requests, because an `await` or a `join` is missing, or followers confirm before they store.',
  'shared counter':
    'All writes share one counter of confirmations, where each needs its own, or followers confirm a write that they still hold back.',
  'list order': 'The leader waits for the responses in the order of its list: count them as they arrive, in Python with `as_completed`.',
  'late look': 'The leader counts the responses only from time to time, in a loop with `sleep`.',
  'delayed response': 'The follower waits before it responds: the delay belongs in the leader, before each message.',
  'constant quorum': 'The quorum is a constant in the program, or the program reads it from another variable.',
  'cancelled requests':
    'The remaining requests end when the leader responds: their tasks are cancelled, or their HTTP client or thread pool is closed.',
  'ends at quorum':
    'The leader stops sending when the quorum is reached: its loop over the followers ends, or it cancels the other requests.',
  'counted errors': 'The leader counts a failed message as a response, or responds without comparing their number with the quorum.',
  'shared state': 'All writes share one counter of confirmations, or the leader lowers its quorum after a follower has failed.',
  'first error': 'The first failed message ends the whole write: catch the error of each message, and count the successes.',
  // The delays.
  'one by one': 'The leader sends in a loop that waits for each response: start a thread or a task for each follower, and wait afterwards.',
  'fixed delay': 'The program draws the delay of each follower once, when it starts, and not for each message.',
  'shared delay': 'The program draws one delay before its loop over the followers.',
  'other unit': 'The program takes seconds for milliseconds or the reverse, has its delays as constants, or waits at a second place, too.',
  'no minimum': 'The program draws its delays from 0: a delay is `min + random * (max - min)`.',
  'added minimum':
    'The program does not convert the minimum to a number (in JavaScript, `"50" + 437` is `"50437"`), or computes `min + random * max`.',
  // Messages that overtake each other, and deletes.
  'no version':
    'The follower stores whatever arrives: number the writes in the leader, and let the follower ignore a number lower than the stored one.',
  'late number': 'The leader numbers or sends a write outside of the lock in which it stores it, or its followers have no such numbers.',
  'no lock': 'Two threads change the data of the leader at the same time: use a lock.',
  'not deleted': 'The program looks for the key in another place than the one where writes are stored.',
  'local delete': 'The leader deletes the key and sends nothing to its followers.',
  'forgotten delete':
    'The follower forgets the number of a deleted key, so that an older write counts as new: keep the number of the delete.',
  'delete of nothing': 'The program deletes a key without checking that it exists: in Python, use `store.pop(key, None)` instead of `del`.',
  'delete of the last': 'A search without a result returns the index -1, which stands for the last element.',
  // Unusual input.
  'raw key': 'The program does not decode the key from the path.',
  'object as store': 'The program stores keys in a JavaScript object instead of a `Map`.',
  'slash in route': 'The route does not match a key with a slash: use `{key:path}` in FastAPI, or `<path:key>` in Flask.',
  'raw address':
    'The leader puts the key into an address without encoding it: use `quote` in Python or `encodeURIComponent` in JavaScript.',
  'unchecked body': 'The program reads fields of the body without checking that it is an object that has them.',
  'default value': 'The program stores the default of a missing field: in Python, `body.get("value")` returns `None`.',
  // Failures of nodes.
  'kept failure': 'The leader stores the write before the quorum is met, and then neither removes it nor sends it again.',
  'wrong undo': 'The leader undoes a failed write by deleting the key, or by writing another value than the previous one.',
  'sent once': 'The leader sends each write only once: keep failed messages and send them again, or let a follower ask for what it missed.',
  'empty follower':
    'The follower keeps its data in memory, and the leader sends only what failed: send all data to a follower that starts.',
  'deletes not sent': 'The leader sends the keys that it has: keep a mark for each deleted key, and send it, too.',
  'no volume': 'The program stores its data in a directory without a volume, or does not read them when it starts.',
  'not ready': 'The leader keeps responding with 503 after a restart: check that it connects to its followers again.',
  'refuses after restart': 'The leader fails writes after a restart: its log and the responses may say why.',
  'number from one':
    'The leader numbers its writes from 1 again, and the followers have higher numbers from before: store the last number, too.',
  // What was handed in besides the servers.
  'other experiment':
    'The experiment did not restart the servers with each quorum, or it measured the replication and not the time until the client gets its response.',
  'test order': 'The test expects data of an earlier run, or reads a follower before the write has reached it.',
} as const;

export type Cause = keyof typeof CAUSES;
