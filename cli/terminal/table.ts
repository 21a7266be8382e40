/** Text tables with fitted column widths and right-aligned numbers. */
import type { Bytes } from '../../client/bytes.ts';
import { printable } from './printable.ts';

export type Cell = Bytes | number | null;

/** The lines of the table, without newlines. Null is shown as a dash. */
export function renderTable(headers: readonly string[], rows: readonly (readonly Cell[])[]): string[] {
  const texts = rows.map((row) => row.map(cellText));
  const widths = headers.map((header, column) =>
    texts.reduce((width, row) => Math.max(width, row[column]!.length), header.length),
  );
  const isNumeric = headers.map((_, column) => rows.some((row) => typeof row[column] === 'number'));
  const line = (cells: readonly string[]) =>
    cells
      .map((cell, column) => (isNumeric[column] ? cell.padStart(widths[column]!) : cell.padEnd(widths[column]!)))
      .join('  ')
      .trimEnd();
  return [line(headers), ...texts.map(line)];
}

function cellText(cell: Cell): string {
  return cell === null ? '-' : printable(typeof cell === 'number' ? String(cell) : cell);
}

/** Formats a size, such as `1.5 MiB`. */
export function formatBytes(bytes: number): string {
  const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB'];
  let value = bytes;
  let unit = 0;
  while (value >= 1024 && unit < units.length - 1) {
    value /= 1024;
    unit++;
  }
  return `${unit === 0 || value >= 100 ? Math.round(value) : value.toFixed(1)} ${units[unit]}`;
}
