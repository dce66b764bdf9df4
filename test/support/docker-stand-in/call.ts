/** Parses the words of a call of Docker or Compose, and fills in its templates. Anything that is not declared is unknown to the stand-in. */
import { type ParseArgsOptionsConfig, parseArgs } from 'node:util';
import { UnknownToStandIn } from './engine.ts';

export const FLAG = { type: 'boolean' } as const;
export const VALUE = { type: 'string' } as const;
export const VALUES = { type: 'string', multiple: true } as const;

/** A call whose words are known. */
export interface Call {
  readonly isRead: boolean;
  /** Returns its stdout. */
  run(): Promise<string>;
}

export type Handler<Context> = (words: readonly string[], context: Context) => Call;

type Values<Options extends ParseArgsOptionsConfig> = ReturnType<typeof parseArgs<{ options: Options; strict: true }>>['values'];
// biome-ignore lint/suspicious/noConfusingVoidType: many commands print nothing
type Printed = string | readonly string[] | void;

export function parseWords<const Options extends ParseArgsOptionsConfig>(
  words: readonly string[],
  options: Options,
): { values: Values<Options>; positionals: string[] } {
  try {
    return parseArgs({ args: [...words], options, allowPositionals: true, strict: true });
  } catch (error) {
    throw new UnknownToStandIn((error as Error).message);
  }
}

/** Returns the functions that declare the commands of one program. */
export function handlersFor<Context>() {
  const declare =
    (isRead: boolean) =>
    <const Options extends ParseArgsOptionsConfig>(
      options: Options,
      run: (context: Context, values: Values<Options>, names: string[]) => Printed | Promise<Printed>,
    ): Handler<Context> =>
    (words, context) => {
      const { values, positionals } = parseWords(words, options);
      return { isRead, run: async () => [(await run(context, values, positionals)) ?? []].flat().join('\n') };
    };
  return { read: declare(true), change: declare(false) };
}

/** Fills in a template like `{{.ID}} {{.State}}`. */
export function fill(format: string | undefined, fields: Readonly<Record<string, string | number | boolean>>): string {
  if (format === undefined) throw new UnknownToStandIn('the output without --format');
  return format.replaceAll(/\{\{(.*?)\}\}/g, (_, name: string) => {
    if (!Object.hasOwn(fields, name)) throw new UnknownToStandIn(`the field ${name} of a template`);
    return `${fields[name]}`;
  });
}
