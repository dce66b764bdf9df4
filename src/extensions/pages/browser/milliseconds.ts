/** Formats the times that the page shows. */

/** Writes a time in ms without its unit: whole numbers, or one decimal below 10. */
export function ms(value: number): string {
  return value < 9.95 ? value.toFixed(1).replace('.0', '') : value.toFixed(0);
}
