/** The checks of unusual input: odd keys and values, and broken requests. */

import { isDeepStrictEqual } from 'node:util';
import { parsedOrText, replyOf, shows } from '../../labs/api/client.ts';
import { isCrash, type LabExchange } from '../../labs/api/exchange.ts';
import { renderRequest } from '../../labs/api/render-request.ts';
import { type Check, failed, pass, unknown } from '../harness/check.ts';
import type { Cause } from '../harness/failure-hints.ts';
import { mapConcurrently, type SystemUnderTest } from '../harness/system-under-test.ts';

/** Most keys contain fresh text, so that earlier runs do not matter. The few that cannot are read before they are written. */
const ODD_KEYS: readonly (readonly [name: string, key: (fresh: string) => string])[] = [
  // Every JavaScript object has these, so a server that uses one as its store shows values that were never written.
  ['__proto__', () => '__proto__'],
  ['constructor', () => 'constructor'],
  ['toString', () => 'toString'],
  ['a space', (fresh) => `${fresh} x`],
  ['a plus sign', (fresh) => `${fresh}+x`],
  ['a slash', (fresh) => `${fresh}/x`],
  ['an encoded slash', (fresh) => `${fresh}%2Fx`],
  ['a question mark', (fresh) => `${fresh}?x=1`],
  ['a hash', (fresh) => `${fresh}#x`],
  ['an ampersand', (fresh) => `${fresh}&key=x`],
  ['a per cent sign', (fresh) => `${fresh}%`],
  ['quotes and a backslash', (fresh) => `${fresh}"'\\`],
  ['upper case', (fresh) => `${fresh}-X`],
  ['lower case', (fresh) => `${fresh}-x`],
  ['Cyrillic letters', (fresh) => `${fresh}-ключ`],
  ['an emoji', (fresh) => `${fresh}-🙂`],
  ['an accent in one character', (fresh) => `${fresh}-\u00e9`],
  ['an accent in two characters', (fresh) => `${fresh}-e\u0301`],
  ['a line feed', (fresh) => `${fresh}\nx`],
  ['dots', (fresh) => `${fresh}/../x`],
  ['500 characters', (fresh) => fresh.padEnd(500, 'k')],
  ['no characters', () => ''],
];
const ODD_VALUES: readonly (readonly [name: string, value: string])[] = [
  ['an empty value', ''],
  ['a value of 64 KiB', 'v'.repeat(64 * 1024)],
  ['a value with quotes, line feeds and a backslash', '"\'\n\r\t\\'],
  ['a value of Cyrillic letters and an emoji', 'значение 🙂'],
  ['a value that looks like JSON', '{"a":[1,null]}'],
  ['a value that looks like a number', '0012.50'],
];
const AT_ONCE = 6;

export const ODD_KEYS_CHECK: Check = {
  id: 'odd-keys',
  part: 'beyond',
  title: 'Unusual keys and values are returned unchanged, or rejected',
  about:
    'A key such as a/b, a&b or constructor is just text, even if it has a meaning in a URL or in your language. ' +
    'A store may reject such a key, but must not crash or confuse it with another key.',
  needs: ['writes', 'safe copies'],
  run: async ({ subject }) => {
    const { api, leader, followers, pace } = subject;
    await subject.useQuorum(followers.length);
    const fresh = subject.newKey('odd');
    const odd = [
      ...ODD_KEYS.map(([name, key]) => ({ name: `a key with ${name}`, key: key(fresh), value: subject.newValue() })),
      ...ODD_VALUES.map(([name, value]) => ({ name, key: subject.newKey('value'), value })),
    ];
    const before = await mapConcurrently(odd, AT_ONCE, ({ key }) => api.read(leader, key));
    // All keys are written before any is read, so that it shows if one is taken for another.
    const replies = await mapConcurrently(odd, AT_ONCE, ({ key, value }) => api.write(leader, key, value));
    const after = await mapConcurrently(odd, AT_ONCE, ({ key }) => api.read(leader, key));
    const results = odd.map((item, index) => {
      const [first, reply, last] = [before[index]!, replies[index]!, after[index]!];
      // A value from an earlier run begins with `value`; an inherited one does not.
      const isInherited = item.key in {} && first.outcome === 'value' && !/^value/.test(String(first.value));
      const crashes = [first, reply, last].filter(isCrash);
      const isTaken = reply.outcome === 'success';
      if (crashes.length > 0) return { ...item, isTaken, wrong: 'makes the server fail', requests: crashes };
      if (isInherited) return { ...item, isTaken, wrong: 'has a value that was never written', requests: [first] };
      const isWrong = isTaken && !shows(last, item.value);
      const what = last.outcome === 'value' ? 'comes back as something else' : 'is taken with success and then not found';
      return { ...item, isTaken, wrong: isWrong ? what : null, requests: [reply, last] };
    });
    const wrong = Map.groupBy(
      results.filter((item) => item.wrong !== null),
      (item) => item.wrong,
    );
    if (wrong.size > 0) {
      return failed(
        causeOf(
          [...wrong.values()].flat().map(({ key }) => key),
          subject,
        ),
        [...wrong].map(([what, items]) => `What ${what}: ${items.map(({ name }) => name).join(', ')}.`).join(' '),
        [...wrong.values()].flat().flatMap(({ requests }) => requests),
      );
    }
    const taken = results.filter(({ isTaken }) => isTaken);
    const late = await subject.pollForMismatches(new Map(taken.map(({ key, value }) => [key, value])), followers, pace.settleMs);
    if (late.length > 0) {
      const names = taken.filter(({ key }) => late.some((item) => item.key === key)).map(({ name }) => name);
      return failed('raw address', `The leader shows what was written, and a follower does not: ${names.join(', ')}.`, late);
    }
    const refused = results.filter(({ isTaken }) => !isTaken).map(({ name }) => name);
    if (taken.length < odd.length / 2) return unknown(`Most are refused (${refused.join(', ')}), so hardly anything was tested.`);
    const note = refused.length === 0 ? '' : `; refused, which is allowed: ${refused.join(', ')}`;
    return pass(`${taken.length} odd keys and values came back from every node as they went in${note}.`);
  },
};

