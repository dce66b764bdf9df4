/** The order in which tables and lists have the nodes. */

/** Sorts n2 before n10. */
export function compareNodeIds(a: string, b: string): number {
  return a.localeCompare(b, 'en', { numeric: true });
}
