/** Recognises CSV cells that a spreadsheet wrote as numbers with a comma, which JSON does not read as numbers. */

interface CommaForm {
  readonly pattern: RegExp;
  /** Returns how to write the cell so that it is stored as a number. */
  readonly adviceFor: (cell: string) => string;
}

const withoutCommas = (cell: string): number => Number(cell.replaceAll(',', ''));

/** The first form that matches applies. */
const FORMS: readonly CommaForm[] = [
  {
    // 1,480
    pattern: /^-?[1-9]\d{0,2},\d{3}$/,
    adviceFor: (cell) =>
      `write ${withoutCommas(cell)} if it separates thousands, or ${Number(cell.replace(',', '.'))} if it is a decimal comma`,
  },
  {
    // 1,234,567 or 1,480.50
    pattern: /^-?[1-9]\d{0,2}(?:,\d{3}){1,10}(?:\.\d{1,30})?$/,
    adviceFor: () => 'leave out the separators of thousands to store numbers',
  },
  {
    // 31,95 or 1.031,95
    pattern: /^-?\d[\d.]{0,30},\d{1,30}$/,
    adviceFor: (cell) => `write a decimal point${cell.includes('.') ? ', and no separators of thousands,' : ''} to store numbers`,
  },
];

export class CommaNumbers {
  /** The first cell of each form. */
  readonly #examples = new Map<CommaForm, string>();

  add(cell: string): void {
    const form = cell.includes(',') ? FORMS.find(({ pattern }) => pattern.test(cell)) : undefined;
    if (form !== undefined && !this.#examples.has(form)) this.#examples.set(form, cell);
  }

  get warnings(): string[] {
    return [...this.#examples].map(
      ([{ adviceFor }, cell]) => `numbers such as "${cell}" were kept as text, because they have a comma: ${adviceFor(cell)}`,
    );
  }
}