/** Returns the cause to which the keys that failed point. */
function causeOf(keys: readonly string[], { api }: SystemUnderTest): Cause | null {
  if (keys.some((key) => key in {})) return 'object as store';
  if (![api.mapping.read, api.mapping.write].some(({ path }) => path.includes('{key}'))) return null;
  // Every route matches a space, which only has to be decoded.
  if (keys.some((key) => key.includes(' '))) return 'raw key';
  return keys.some((key) => key.includes('/')) ? 'slash in route' : null;
}

interface OddBody {
  readonly name: string;
  readonly bodyOf: (proper: string) => string;
  /** The content type; by default JSON. */
  readonly type?: string;
  /** True if the request contains no value, so that answering it with success would be wrong. */
  readonly mustFail: boolean;
  /** True if a status of 500 often comes from the framework, and not from the submission's code. */
  readonly isForFramework?: boolean;
}

const ODD_BODIES: readonly OddBody[] = [
  { name: 'JSON that breaks off', bodyOf: (proper) => proper.slice(0, -2), mustFail: true },
  { name: 'invalid JSON', bodyOf: () => 'value=1', mustFail: true },
  { name: 'nothing', bodyOf: () => '', mustFail: true },
  { name: 'an empty object', bodyOf: () => '{}', mustFail: true },
  { name: 'a list', bodyOf: () => '[]', mustFail: true },
  { name: 'null', bodyOf: () => 'null', mustFail: true },
  { name: 'a number', bodyOf: () => '7', mustFail: true },
  { name: 'another field', bodyOf: () => '{"vlaue":"x"}', mustFail: true },
  { name: 'bytes that are not valid text', bodyOf: (proper) => `${proper.slice(0, -2)}\\ud800"}`, mustFail: false, isForFramework: true },
  { name: 'a content type of text', bodyOf: (proper) => proper, type: 'text/plain', mustFail: false },
  { name: 'a content type of forms', bodyOf: (proper) => proper, type: 'application/x-www-form-urlencoded', mustFail: false },
];

export const ODD_BODIES_CHECK: Check = {
  id: 'odd-bodies',
  part: 'beyond',
  title: 'Malformed requests are rejected',
  about: 'A malformed request gets a response such as 400. It neither stops the server nor counts as a write.',
  needs: ['writes'],
  run: async ({ subject }) => {
    if (!JSON.stringify(subject.api.mapping.write.body ?? null).includes('{value}'))
      return unknown('Does not apply: these servers take the value of a write in its address.');
    await subject.useQuorum(subject.followers.length);
    const answers: (OddBody & LabExchange)[] = [];
    // The bodies are sent one by one until a server stops answering, so that it is clear which one caused it.
    for (const odd of ODD_BODIES) {
      const key = subject.newKey('body');
      const exchange = await sendOdd(subject, key, odd);
      const mustFail = odd.mustFail && !(await isStoredWhole(subject, key, exchange));
      answers.push({ ...odd, ...exchange, mustFail });
      if (exchange.status === null) break;
    }
    const namesOf = (some: readonly OddBody[]) => some.map(({ name }) => name).join(', ');
    const crashed = answers.filter(({ status }) => status === null || status >= 500);
    const excused = crashed.filter(({ status, isForFramework = false }) => status !== null && isForFramework);
    if (crashed.length > excused.length)
      return failed(
        'unchecked body',
        `These bodies cause a server error (status 500 or above, or no response): ${namesOf(crashed)}.`,
        crashed,
      );
    const took = answers.filter((answer) => answer.mustFail && replyOf(answer).outcome === 'success');
    if (took.length > 0)
      return failed('default value', `A write without a value is answered with success: a body of ${namesOf(took)}.`, took);
    const remark =
      excused.length === 0
        ? ''
        : ` The server responded with ${excused[0]?.status} to a body of ${namesOf(excused)}, which is often its framework's fault.`;
    return pass(`${answers.length - excused.length} odd bodies were answered without a crash and without a false success.${remark}`);
  },
};

function sendOdd(subject: SystemUnderTest, key: string, odd: OddBody): Promise<LabExchange> {
  const request = renderRequest(subject.api.mapping.write, { key, value: subject.newValue() });
  return subject.api.send(subject.leader, { ...request, body: odd.bodyOf(request.body as string), contentType: odd.type });
}

/** Returns true if the body of the write reads back unchanged, as in a store whose values are whole documents. */
async function isStoredWhole({ api, leader }: SystemUnderTest, key: string, write: LabExchange): Promise<boolean> {
  if (replyOf(write).outcome !== 'success') return false;
  const { status, answer } = await api.read(leader, key);
  if (status !== api.mapping.read.ok.status) return false;
  const sent = parsedOrText(write.body ?? '');
  // The document stands where the read's template has the whole template of the write.
  const holdsBody = (template: unknown, part: unknown): boolean => {
    if (isDeepStrictEqual(template, api.mapping.write.body)) return isDeepStrictEqual(part, sent);
    if (typeof template !== 'object' || template === null || typeof part !== 'object' || part === null) return false;
    return Object.entries(template).some(([name, inner]) => holdsBody(inner, Reflect.get(part, name === '{key}' ? key : name)));
  };
  return holdsBody(api.mapping.read.ok.body, parsedOrText(answer));
}
