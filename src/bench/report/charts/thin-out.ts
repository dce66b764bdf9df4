/** Reduces the requests of a timeline to those that can be seen. A chart with very many points opens slowly, and shows nothing more. */

/** Sizes of grid cells in px. The first one that leaves few enough points is used. */
const CELL_SIZES = [1, 2, 3, 4, 6, 8, 12, 16, 24, 32, 48] as const;

/** Factor that keeps the columns of the grid apart. It is larger than the number of cells in a column. */
const COLUMN_STRIDE = 1e5;

/**
 * Tries to reduce the points to `maxPoints`. It keeps the first point in every cell of a grid, so that points are only removed where others
 * cover them, and outliers stay. It uses the finest grid that leaves few enough points, or else the coarsest grid, which leaves more.
 */
export function thinOut<T>(points: readonly T[], toPx: (point: T) => readonly [x: number, y: number], maxPoints: number): readonly T[] {
  if (points.length <= maxPoints) return points;
  // Each grid thins out what the finer one left, so that most of a million points are visited only once or twice.
  let kept: readonly T[] = points;
  for (const cell of CELL_SIZES) {
    const taken = new Set<number>();
    kept = kept.filter((point) => {
      const [x, y] = toPx(point);
      const cellId = Math.floor(x / cell) * COLUMN_STRIDE + Math.floor(y / cell);
      if (taken.has(cellId)) return false;
      taken.add(cellId);
      return true;
    });
    if (kept.length <= maxPoints) return kept;
  }
  return kept;
}
