/**
 * A step in which exactly two parameters vary is shown as a *matrix* for each metric: the first parameter gives its lines, and the last one
 * its columns. A matrix has the same cells as a column of the list of rows, so they keep their marks.
 */
import type { ConditionName } from '../../analysis/conditions.ts';
import type { Parameter } from '../../analysis/schemas/result-schema.ts';
import { PARAMETERS, shownValue } from '../sweep.ts';
import { type ColumnDefinition, headingOf, type Table, tableOf } from '../tables/table.ts';
import type { LabelledLoad } from './labels.ts';

type SweptRow = Pick<LabelledLoad, 'step' | 'swept'>;

function valuesOf(name: ConditionName, rows: readonly SweptRow[]): string[] {
  return [...new Set(rows.map(({ swept }) => `${swept[name]}`))];
}

/** Returns the parameters that have several values in these rows of one step, in the order of the sweep. */
function varyingParameters(rows: readonly SweptRow[]): ConditionName[] {
  return (Object.keys(rows[0]?.swept ?? {}) as ConditionName[]).filter((name) => valuesOf(name, rows).length > 1);
}

/** Returns the rows of each step in which several parameters vary. No sentence lists so many rows. */
export function crossedSteps<Row extends SweptRow>(rows: readonly Row[]): Row[][] {
  return [...Map.groupBy(rows, ({ step }) => step).values()].filter((ofStep) => varyingParameters(ofStep).length > 1);
}

export function withoutCrossedSteps<Row extends SweptRow>(rows: readonly Row[]): Row[] {
  const crossed = new Set(crossedSteps(rows).flat());
  return rows.filter((row) => !crossed.has(row));
}

/** Returns the rows of each step that is a matrix. A sweep that repeats a value of its first parameter has two rows for one cell. */
export function matrixSteps<Row extends SweptRow>(rows: readonly Row[]): Row[][] {
  const hasOwnCells = (ofStep: readonly Row[]): boolean => new Set(ofStep.map(({ swept }) => JSON.stringify(swept))).size === ofStep.length;
  return crossedSteps(rows).filter((ofStep) => varyingParameters(ofStep).length === 2 && hasOwnCells(ofStep));
}

/** Takes the rows of one of `matrixSteps`. A cell is `-` if its row never ran. The notes are those of the column. */
export function matrixOf<Row extends SweptRow>(rows: readonly Row[], column: ColumnDefinition<Row>): Table {
  const [first, last] = varyingParameters(rows) as [ConditionName, ConditionName];
  const list = tableOf([column], rows);
  const cellColumn = (value: string): ColumnDefinition<string> => {
    const indexIn = (line: string): number => rows.findIndex(({ swept }) => swept[first] === line && swept[last] === value);
    return {
      heading: shownValue(last as Parameter, value),
      isNumber: true,
      value: (line) => list.rows[indexIn(line)]?.[0] ?? null,
      isBad: (line) => list.columns[0]?.badRows?.includes(indexIn(line)) ?? false,
    };
  };
  const label: ColumnDefinition<string> = { heading: nameOf(first), isNumber: true, value: (line) => shownValue(first as Parameter, line) };
  const table = tableOf([label, ...valuesOf(last, rows).map(cellColumn)], valuesOf(first, rows), list.notes);
  return { ...table, columnsTitle: nameOf(last) };
}

function nameOf(parameter: ConditionName): string {
  const { noun, unit = '' } = PARAMETERS[parameter as Parameter];
  return headingOf({ heading: parameter === 'quorum' ? parameter : noun, unit });
}
