// Which module may import which. The table is the rule: everything below it only turns its rows into rules for dependency-cruiser.
//
// A row names a module (a directory of src/ or of src/extensions/) or a part of it (a directory within), and what it may import besides its own module. The modules are in
// order: each imports only modules above it, except that no extension imports another.
//   'store'            the whole module
//   'store:types'      only its types (`import type`)
//   'store/api'        one part of a module, or one file
// A part with a row of its own follows only that row, and may also import from its own module only what the row names.
//
// `INTERFACES` limits which files of a module the other modules may import. The README.md of a module gives the order of its directories.
import { globSync, readFileSync } from 'node:fs';
import { posix, sep } from 'node:path';

/** @type {Record<string, string[]>} */
const TABLE = {
  lib: [],
  io: ['lib'],
  history: ['lib'],
  'store/core': ['lib'],
  'store/api': ['store/core', 'lib'],
  store: ['io', 'lib'],
  traits: ['store/api', 'lib'],
  'cluster/spec': ['cluster:types', 'traits', 'store/api', 'lib'],
  'cluster/model': ['traits', 'store/api', 'store/core', 'lib'],
  'cluster/simulation': ['cluster/model', 'store', 'lib'],
  cluster: ['traits', 'store', 'io', 'lib'],
  'bench/stats': ['lib'],
  'bench/analysis': ['bench/stats', 'cluster/model', 'traits', 'history:types', 'store/api', 'store/client', 'lib'],
  'bench/report/render': ['bench/report:types'],
  'bench/report': [
    'bench/stats',
    'bench/analysis',
    'cluster/model',
    'traits',
    'history:types',
    'store/api',
    'store/client:types',
    'io/display-width.ts',
    'lib',
  ],
  'bench/plan': [
    'bench:types',
    'bench/stats',
    'bench/analysis',
    'cluster/spec',
    'cluster/model',
    'cluster:types',
    'traits',
    'store/api',
    'io',
    'lib',
  ],
  bench: ['cluster', 'traits', 'store', 'history', 'io', 'lib'],
  cli: ['bench', 'cluster', 'traits', 'store', 'history', 'io', 'lib'],
  'extensions/pages/model': ['bench/analysis', 'cluster/model', 'traits', 'store/api', 'store/core', 'lib'],
  'extensions/pages/simulation': ['extensions/pages/model', 'cluster/simulation', 'cluster/model', 'store/core', 'lib'],
  'extensions/pages/browser': [
    'extensions/pages/model',
    'extensions/pages/simulation',
    'bench/stats',
    'bench/analysis',
    'cluster/simulation',
    'cluster/model',
    'traits',
    'store/api',
    'store/core',
    'lib',
  ],
  'extensions/pages': ['cli', 'bench', 'cluster', 'traits', 'store', 'io', 'lib'],
  'extensions/programs/labs': ['cluster', 'store', 'io', 'lib'],
  'extensions/programs/analysis': ['extensions/programs:types', 'bench/stats', 'bench/analysis', 'store/api', 'lib'],
  'extensions/programs/grader/inference': [
    'bench/stats',
    'bench/analysis',
    'extensions/programs/analysis',
    'extensions/programs/labs:types',
    'lib',
  ],
  'extensions/programs': ['cli', 'bench', 'cluster', 'store', 'io', 'lib'],
  // The gateway is a process of its own, and needs nothing of the commands.
  'extensions/databases/engines/gateway': ['extensions/databases', 'traits', 'store', 'io', 'lib'],
  'extensions/databases': ['cli', 'bench', 'cluster', 'traits', 'store', 'io', 'lib'],
};

/** The empty prefix, with which every path begins. */
const EVERY_FILE = [''];

/**
 * For each module, the files and directories that other modules may import.
 * @type {Record<string, string[]>}
 */
