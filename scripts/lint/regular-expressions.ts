/**
 * Finds regular expressions in src whose time grows faster than their input, with scslre. While one runs, the process serves no signal.
 *
 * In `new RegExp(…)`, the string constants of the same file are filled in. Any other part of the pattern is taken for a letter.
 */
import { parseAst } from 'rolldown/parseAst';
import { analyse } from 'scslre';
import { filesLike, textOf } from './project-files.ts';

/** The members of ESTree nodes that are used here. */
interface Node {
  readonly type: string;
  readonly start: number;
  readonly name?: string;
  readonly value?: unknown;
  readonly regex?: { readonly pattern: string; readonly flags: string };
  readonly id?: Node;
  readonly init?: Node | null;
  readonly callee?: Node;
  readonly arguments?: readonly Node[];
  readonly quasi?: Node;
  readonly quasis?: readonly { readonly value: { readonly raw: string; readonly cooked: string } }[];
  readonly expressions?: readonly Node[];
}

type Constants = ReadonlyMap<string | undefined, Node | null | undefined>;

export function backtrackingExpressions(): string[] {
  return filesLike('src/**/*.ts').flatMap((file) => backtrackingIn(textOf(file)).map((finding) => `${file}:${finding}`));
}

/** Returns the findings in a TypeScript source, each beginning with its line number. */
export function backtrackingIn(source: string): string[] {
  const nodes = nodesIn(parseAst(source, { lang: 'ts' }), []);
  const declarations = nodes.filter(({ type, id }) => type === 'VariableDeclarator' && /^[A-Z_]+$/.test(id?.name ?? ''));
  const constants: Constants = new Map(declarations.map(({ id, init }) => [id?.name, init]));
  return nodes.flatMap((node) => {
    const { pattern, flags } = expressionOf(node, constants) ?? {};
    if (pattern === undefined || flags === undefined) return [];
    const [report] = analyse({ source: pattern, flags }, { maxReports: 1 }).reports;
    if (report === undefined) return [];
    const line = source.slice(0, node.start).split('\n').length;
    const growth = report.exponential ? 'exponential' : 'quadratic';
    const part = report.type === 'Trade' ? `${report.startQuant.raw} and ${report.endQuant.raw}` : report.quant.raw;
    return [`${line}: /${pattern}/ needs ${growth} time for many ${JSON.stringify(report.character.pick)}: anchor or bound ${part}`];
  });
}

function nodesIn(tree: unknown, found: Node[]): Node[] {
  if (typeof tree !== 'object' || tree === null) return found;
  if ('type' in tree) found.push(tree as Node);
  for (const child of Object.values(tree)) nodesIn(child, found);
  return found;
}

function expressionOf(node: Node, constants: Constants): Node['regex'] {
  if (node.type !== 'NewExpression' || node.callee?.name !== 'RegExp') return node.regex;
  const [pattern, flags] = node.arguments ?? [];
  return { pattern: stringOf(pattern, constants), flags: typeof flags?.value === 'string' ? flags.value : '' };
}

function stringOf(node: Node | null | undefined, constants: Constants, form: 'raw' | 'cooked' = 'cooked'): string {
  if (typeof node?.value === 'string') return node.value;
  if (node?.type === 'Identifier') return stringOf(constants.get(node.name), constants);
  // The only tag of patterns is String.raw.
  if (node?.quasi !== undefined) return stringOf(node.quasi, constants, 'raw');
  const parts = node?.expressions?.map((part) => stringOf(part, constants));
  return node?.quasis?.map(({ value }, index) => value[form] + (parts?.[index] ?? '')).join('') ?? 'x';
}
