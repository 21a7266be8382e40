import { readFileSync } from 'node:fs';

/** The handwritten page in `file`, with new rows in the table that has this header. */
export function replaceRows(
  file: string,
  header: string,
  rows: readonly string[],
  page: string = readFileSync(file, 'utf8'),
): string {
  const start = page.indexOf(header);
  if (start < 0) throw new Error(`${file} has no table with this header:\n${header}`);
  return page.slice(0, start) + header + rows.join('\n') + page.slice(page.indexOf('\n\n', start));
}