const INTERFACES = {
  lib: EVERY_FILE,
  io: EVERY_FILE,
  history: ['event.ts', 'judge.ts', 'judgement.ts', 'local-reads.ts', 'read.ts', 'source.ts'],
  store: [
    'api/',
    'client/',
    'core/contact-meter.ts',
    'core/drive.ts',
    'core/durability.ts',
    'core/leader.ts',
    'core/message.ts',
    'core/network.ts',
    'core/progress.ts',
    'core/quorum.ts',
    'core/record.ts',
    'core/replica.ts',
    'core/version.ts',
    'handshake/proof.ts',
    'node/api-app.ts',
    'node/api-server.ts',
    'node/auth.ts',
    'node/body.ts',
    'node/metrics.ts',
    'node/operation-routes.ts',
    'node/response.ts',
    'node/routes/link-change.ts',
    'node/routes/write.ts',
    'node/store/',
  ],
  traits: [
    'advice/',
    'data-settings.ts',
    'database-settings.ts',
    'descriptor.ts',
    'descriptors/',
    'external-replicas.ts',
    'full.ts',
    'setting-drift.ts',
    'setting-names.ts',
    'stream-delay.ts',
    'traits.ts',
  ],
  cluster: [
    'doctor.ts',
    'model/',
    'spec/',
    'state/cluster-state.ts',
    'state/observe.ts',
    'state/paths.ts',
    'state/state-file.ts',
    'drivers/select-driver.ts',
    'drivers/ports.ts',
    'drivers/log-lines.ts',
    'drivers/log-order.ts',
    'drivers/driver.ts',
    'drivers/engines.ts',
    'drivers/log-files.ts',
    'drivers/process/',
    'drivers/compose/compose-file.ts',
    'drivers/compose/containers.ts',
    'drivers/compose/driver.ts',
    'drivers/compose/image.ts',
    'drivers/compose/logs.ts',
    'drivers/compose/user-project.ts',
    'drivers/compose/list-containers.ts',
    'drivers/compose/docker.ts',
    'inspect/',
    'parity/check-parity.ts',
    'parity/first-reading.ts',
    'parity/log-parity.ts',
    'simulation/',
    'admin/at-leader.ts',
    'admin/backup-store.ts',
    'admin/change-settings.ts',
    'admin/end-hold.ts',
    'admin/controlled-cluster.ts',
    'admin/promotion-checks.ts',
    'admin/settings-backup.ts',
    'admin/settings-lease.ts',
    'admin/update-network.ts',
    'lifecycle/',
    'faults/control.ts',
    'faults/injector.ts',
    'faults/partitions.ts',
    'faults/node-control.ts',
    'faults/process-faults.ts',
  ],
  'extensions/programs/labs': [
    'control.ts',
    'grading-error.ts',
    'lab.ts',
    'polling-intervals.ts',
    'repeat-after-suspension.ts',
    'servers.ts',
    'source-files.ts',
    'api/',
    'compose/services.ts',
    'compose/settings.ts',
    'compose/submission-projects.ts',
    'submission/confirm-settings.ts',
    'submission/discover-api.ts',
    'submission/draft.ts',
    'submission/file-settings.ts',
    'submission/findings.ts',
    'submission/leader-settings.ts',
    'submission/plan.ts',
    'submission/source-settings.ts',
    'submission/submission.ts',
  ],
  bench: [
    'run-experiment.ts',
    'stats/',
    'analysis/',
    'plan/command-plans.ts',
    'plan/connection-limit.ts',
    'plan/follower-waits.ts',
    'plan/load.ts',
    'plan/mix.ts',
    'plan/plan.ts',
    'plan/request-limit.ts',
    'plan/warm-up.ts',
    'scenario/files.ts',
    'scenario/loader.ts',
    'scenario/plan-scenario.ts',
    'checker/judge-thread.ts',
    'execute/execute-plan.ts',
    'report/',
    'run-folder/',
    'workload/connect.ts',
    'testbeds/cluster/benchmark-keys.ts',
    'testbeds/cluster/open-cluster.ts',
    'testbeds/cluster/testbed.ts',
    'execute/recorder.ts',
    'testbeds/cluster/machine-load.ts',
    'workload/load-generator.ts',
  ],
  cli: [
    'command-list.ts',
    'context.ts',
    'extension.ts',
    'exit-codes.ts',
    'open-page.ts',
    'select-cluster.ts',
    'target.ts',
    'output/output.ts',
    'options/cluster.ts',
    'options/failover.ts',
    'options/parsers.ts',
    'bench/mode.ts',
    'bench/options.ts',
    'commands/compare.ts',
    'commands/parity.ts',
    'experiment/new-run.ts',
    'experiment/repeat-runs.ts',
    'experiment/run-and-print.ts',
    'experiment/run-context.ts',
    'options/fail-on.ts',
    'options/zones.ts',
    'views/plan.ts',
    'views/replicas.ts',
  ],
};

