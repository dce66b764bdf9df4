import { mkdirSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { userInfo } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { observeForChange } from '../../../src/cluster/inspect/preconditions.ts';
import { withProcess } from '../../../src/cluster/state/cluster-state.ts';
import { observe } from '../../../src/cluster/state/observe.ts';
import { clusterPaths, stateHome } from '../../../src/cluster/state/paths.ts';
import { listNames, loadState, readState, removeState, writeState } from '../../../src/cluster/state/state-file.ts';
import { thisProcess } from '../../../src/io/process.ts';
import { isWindows } from '../../support/windows.ts';
import { makeHome, stateOf } from '../sandbox.ts';

test('a state that was written is read again, and is for this user only', () => {
  const home = makeHome();
  const paths = clusterPaths('lab', home);
  const state = stateOf('lab', home);
  writeState(paths, state);
  expect(loadState('lab', home)).toEqual(state);
  if (!isWindows) expect(statSync(paths.stateFile).mode & 0o777).toBe(0o600);
  if (!isWindows) expect(statSync(dirname(paths.stateFile)).mode & 0o777).toBe(0o700);
});

test('an invalid state file is an error that names it', () => {
  const home = makeHome();
  const paths = clusterPaths('lab', home);
  mkdirSync(paths.directory, { recursive: true });
  writeFileSync(paths.stateFile, '{');
  expect(() => readState(paths)).toThrow(expect.objectContaining({ code: 'io' }) as Error);
  expect(() => readState(paths)).toThrow(`is damaged: \`mv ${paths.directory} ${paths.directory}-old\` keeps what is there`);
  rmSync(paths.stateFile);
});

test.each([
  { newer: 'state.json', other: 'intact' },
  { newer: 'state.json.copy', other: 'damaged' },
  { newer: 'state.json.copy', other: 'missing' },
])('$newer of a higher format is refused, while the other file is $other', ({ newer, other }) => {
  const home = makeHome();
  const paths = clusterPaths('lab', home);
  writeState(paths, stateOf('lab', home));
  if (other === 'damaged') writeFileSync(paths.stateFile, '{');
  if (other === 'missing') rmSync(paths.stateFile);
  const path = join(paths.directory, newer);
  writeFileSync(path, '{"schema_version":3}');
  const message = `${path} has format 3, and this kvctl reads formats up to 2: use the newer kvctl that wrote it`;
  expect(() => readState(paths)).toThrow(expect.objectContaining({ code: 'io', message }) as Error);
  expect(listNames(home)).toEqual(['lab']);
  removeState(paths);
});

test('a damaged state file is replaced by its second copy (failure 213)', () => {
  const home = makeHome();
  const paths = clusterPaths('lab', home);
  const state = stateOf('lab', home);
  writeState(paths, state);
  writeFileSync(paths.stateFile, '{');
  expect(loadState('lab', home)).toEqual(state);
  removeState(paths);
  expect(readdirSync(paths.directory)).toEqual([]);
});

test('a node is running only if the process with its pid has its start time', () => {
  const self = thisProcess();
  const state = stateOf('lab', makeHome());
  expect(observe(state).map((node) => node.state)).toEqual(['stopped', 'stopped']);
  const running = withProcess(state, 'n2', self);
  expect(observe(running).map((node) => node.state)).toEqual(['stopped', 'running']);
  const reused = withProcess(state, 'n2', { pid: self.pid, start_time: 'before' });
  expect(observe(reused).map((node) => node.state)).toEqual(['stopped', 'stopped']);
  expect(observe(withProcess(running, 'n2', null)).map((node) => node.identity)).toEqual([null, null]);
});

test('the state directory is KVCTL_HOME, else that of XDG, else in the home directory', () => {
  expect(stateHome({ KVCTL_HOME: '/a', XDG_STATE_HOME: '/b' })).toBe('/a');
  expect(stateHome({ KVCTL_HOME: '', XDG_STATE_HOME: '/b' })).toBe('/b/kvctl');
  expect(stateHome({ KVCTL_HOME: '~/x', HOME: '/home/ada' })).toBe('/home/ada/x');
  expect(stateHome({ KVCTL_HOME: '~', HOME: '/home/ada' })).toBe('/home/ada');
  // The XDG specification says that relative paths are to be ignored.
  expect(stateHome({ XDG_STATE_HOME: 'b' })).toMatch(/\/\.local\/state\/kvctl$/);
  expect(stateHome({})).toBe(stateHome({ XDG_STATE_HOME: '' }));
  // Some service managers set an empty one, which must not mean the current directory.
  for (const HOME of ['', 'relative']) expect(stateHome({ HOME })).toBe(join(userInfo().homedir, '.local/state/kvctl'));
  expect(stateHome({ HOME: '/home/a' })).toBe('/home/a/.local/state/kvctl');
  expect(stateHome({ KVCTL_HOME: 'relative' })).toBe(join(process.cwd(), 'relative'));
});

test('a database that another machine has started is neither started here nor removed', async () => {
  const state = stateOf('lab', makeHome());
  const nodes = state.nodes.map((node) => ({ ...node, pid: 1, start_time: 'there' }));
  const there = { ...state, machine: { host: 'there', id: '' }, spec: { ...state.spec, store: 'redis' as const }, nodes };
  await expect(observeForChange(there)).rejects.toThrow('run this command on there');
});
