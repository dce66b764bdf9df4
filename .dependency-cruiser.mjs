// Which module may import which. The table is the rule: everything below it only turns its rows into rules for dependency-cruiser.
//
// A row names a module (a directory of src/) or a part of it (a directory within), and what it may import besides its own module. The modules are in
// order: each imports only modules above it.
//   'store'            the whole module
//   'store:types'      only its types (`import type`)
//   'store/api'        one part of a module, or one file
// A part with a row of its own follows only that row, and may also import from its own module only what the row names.
//
// The README.md of each module adds two rules: which of its files other modules may import, and the order of its directories.
import { readFileSync } from 'node:fs';

/** @type {Record<string, string[]>} */
const TABLE = {
  lib: [],
  io: ['lib'],
  history: ['lib'],
  'store/core': ['lib'],
  'store/api': ['store/core', 'lib'],
  store: ['io', 'lib'],
  'databases/advice': ['databases:types', 'lib'],
  databases: ['store', 'io', 'lib'],
  'cluster/spec': ['cluster:types', 'databases/traits.ts', 'store/api', 'lib'],
  'cluster/model': [
    'databases/traits.ts',
    'databases/data-settings.ts',
    'databases/external-replicas.ts',
    'store/api',
    'store/core',
    'lib',
  ],
  'cluster/simulation': ['cluster/model', 'store', 'lib'],
  cluster: ['databases', 'store', 'io', 'lib'],
  'bench/stats': ['lib'],
  'bench/analysis': [
    'bench/stats',
    'cluster/model',
    'databases/traits.ts',
    'databases/advice',
    'history:types',
    'store/api',
    'store/client',
    'lib',
  ],
  'bench/report/render': ['bench/report:types'],
  'bench/report': [
    'bench/stats',
    'bench/analysis',
    'cluster/model',
    'databases/traits.ts',
    'databases/advice',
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
    'databases/traits.ts',
    'store/api',
    'io',
    'lib',
  ],
  labs: ['cluster', 'store', 'io', 'lib'],
  bench: ['labs', 'cluster', 'databases', 'store', 'history', 'io', 'lib'],
  cli: ['bench', 'labs', 'cluster', 'databases', 'store', 'history', 'io', 'lib'],
  'grader/inference': ['bench/stats', 'bench/analysis', 'lib'],
  grader: ['cli', 'bench', 'labs', 'cluster', 'store', 'io', 'lib'],
  'pages/browser': [
    'databases/traits.ts',
    'bench/stats',
    'bench/analysis',
    'cluster/simulation',
    'cluster/model',
    'store/api',
    'store/core',
    'lib',
  ],
  pages: ['cli', 'bench', 'cluster', 'databases/traits.ts', 'store', 'io', 'lib'],
};

/** Pure parts that need no package either: mathematics has no dependencies. */
const BARE = ['lib', 'store/core'];

const rows = Object.keys(TABLE);
const modules = rows.filter((row) => !row.includes('/'));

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
 * Returns the rules that the README of a module states.
 * @param {string} name
 * @returns {import('dependency-cruiser').IForbiddenRuleType[]}
 */
function readmeRules(name) {
  const readme = `src/${name}/README.md`;
  const text = readFileSync(new URL(readme, import.meta.url), 'utf8');
  /** @param {string} part */
  const patternsIn = (part) => [...part.matchAll(/`([^`]+)`/g)].map(([, path]) => `^src/${name}/${path}`);
  const [, exported] = /^Other modules may import (.+)$/m.exec(text) ?? [];
  if (exported === undefined) throw new Error(`${readme} needs a line that begins with "Other modules may import"`);
  const interfaceRule = {
    name: `interface-of-${name}`,
    comment: `${readme} lists the files that other modules may import`,
    severity,
    from: { path: '^src/', pathNot: [pattern(name), '^src/commands[.]ts$'] },
    to: { path: pattern(name), pathNot: exported === 'every file.' ? [pattern(name)] : ['^$', ...patternsIn(exported)] },
  };
  const isLayered = text.includes('Each directory imports values only from those above it.');
  const layers = isLayered ? patternsIn((text.match(/^\| `[^`]+\/`/gm) ?? []).join('\n')) : [];
  const layerRules = layers.slice(0, -1).map((layer, index) => ({
    name: `order-of-${name}`,
    comment: `A directory imports values only from those above it in ${readme}`,
    severity,
    from: { path: layer },
    to: { path: layers.slice(index + 1), dependencyTypesNot: TYPE_ONLY },
  }));
  return [interfaceRule, ...layerRules];
}

/** @type {import('dependency-cruiser').IConfiguration} */
export default {
  forbidden: [
    ...Object.keys(TABLE).flatMap(rulesOf),
    ...modules.flatMap(readmeRules),
    {
      name: 'a-module-without-a-row',
      comment: 'Every directory of src/ needs a row in the table of .dependency-cruiser.mjs',
      severity,
      from: { path: '^src/', pathNot: [...modules.map(pattern), '^src/commands[.]ts$'] },
      to: {},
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
      name: 'bare-needs-no-package',
      comment: 'lib and the protocol need no package',
      severity,
      from: { path: BARE.map(pattern) },
      to: { dependencyTypes: ['npm', 'npm-dev', 'npm-optional', 'npm-peer', 'npm-no-pkg'] },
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