/** Pure parts that need no package either: mathematics has no dependencies. */
const BARE = ['lib', 'store/core'];
/** The packages that they may import. These use no clock, no random numbers and no I/O, and also run in a browser. */
const PURE_PACKAGES = ['tinyqueue', '@exodus/bytes'];

const rows = Object.keys(TABLE);
const coreModules = rows.filter((row) => !row.includes('/'));
const modules = [...coreModules, ...rows.filter((row) => /^extensions\/[^/]+$/.test(row))];

/**
 * Returns the regular expression of the files of a module or part.
 * @param {string} name
 */
function pattern(name) {
  return name.endsWith('.ts') ? `^src/${name}$` : `^src/${name}/`;
}

/** @type {import('dependency-cruiser').SeverityType} */
const severity = 'error';

/** @type {import('dependency-cruiser').DependencyType[]} */
const TYPE_ONLY = ['type-only', 'type-import'];

/**
 * What the row forbids: any import of src/ that none of its entries allows, then values where only types are allowed.
 * @param {string} row
 * @returns {import('dependency-cruiser').IForbiddenRuleType[]}
 */
function rulesOf(row) {
  const allowed = TABLE[row] ?? [];
  const own = pattern(row);
  const from = { path: own, pathNot: rows.filter((part) => part.startsWith(`${row}/`)).map(pattern) };
  const values = [own, ...allowed.filter((name) => !name.endsWith(':types')).map(pattern)];
  const typesOf = allowed.filter((name) => name.endsWith(':types')).map((name) => name.slice(0, -':types'.length));
  const comment = `${row} may import: ${[row, ...allowed].join(', ')} (the table in .dependency-cruiser.mjs)`;
  return [
    {
      name: `module-${row}`,
      comment,
      severity,
      from,
      to: { path: '^src/', pathNot: [...values, ...typesOf.map(pattern)] },
    },
    ...(typesOf.length === 0
      ? []
      : [
          {
            name: `types-only-${row}`,
            comment,
            severity,
            from,
            to: { path: typesOf.map(pattern), pathNot: values, dependencyTypesNot: TYPE_ONLY },
          },
        ]),
  ];
}

/**
 * Returns the rule that other modules import only the interface of this module.
 * @param {string} name
 * @returns {import('dependency-cruiser').IForbiddenRuleType}
 */
function interfaceRule(name) {
  const importable = INTERFACES[name];
  if (importable === undefined) throw new Error(`the module ${name} needs an entry in INTERFACES of .dependency-cruiser.mjs`);
  return {
    name: `interface-of-${name}`,
    comment: 'INTERFACES in .dependency-cruiser.mjs lists the files that other modules may import',
    severity,
    from: { path: '^src/', pathNot: [pattern(name), '^src/commands[.]ts$'] },
    // `^$` matches no file. It keeps the list from being empty.
    to: { path: pattern(name), pathNot: ['^$', ...importable.map((path) => `^src/${name}/${path}`)] },
  };
}

/**
 * Returns the rules for the order of the directories beside a README, if it states one.
 * @param {string} file
 * @returns {import('dependency-cruiser').IForbiddenRuleType[]}
 */
