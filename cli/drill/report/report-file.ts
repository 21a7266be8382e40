/** The report file of `quorate drill`. */
import { writeFile } from 'node:fs/promises';
import type { Report } from './events.ts';

/** The default file name. */
export function fileNameOf(drill: string, ended: Date): string {
  return `${drill}-${ended.toISOString().replace(/[-:]|\.\d+/g, '')}.json`;
}

/**
 * Writes the report and prints the verdict. The verdict is printed even if the write fails, because the drill may have
 * taken hours.
 * @throws the system's error
 */
export async function writeReport(
  report: Pick<Report, 'verdict'>,
  file: string,
  print: (line: string) => void,
): Promise<void> {
  const { verdict } = report;
  try {
    await writeFile(file, `${JSON.stringify(report, null, 2)}\n`);
  } catch (error) {
    print(verdict);
    throw error;
  }
  print(`${verdict}, report in ${file}`);
}