function layerRules(file) {
  const readme = file.replaceAll(sep, '/');
  const name = posix.relative('src', posix.dirname(readme));
  const text = readFileSync(new URL(readme, import.meta.url), 'utf8');
  if (!text.includes('Each directory imports values only from those above it.')) return [];
  const layers = [...text.matchAll(/^\| `([^`]+\/)`/gm)].map(([, directory]) => `^src/${name}/${directory}`);
  return layers.slice(0, -1).map((layer, index) => ({
    name: `order-of-${name}`,
    comment: `A directory imports values only from those above it in ${readme}`,
    severity,
    from: { path: layer },
    to: { path: layers.slice(index + 1), dependencyTypesNot: TYPE_ONLY },
  }));
}

/** @type {import('dependency-cruiser').IConfiguration} */
export default {
  forbidden: [
    ...Object.keys(TABLE).flatMap(rulesOf),
    ...[...new Set([...coreModules, ...Object.keys(INTERFACES)])].map(interfaceRule),
    ...globSync('src/**/README.md', { cwd: import.meta.dirname }).flatMap(layerRules),
    {
      name: 'a-module-without-a-row',
      comment: 'Every directory of src/ needs a row in the table of .dependency-cruiser.mjs',
      severity,
      from: { path: '^src/', pathNot: [...modules.map(pattern), '^src/commands[.]ts$'] },
      to: {},
    },
    {
      name: 'the-core-imports-no-extension',
      comment: 'The core imports nothing from src/extensions, not even a type: pass a value through a seam of src/cli/extension.ts',
      severity,
      from: { path: '^src/', pathNot: ['^src/extensions/', '^src/commands[.]ts$'] },
      to: { path: '^src/extensions/' },
    },
    {
      name: 'the-program-imports-only-the-value-of-an-extension',
      comment: 'src/commands.ts imports only extension.ts of each extension',
      severity,
      from: { path: '^src/commands[.]ts$' },
      to: { path: '^src/extensions/', pathNot: '^src/extensions/[^/]+/extension[.]ts$' },
    },
    {
      name: 'no-extension-imports-another',
      comment: 'What two extensions share belongs to the core',
      severity,
      from: { path: '^src/extensions/([^/]+)/' },
      to: { path: '^src/extensions/', pathNot: '^src/extensions/$1/' },
    },
    {
      name: 'engines-import-no-existing-database',
      comment: 'The databases that kvctl starts need nothing of `bench --database`',
      severity,
      from: { path: '^src/extensions/databases/(?:engines/|[^/]+/module[.]ts$|(?:databases|modules?)[.]ts$)' },
      to: { path: '^src/extensions/databases/.*existing[./]' },
    },
    {
      name: 'nothing-imports-the-program',
      comment: 'src/commands.ts is above every module: pass in what a module needs of it',
      severity,
      from: {},
      to: { path: '^src/commands[.]ts$' },
    },
    {
      name: 'formats-only-render',
      comment: 'The terminal, Markdown and the web page lay out a document. What depends on the result of a run belongs to report/kinds',
      severity,
      from: { path: ['^src/bench/report/(?:formats/|document[.]ts$)', '^src/cli/views/document[.]ts$'] },
      to: { path: ['^src/bench/analysis/', '^src/bench/report/(?:kinds/|(?:classify|input|report)[.]ts$)'] },
    },
    { name: 'no-cycles', comment: 'Cut the cycle: one of the two knows too much', severity, from: {}, to: { circular: true } },
    {
      name: 'bare-imports-pure-packages',
      comment: 'lib and the protocol import only the packages of PURE_PACKAGES',
      severity,
      from: { path: BARE.map(pattern) },
      to: {
        dependencyTypes: ['npm', 'npm-dev', 'npm-optional', 'npm-peer', 'npm-no-pkg'],
        pathNot: PURE_PACKAGES.map((name) => `node_modules/${name}/`),
      },
    },
    {
      name: 'src-imports-src',
      comment: 'What is shipped imports neither tests, scripts nor development packages',
      severity,
      from: { path: '^(?:src|bin)/' },
      to: { path: '^(?:test|scripts)/' },
    },
    {
      name: 'packages-are-named',
      comment: 'A package that src/ imports belongs to package.json: to "devDependencies", because the build has it within its programs',
      severity,
      from: { path: '^(?:src|bin)/' },
      to: { dependencyTypes: ['npm-no-pkg', 'npm-unknown'], dependencyTypesNot: TYPE_ONLY },
    },
    { name: 'resolvable', comment: 'It imports what is not there', severity, from: {}, to: { couldNotResolve: true } },
  ],
  options: {
    parser: 'swc',
    doNotFollow: { path: 'node_modules' },
    exclude: { path: '[.]d[.]mts$' },
    enhancedResolveOptions: {
      exportsFields: ['exports'],
      conditionNames: ['import', 'types', 'node', 'default'],
      extensions: ['.ts', '.mjs', '.js'],
    },
  },
};
